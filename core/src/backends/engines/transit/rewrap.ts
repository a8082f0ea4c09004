/**
 * Handles <mount>/rewrap/{name}: decrypts ciphertexts and encrypts them again, without showing the plaintext. A `Ring` is a key
 * with the versions that a request needs. Decryption also tries recovered keys: material that a former primary generated under
 * the same version number.
 */
import { transitRewrap } from '@holdfast/api/endpoints/transit';
import { type Context, route } from '../../../model/logical/context.ts';
import { batchItems, inSteps, itemsResponse, single } from './batch.ts';
import { encryptMessages } from './cipher.ts';
import { decryptionRing, decryptsSlowly, plaintextsOf } from './decrypt.ts';
import { encryptionRing, requireSameContext } from './encrypt.ts';
import { userError } from './failure.ts';
import { requireKey } from './key.ts';
import { keyOperation, type Work } from './key-operation.ts';
import { withAmbiguity } from './recovered.ts';

const NAMES = ['ciphertext', 'context', 'nonce', 'decrypt_padding_scheme', 'encrypt_padding_scheme'];

export const rewrapRoute = route(transitRewrap, { update: keyOperation(rewrap) });

async function rewrap({ env, view, fields }: Context<typeof transitRewrap>): Promise<Work> {
  const isBatch = fields.batch_input !== undefined;
  const { ciphertext = '', context, nonce, decrypt_padding_scheme, encrypt_padding_scheme } = fields;
  if (!isBatch && ciphertext === '') throw userError('missing ciphertext to decrypt');
  const items = isBatch
    ? await batchItems(env, fields.batch_input, NAMES, undefined, fields.key_version)
    : single(
        { ciphertext, context, nonce, decrypt_padding_scheme, encrypt_padding_scheme },
        fields.key_version,
      );
  requireSameContext(items);
  const key = await requireKey(view, fields.name, 'encryption key not found');
  const before = await decryptionRing(view, key, items, fields.recovered_key);
  const after = await encryptionRing(view, key, items);
  return {
    isLong: decryptsSlowly(before, items),
    async respond(env, signal) {
      const results = await inSteps(env, items, signal, async (step, from) => {
        const messages = await plaintextsOf(env, before, step, from);
        return encryptMessages(env, after, step, messages, from);
      });
      return withAmbiguity(await itemsResponse(env, isBatch, items, results, 'lenient'), before, items);
    },
  };
}
