/** <mount>/hmac/{name}, optionally with the hash in the path, and the HMAC half of verify. */
import { transitHmac, transitHmacAlgorithm } from '@holdfast/api/endpoints/transit';
import { type Bytes, EMPTY, equalConstantTime, fromBase64, toBase64 } from '../../../base/bytes.ts';
import type { HashAlgorithm } from '../../../base/keys.ts';
import { type Context, type Route, route } from '../../../model/logical/context.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { attempt, type Item, inSteps, isLarge, itemsResponse, single, textItems } from './batch.ts';
import { PREFIX, type Ring, versioned, versionOf, versionsNamed } from './cipher.ts';
import { base64Bytes, ItemFailure, userError } from './failure.ts';
import { getVersions, type Key, type KeyVersion, requireKey } from './key.ts';
import { keyOperation, type Work } from './key-operation.ts';
import { withRecovered } from './recovered.ts';
import { inputOf, isHash } from './signature.ts';

type Call = Context<typeof transitHmac> | Context<typeof transitHmacAlgorithm>;

async function hmac({ env, view, fields }: Call): Promise<Work> {
  const key = await requireKey(view, fields.name, 'encryption key not found');
  const number = hmacVersion(key, fields.key_version);
  const secret = secretOf(versionOf({ key, versions: await getVersions(view, key.name, [number]) }, number));
  const hash = hashNamed(fields.urlalgorithm || fields.algorithm, (name) => `unsupported algorithm ${name}`);
  const isBatch = fields.batch_input !== undefined;
  if (!isBatch && fields.input === undefined) throw userError('missing input for HMAC');
  const items = isBatch
    ? await textItems(env, fields.batch_input, ['input'])
    : single({ input: fields.input });
  return {
    isLong: isLarge(items),
    async respond(env, signal) {
      const results = await inSteps(env, items, signal, async (step) => {
        const inputs = step.map((item) => attempt(() => inputOf(item, 'missing input for HMAC')));
        const macs = await macsOf(env, hash, inputs, () => secret);
        return macs.map((mac) =>
          mac instanceof ItemFailure ? mac : { hmac: `${PREFIX}${number}:${toBase64(mac)}` },
        );
      });
      return itemsResponse(env, isBatch, items, results, 'lenient');
    },
  };
}

export const hmacRoutes: readonly Route[] = [
  route(transitHmac, { update: keyOperation(hmac) }),
  route(transitHmacAlgorithm, { update: keyOperation(hmac) }),
];

/** Returns the key version to compute HMACs with. */
function hmacVersion(key: Key, requested: number): number {
  if (requested === 0 || requested === key.latestVersion) return key.latestVersion;
  if (key.minEncryptionVersion > 0 && requested < key.minEncryptionVersion) {
    throw userError('cannot generate HMAC: version is too old (disallowed by policy)');
  }
  if (requested < 0) throw userError('key version does not exist (cannot be negative)');
  if (requested > key.latestVersion) {
    throw userError(`key version does not exist; latest key version is ${key.latestVersion}`);
  }
  return requested;
}

function secretOf(version: KeyVersion): Bytes {
  const secret = fromBase64(version.hmacKey) ?? EMPTY;
  if (secret.length === 0) throw userError('no HMAC key exists for that key version');
  return secret;
}

function hashNamed(name: string, unknown: (name: string) => string): HashAlgorithm {
  if (name === 'none') throw userError('algorithm cannot be none');
  if (!isHash(name)) throw userError(unknown(JSON.stringify(name)));
  return name;
}

/** Computes the HMAC of each valid input. `keyOf` returns its key by index. */
async function macsOf(
  env: Context['env'],
  hash: HashAlgorithm,
  inputs: readonly (Bytes | ItemFailure)[],
  keyOf: (index: number) => Bytes,
): Promise<readonly (Bytes | ItemFailure)[]> {
  const tasks = inputs.flatMap((message, i) =>
    message instanceof ItemFailure ? [] : [{ kind: 'hmac' as const, hash, key: keyOf(i), message }],
  );
  const macs = await env.crypto.ciphers.run(tasks);
  let next = 0;
  return inputs.map((input) => (input instanceof ItemFailure ? input : (macs[next++] as Bytes)));
}

type ParsedHmac = { readonly mac: Bytes; readonly secret: Bytes; readonly input: Bytes };

/**
 * Checks each item's `hmac` against its `input`. A failed check is retried with the version's recovered keys: material that a
 * former primary generated under the same version number.
 */
export async function verifyHmacs(
  view: ReadTx,
  name: string,
  items: readonly Item[],
  isBatch: boolean,
  hashName: string,
): Promise<Work> {
  const key = await requireKey(view, name, 'encryption key not found');
  const hash = hashNamed(hashName, (given) => `invalid hash algorithm ${given}`);
  const versions = await getVersions(view, key.name, versionsNamed(key, items, 'hmac'));
  return {
    isLong: isLarge(items),
    async respond(env, signal) {
      const results = await inSteps(env, items, signal, (step) =>
        withRecovered({ key, versions }, step, 'hmac', isValid, async (ring, some) => {
          const parsedHmacs = some.map((item) => attempt(() => parseHmac(ring, item)));
          const inputs = parsedHmacs.map((parsed) => (parsed instanceof ItemFailure ? parsed : parsed.input));
          const macs = await macsOf(env, hash, inputs, (i) => (parsedHmacs[i] as ParsedHmac).secret);
          return macs.map((mac, i) => {
            if (mac instanceof ItemFailure) return mac;
            const valid = equalConstantTime(mac, (parsedHmacs[i] as ParsedHmac).mac);
            // A batch omits a false `valid`.
            return isBatch && !valid ? {} : { valid };
          });
        }),
      );
      return itemsResponse(env, isBatch, items, results, 'lenient');
    },
  };
}

/** Whether an item's result is a successful verification. */
export function isValid(result: { readonly valid?: boolean } | ItemFailure): boolean {
  return !(result instanceof ItemFailure) && result.valid === true;
}

function parseHmac(ring: Ring, item: Item): ParsedHmac {
  const { key } = ring;
  const input = inputOf(item);
  const text = item.texts['hmac'];
  if (text === undefined) throw userError('missing hmac');
  if (!text.trim().startsWith(PREFIX)) throw userError('invalid HMAC to verify: no prefix');
  const { number, rest } = versioned(text, 'HMAC');
  const mac = attempt(() => base64Bytes(rest));
  if (mac instanceof ItemFailure) {
    throw userError(`unable to decode verification HMAC as base64: ${mac.text}`);
  }
  if (number > key.latestVersion) throw userError('invalid HMAC: version is too new');
  if (number < key.minDecryptionVersion) {
    throw userError('cannot verify HMAC: version is too old (disallowed by policy)');
  }
  return { mac, secret: secretOf(versionOf(ring, number)), input };
}
