/**
 * Converts the methods and enforcements of login MFA from Vault or OpenBao. Vault stores them below `sys/`, and serves them below
 * `identity/`. `part` converts one API object unless the operator has excluded it; if that fails, it undoes the writes and
 * reports the path.
 */

import { ABSENT_PATHS, findAbsent } from '@holdfast/api/absent';
import { currentType } from '@holdfast/api/mount-aliases';
import type { Decoded } from '@holdfast/api/protobuf';
import { METHOD_FIELDS } from '../../../backends/engines/identity/mfa/method.ts';
import { namespaceId, namespaceSuffixOf } from '../../../base/namespace.ts';
import { enforcementByName, putEnforcement } from '../../../model/identity/mfa/enforcements.ts';
import { usableMethod } from '../../../model/identity/mfa/methods.ts';
import type { Item, Section } from '../../contract/converter.ts';
import { requestOf } from '../../contract/fields.ts';
import { messageOf } from '../../source/protobuf.ts';
import { Unconvertible } from '../../source/storage.ts';
import { Stored } from '../../source/stored.ts';
import { identityIn } from '../identity/home.ts';
import { ENFORCEMENT, MFA_METHOD, totpSettingsOf } from '../identity/messages.ts';
import { TOTP_KEYS } from '../identity/mfa-secrets.ts';

export const MFA_METHODS = 'sys/login-mfa/method/';
export const MFA_ENFORCEMENTS = 'sys/login-mfa/enforcement/';

export const LOGIN_MFA_SECTIONS: readonly Section[] = [
  { entries: MFA_METHODS, convert: convertMethod },
  { entries: MFA_ENFORCEMENTS, convert: convertEnforcement },
  { entries: TOTP_KEYS, skipped: 'a key is read with its entity, and outlasts a destroyed secret' },
];

async function convertMethod(item: Item): Promise<void> {
  const { id, name, type, totp, namespace } = messageOf(MFA_METHOD, item.value);
  const home = identityIn(item, namespace);
  await home?.part(`mfa/method/${type}/${id}`, async () => {
    if (type !== 'totp' || totp === undefined) {
      const absent = findAbsent(ABSENT_PATHS, `identity/mfa/method/${type}`, '/');
      throw new Unconvertible(
        `Holdfast does not support this type of MFA method${absent ? `: ${absent.instead}` : ''}`,
      );
    }
    await home.write('/sys/import/mfa-method', {
      id,
      method_name: name,
      ...totpSettingsOf(totp),
      ...requestOf(METHOD_FIELDS, new Stored(totp)),
    });
  });
}

async function convertEnforcement(item: Item): Promise<void> {
  const enforcement = messageOf(ENFORCEMENT, item.value);
  const home = identityIn(item, enforcement.namespace);
  const path = `mfa/login-enforcement/${enforcement.name}`;
  await home?.part(path, () => writeEnforcement(home, path, enforcement));
}

/** Writes an enforcement. It is converted even if its methods are excluded, and then refuses the logins that it covers. */
async function writeEnforcement(
  item: Item,
  path: string,
  stored: Decoded<typeof ENFORCEMENT>,
): Promise<void> {
  const { tx } = item;
  const { id, name, methodIds, accessors, types, groupIds, entityIds } = stored;
  if (await enforcementByName(tx, name)) throw new Unconvertible('two login enforcements have this name');
  if (
    [...entityIds, ...groupIds].some(
      (one) => (namespaceSuffixOf(one) ?? 'root') !== namespaceId(tx.namespace),
    )
  )
    throw new Unconvertible(
      'it names an entity or a group of another namespace, which it would not cover in Holdfast',
    );
  if (types.includes('plugin'))
    throw new Unconvertible(
      'it covers the auth method type "plugin"; name the accessors of those mounts instead',
    );
  for (const methodId of methodIds) {
    if ((await usableMethod(tx, methodId)) === undefined)
      item.note(
        path,
        `its method ${methodId} is not restored; users without another of its methods cannot log in`,
      );
  }
  const covered = [
    ...entityIds.map((one) => `entity/id/${one}`),
    ...groupIds.map((one) => `group/id/${one}`),
  ];
  for (const excluded of covered.filter((one) => item.isExcluded(one)))
    item.note(path, `it no longer covers the users of the excluded identity/${excluded}`);
  await putEnforcement(tx, {
    id,
    name,
    methodIds,
    accessors,
    types: types.map(currentType),
    groupIds,
    entityIds,
  });
}
