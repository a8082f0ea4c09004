/** <mount>/datakey/{plaintext}/{name}: a new key for data that is encrypted elsewhere. */
import { transitDatakey } from '@holdfast/api/endpoints/transit';
import { toBase64 } from '../../../base/bytes.ts';
import { type Context, route } from '../../../model/logical/context.ts';
import type { Response } from '../../../model/logical/request.ts';
import { attempt, single } from './batch.ts';
import { encryptMessages } from './cipher.ts';
import { encryptionRing } from './encrypt.ts';
import { base64Bytes, ItemFailure, userError } from './failure.ts';
import { requireKey } from './key.ts';
import { KEY_TYPES } from './key-type.ts';
import { paddingNamed } from './padding.ts';

const BITS: readonly number[] = [128, 256, 512];

export const datakeyRoute = route(transitDatakey, { update: datakey });

async function datakey({ env, view, fields }: Context<typeof transitDatakey>): Promise<Response> {
  const { plaintext, context = '', nonce, associated_data = '', padding_scheme = '', bits } = fields;
  if (plaintext !== 'plaintext' && plaintext !== 'wrapped') {
    throw userError("Invalid path, must be 'plaintext' or 'wrapped'");
  }
  if (attempt(() => base64Bytes(context)) instanceof ItemFailure) {
    throw userError('failed to base64-decode context');
  }
  const key = await requireKey(view, fields.name, 'encryption key not found');
  if (!BITS.includes(bits)) throw userError('invalid bit length');
  // Vault words these errors differently here, where there are no batches.
  paddingNamed(padding_scheme, key.type, 'padding_scheme argument');
  if (associated_data !== '' && KEY_TYPES[key.type].cipher === undefined) {
    throw userError(`'associated_data' provided for non-AEAD cipher suite ${key.type}`);
  }
  const generated = env.entropy.bytes(bits / 8);
  const items = single({ context, nonce, associated_data, padding_scheme }, fields.key_version);
  const [encrypted] = await encryptMessages(
    env,
    await encryptionRing(view, key, items),
    items,
    [generated],
    0,
  );
  if (encrypted instanceof ItemFailure) throw encrypted;
  return { data: { ...encrypted, ...(plaintext === 'plaintext' && { plaintext: toBase64(generated) }) } };
}
