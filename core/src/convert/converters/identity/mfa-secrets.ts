/**
 * Converts the TOTP secrets of an entity from Vault or OpenBao. Vault keeps the key of a destroyed secret, so only the keys that
 * the entity lists are converted.
 */
import type { Decoded } from '@holdfast/api/protobuf';
import { usableMethod } from '../../../model/identity/mfa/methods.ts';
import type { Item } from '../../contract/converter.ts';
import { jsonOf, Stored } from '../../source/stored.ts';
import { disableEntity } from './duplicates.ts';
import { type ENTITY, totpSettingsOf } from './messages.ts';

export const TOTP_KEYS = 'sys/mfa/totpkeys/';

const LOST = 'the source has lost the key of this secret';
const ENROLLS = "the user's password is enough to enroll again";

export async function convertSecrets(item: Item, { id, secrets }: Decoded<typeof ENTITY>): Promise<void> {
  for (const { methodId, secret } of secrets) {
    const [method, totp] = [await usableMethod(item.tx, methodId), secret?.totp];
    if (method === undefined || totp === undefined) continue;
    const path = `mfa/secret/${id}/${methodId}`;
    if (method.selfEnrollment && item.isExcluded(path)) {
      item.note(path, ENROLLS);
      continue;
    }
    await item.part(path, async () => {
      const key = await keyAt(item, `${TOTP_KEYS}${methodId}/${id}`);
      if (key === '' && method.selfEnrollment) {
        await disableEntity(item, id);
        return item.close(path, `${LOST}, and without it ${ENROLLS}`);
      }
      if (key === '') return item.note(path, `${LOST}; generate a new one`);
      await item.write('/sys/import/mfa-secret', {
        entity_id: id,
        method_id: methodId,
        key,
        ...totpSettingsOf(totp),
      });
    });
  }
}

/** Reads a TOTP key, or '' if there is none. Early versions of OpenBao keep the keys of all namespaces in the root. */
async function keyAt(item: Item, key: string): Promise<string> {
  const value = (await item.namespaceSource.get(key)) ?? (await item.rootSource.get(key));
  return value === undefined ? '' : new Stored(jsonOf(value)).text('key');
}
