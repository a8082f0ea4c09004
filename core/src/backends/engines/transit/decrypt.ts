/**
 * Handles <mount>/decrypt/{name}. A `Ring` is a key with the versions that a request needs. A recovered key is material that a
 * former primary generated under the same version number. It is tried if this cluster's own version fails.
 */
import { transitDecrypt } from '@holdfast/api/endpoints/transit';
import { type Bytes, toBase64 } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import { type Context, route } from '../../../model/logical/context.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import {
  batchItems,
  type Item,
  inSteps,
  isLarge,
  itemsResponse,
  single,
  usesPrivateKeyLong,
} from './batch.ts';
import { decryptItems, type Ring, versionsNamed } from './cipher.ts';
import { requireSameContext } from './encrypt.ts';
import { ItemFailure, userError } from './failure.ts';
import { getVersions, type Key, requireKey } from './key.ts';
import { keyOperation, type Work } from './key-operation.ts';
import { KEY_TYPES } from './key-type.ts';
import { chosenRing, hasRecovered, withAmbiguity, withRecovered } from './recovered.ts';

const NAMES = ['ciphertext', 'context', 'nonce', 'associated_data', 'padding_scheme'];
const REQUIRED = { name: 'ciphertext', missing: 'missing ciphertext to decrypt' };

export const decryptRoute = route(transitDecrypt, { update: keyOperation(decrypt) });

async function decrypt({ env, view, fields }: Context<typeof transitDecrypt>): Promise<Work> {
  const isBatch = fields.batch_input !== undefined;
  const { ciphertext = '', context, nonce, associated_data, padding_scheme } = fields;
  if (!isBatch && ciphertext === '') throw userError(REQUIRED.missing);
  const items = isBatch
    ? await batchItems(env, fields.batch_input, NAMES, REQUIRED)
    : single({ ciphertext, context, nonce, associated_data, padding_scheme });
  requireSameContext(items);
  const key = await requireKey(view, fields.name, 'encryption key not found');
  const ring = await decryptionRing(view, key, items, fields.recovered_key);
  const strictness = { partialFailureCode: fields.partial_failure_response_code };
  return {
    isLong: decryptsSlowly(ring, items),
    async respond(env, signal) {
      const results = await inSteps(env, items, signal, async (step, from) =>
        (await plaintextsOf(env, ring, step, from)).map((one) =>
          one instanceof ItemFailure ? one : { plaintext: toBase64(one) },
        ),
      );
      return withAmbiguity(
        await itemsResponse(env, isBatch, items, results, strictness, { plaintext: '' }),
        ring,
        items,
      );
    },
  };
}

/** Whether decryption is too slow for a transaction, as with an RSA private key. */
export function decryptsSlowly(ring: Ring, items: readonly Item[]): boolean {
  const { type } = ring.key;
  return hasRecovered(ring) || (KEY_TYPES[type].cipher ? isLarge(items) : usesPrivateKeyLong(type, items));
}

/**
 * Loads the key with the versions that the ciphertexts name. A nonzero `recoveredKey` selects that recovered key of the version
 * instead.
 */
export async function decryptionRing(
  view: ReadTx,
  key: Key,
  items: readonly Item[],
  recoveredKey = 0,
): Promise<Ring> {
  const versions = await getVersions(view, key.name, versionsNamed(key, items, 'ciphertext'));
  return chosenRing({ key, versions }, recoveredKey);
}

/** Decrypts the items. `from` is the index of the first within its batch. */
export function plaintextsOf(
  env: Env,
  ring: Ring,
  items: readonly Item[],
  from: number,
): Promise<readonly (Bytes | ItemFailure)[]> {
  const isPlaintext = (result: Bytes | ItemFailure) => !(result instanceof ItemFailure);
  return withRecovered(ring, items, 'ciphertext', isPlaintext, (one, some) =>
    decryptItems(env, one, some, from),
  );
}
