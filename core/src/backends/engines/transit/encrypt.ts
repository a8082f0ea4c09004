/**
 * Handles <mount>/encrypt/{name}. An unknown key is created if the policy allows "create" on this path. A `Ring` is a key with
 * the versions that a request needs.
 */

import { transitEncrypt } from '@holdfast/api/endpoints/transit';
import { mapPaced, paceOf } from '../../../base/pace.ts';
import { type Context, route } from '../../../model/logical/context.ts';
import { withExternalCall } from '../../../model/logical/external-call.ts';
import type { Response } from '../../../model/logical/request.ts';
import { isWritable } from '../../../model/mounts/layout.ts';
import { mountPrefix } from '../../../model/mounts/mount.ts';
import { SharedWrite } from '../../../storage/barrier/set-keys.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import {
  attempt,
  batchItems,
  hasManyItems,
  type Item,
  inSteps,
  isLarge,
  itemsResponse,
  single,
} from './batch.ts';
import { encryptItems, type Ring } from './cipher.ts';
import { upsertDisabled } from './config.ts';
import { type GeneratedKey, generateKey, type NewKey, putGenerated } from './create.ts';
import { base64Bytes, ItemFailure, userError } from './failure.ts';
import type { KeygenContext } from './generate-version.ts';
import { getKey, getVersions, type Key, usableKey } from './key.ts';
import { isKeyType, KEY_TYPES } from './key-type.ts';
import { paddingOf } from './padding.ts';

type Call = Context<typeof transitEncrypt>;

const NAMES = ['plaintext', 'context', 'nonce', 'associated_data', 'padding_scheme'];
const REQUIRED = { name: 'plaintext', missing: 'missing plaintext to encrypt' };

type EncryptInput = {
  /** The key to encrypt with, or the one to create first. */
  readonly with: Ring | NewKey;
  readonly items: readonly Item[];
  readonly isBatch: boolean;
  readonly partialFailureCode: number | undefined;
};

type EncryptResult = { readonly generated: GeneratedKey | undefined; readonly response: Response };

export const encryptRoute = route(
  transitEncrypt,
  {
    update: withExternalCall({
      prepare: read,
      call: encrypt,
      handle: finish,
      async tryLocal(call) {
        if (hasManyItems(call.request)) return undefined;
        const input = await read(call);
        return isLong(input) ? undefined : finish(call, await encrypt(input, keygenContextOf(call)));
      },
    }),
  },
  async ({ view, fields }) => (await getKey(view, fields.name)) !== undefined,
);

/** Whether the request is too slow for a transaction. Generating an RSA key takes seconds; encrypting with one is fast. */
function isLong({ with: key, items }: EncryptInput): boolean {
  return ('type' in key && KEY_TYPES[key.type].cipher === undefined) || isLarge(items);
}

async function read(call: Call): Promise<EncryptInput> {
  const { env, view, fields, request } = call;
  const isBatch = fields.batch_input !== undefined;
  const { context, nonce, associated_data, padding_scheme } = fields;
  // Go's clients send null for a nil slice of bytes, and Vault encrypts it as the empty string.
  const plaintext = request.body['plaintext'] === null ? '' : fields.plaintext;
  if (!isBatch && plaintext === undefined) throw userError(REQUIRED.missing);
  const items = isBatch
    ? await batchItems(env, fields.batch_input, NAMES, REQUIRED, fields.key_version)
    : single({ plaintext, context, nonce, associated_data, padding_scheme }, fields.key_version);
  requireSameContext(items);
  const key = await usableKey(view, fields.name);
  return {
    with: key === undefined ? await newKey(call, items) : await encryptionRing(view, key, items),
    items,
    isBatch,
    partialFailureCode: fields.partial_failure_response_code,
  };
}

async function encrypt(input: EncryptInput, keygen: KeygenContext): Promise<EncryptResult> {
  const { env, signal } = keygen;
  const { with: key, items, isBatch, partialFailureCode } = input;
  const generatedKey = 'type' in key ? await generateKey(keygen, key) : undefined;
  const ring = 'type' in key ? ringOf(generatedKey as GeneratedKey) : key;
  const results = await inSteps(env, items, signal, (step, from) => encryptItems(env, ring, step, from));
  return {
    generated: generatedKey,
    response: await itemsResponse(env, isBatch, items, results, { partialFailureCode }),
  };
}

function keygenContextOf({ env, mount }: Call): KeygenContext {
  return { env, queueKey: mountPrefix(mount) };
}

function ringOf({ key, version }: GeneratedKey): Ring {
  return { key, versions: new Map([[key.latestVersion, version]]) };
}

/** Stores a newly generated key. If another request created it first, that key is used. */
async function finish(call: Call, { generated: generatedKey, response }: EncryptResult): Promise<Response> {
  if (generatedKey === undefined) return response;
  if ((await getKey(call.view, generatedKey.key.name)) !== undefined) {
    return (await encrypt(await read(call), keygenContextOf(call))).response;
  }
  putGenerated(call.view, generatedKey);
  return response;
}

/** Requires a context in all items or in none, because it decides whether a newly created key is derived. */
export function requireSameContext(items: readonly Item[]): void {
  const hasContext = ({ texts }: Item): boolean => (texts['context'] ?? '') !== '';
  if (items.some(hasContext) && !items.every(hasContext)) {
    throw userError('context should be set either in all the request blocks or in none');
  }
}

/** Loads the key with the versions that `items` ask for. */
export async function encryptionRing(view: ReadTx, key: Key, items: readonly Item[]): Promise<Ring> {
  const requested = items.map(({ keyVersion }) => keyVersion || key.latestVersion);
  const existing = requested.filter((number) => number > 0 && number <= key.latestVersion);
  return { key, versions: await getVersions(view, key.name, existing) };
}

async function newKey({ env, tx, view, mount, fields }: Call, items: readonly Item[]): Promise<NewKey> {
  const { name, type, convergent_encryption: convergent } = fields;
  const derived = (items[0]?.texts['context'] ?? '') !== '';
  if (convergent && !derived) {
    throw userError('convergent encryption requires derivation to be enabled, so context is required');
  }
  if (type.startsWith('ecdsa-')) throw userError(`key type ${type} not supported for this operation`);
  if (!isKeyType(type) || !KEY_TYPES[type].encrypts) throw userError(`unknown key type ${type}`);
  if (await upsertDisabled(view)) throw userError('encryption key not found');
  // Malformed input must not leave a key behind.
  const read = (item: Item, index: number) =>
    attempt(() => {
      base64Bytes(item.texts['plaintext'] ?? '');
      return paddingOf(item, type, index, 'encrypt_padding_scheme');
    });
  const problems = await mapPaced(items, paceOf(env), read);
  const [first] = problems;
  if (first instanceof ItemFailure && problems.every((one) => one instanceof ItemFailure)) throw first;
  // On a performance secondary, `SharedWrite` forwards the request to the primary. This is checked now, since a request that has
  // started its slow work is not forwarded.
  if (!(await isWritable(tx, mount))) throw new SharedWrite();
  return { name, type, derived, convergent };
}
