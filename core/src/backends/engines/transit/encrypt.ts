/** <mount>/encrypt/{name}: an unknown key is made on the way when the policy allows "create" here. */

import { transitEncrypt } from '@holdfast/api/endpoints/transit';
import { mapPaced, paceOf } from '../../../base/pace.ts';
import { type Context, route } from '../../../model/logical/context.ts';
import { withExternalCall } from '../../../model/logical/external-call.ts';
import type { Response } from '../../../model/logical/request.ts';
import { isWritable } from '../../../model/mounts/layout.ts';
import { mountPrefix } from '../../../model/mounts/mount.ts';
import { SharedWrite } from '../../../storage/barrier/set-keys.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { base64Bytes } from './base64.ts';
import {
  answerItems,
  attempt,
  batchItems,
  hasManyItems,
  type Item,
  inSteps,
  isLarge,
  single,
} from './batch.ts';
import { encryptItems, type Ring } from './cipher.ts';
import { upsertDisabled } from './config-keys.ts';
import { type Made, makeKey, type NewKey, putMade } from './create.ts';
import { ItemFailure, userError } from './failure.ts';
import { getKey, getVersions, type Key, usableKey } from './key.ts';
import { isKeyType, KEY_TYPES } from './key-type.ts';
import type { Maker } from './make-version.ts';
import { paddingOf } from './padding.ts';

type Call = Context<typeof transitEncrypt>;

const NAMES = ['plaintext', 'context', 'nonce', 'associated_data', 'padding_scheme'];

type Question = {
  /** The key to encrypt with, or the one to be made first. */
  readonly with: Ring | NewKey;
  readonly items: readonly Item[];
  readonly isBatch: boolean;
  readonly partialFailureCode: number | undefined;
};

type Finding = { readonly made: Made | undefined; readonly response: Response };

export const encryptRoute = route(
  transitEncrypt,
  {
    update: withExternalCall({
      prepare: read,
      call: encrypt,
      handle: finish,
      async tryLocal(call) {
        if (hasManyItems(call.request)) return undefined;
        const question = await read(call);
        return isLong(question) ? undefined : finish(call, await encrypt(question, makerOf(call)));
      },
    }),
  },
  async ({ view, fields }) => (await getKey(view, fields.name)) !== undefined,
);

/** A new RSA key takes seconds; encrypting with one takes no time. */
function isLong({ with: key, items }: Question): boolean {
  return ('type' in key && KEY_TYPES[key.type].cipher === undefined) || isLarge(items);
}

async function read(call: Call): Promise<Question> {
  const { env, view, fields, request } = call;
  const isBatch = fields.batch_input !== undefined;
  const { context, nonce, associated_data, padding_scheme } = fields;
  // Go's clients send null for a nil slice of bytes, and Vault encrypts it as the empty text.
  const plaintext = request.body['plaintext'] === null ? '' : fields.plaintext;
  if (!isBatch && plaintext === undefined) throw userError('missing plaintext to encrypt');
  const items = isBatch
    ? await batchItems(env, fields.batch_input, NAMES, {
        name: 'plaintext',
        missing: 'missing plaintext to encrypt',
      })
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

async function encrypt(question: Question, maker: Maker): Promise<Finding> {
  const { env, signal } = maker;
  const { with: key, items, isBatch, partialFailureCode } = question;
  const made = 'type' in key ? await makeKey(maker, key) : undefined;
  const ring = 'type' in key ? ringOf(made as Made) : key;
  const results = await inSteps(env, items, signal, (step, from) => encryptItems(env, ring, step, from));
  return { made, response: await answerItems(env, isBatch, items, results, { partialFailureCode }) };
}

function makerOf({ env, mount }: Call): Maker {
  return { env, turn: mountPrefix(mount) };
}

function ringOf({ key, version }: Made): Ring {
  return { key, versions: new Map([[key.latestVersion, version]]) };
}

/** Stores a key that was made. When another request was faster, its key counts. */
async function finish(call: Call, { made, response }: Finding): Promise<Response> {
  if (made === undefined) return response;
  if ((await getKey(call.view, made.key.name)) !== undefined) {
    return (await encrypt(await read(call), makerOf(call))).response;
  }
  putMade(call.view, made);
  return response;
}

/** Contexts stand in all items or in none: they decide whether a key that is made derives others. */
export function requireSameContext(items: readonly Item[]): void {
  const hasContext = ({ texts }: Item): boolean => (texts['context'] ?? '') !== '';
  if (items.some(hasContext) && !items.every(hasContext)) {
    throw userError('context should be set either in all the request blocks or in none');
  }
}

/** The key with the versions that `items` ask for. */
export async function encryptionRing(view: ReadTx, key: Key, items: readonly Item[]): Promise<Ring> {
  const asked = items.map(({ keyVersion }) => keyVersion || key.latestVersion);
  const there = asked.filter((number) => number > 0 && number <= key.latestVersion);
  return { key, versions: await getVersions(view, key.name, there) };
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
  // Input that cannot be read leaves no key behind.
  const read = (item: Item, index: number) =>
    attempt(() => {
      base64Bytes(item.texts['plaintext'] ?? '');
      return paddingOf(item, type, index, 'encrypt_padding_scheme');
    });
  const mistakes = await mapPaced(items, paceOf(env), read);
  const [first] = mistakes;
  if (first instanceof ItemFailure && mistakes.every((one) => one instanceof ItemFailure)) throw first;
  // Now, since a request that has begun its long work is not forwarded.
  if (!(await isWritable(tx, mount))) throw new SharedWrite();
  return { name, type, derived, convergent };
}
