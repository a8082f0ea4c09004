/**
 * Recovery of a TLS certificate auth method's roles, or of the whole mount, from a snapshot. `later` holds the writes since the
 * snapshot. Without the latest CRLs a role would accept revoked certificates, so a recovered mount gets its roles only if those
 * writes are known.
 */

import type { Bytes } from '../../../base/bytes.ts';
import {
  asLastStored,
  hasAllWrites,
  lastStored,
  type RecoverKey,
  type Recovery,
  recoverableDocuments,
} from '../../../model/logical/recovery.ts';
import { type CredentialFields, keepingReplaced } from '../../../model/logical/replaced-credentials.ts';
import { lastValue, type RestoreKey } from '../../../model/logical/restore.ts';
import { parseJsonEntry } from '../../../storage/barrier/json-entry.ts';
import { LISTS, type Origin, serialsKey } from './lists.ts';
import { ROLES, type Role } from './role.ts';

const DENIALS = /^(?:crl|serials)\//;

/**
 * If a role's certificate was replaced after the snapshot, recovery keeps the new one together with its constraints. Under the
 * old constraints, a new CA might admit every certificate that it has signed.
 */
const TRUSTED: CredentialFields<Role> = {
  credentials: ['certificate'],
  relatedFields: ['allowed', 'requiredExtensions', 'ocsp'],
};

/** Recovers a group of serial numbers, unless its CRL no longer names it: such a group could never be deleted. */
export const recoverGroup: RecoverKey = async (at, key, value) => {
  const [, group = '', ...name] = key.split('/');
  const list = LISTS + name.join('/');
  const origin = lastStored(at.later, list, await at.past.view.get(list));
  if (origin && parseJsonEntry<Origin>(origin).groups.includes(group)) await asLastStored(at, key, value);
};

/** A restore keeps the last version of a CRL, with its groups. */
export const restoreList: RestoreKey = async (at, key, value) => {
  const last = lastStored(at.later, key, undefined);
  if (last === undefined) return;
  const keysOf = (origin: Bytes | undefined) =>
    (origin ? parseJsonEntry<Origin>(origin).groups : []).map((group) =>
      serialsKey(group, key.slice(LISTS.length)),
    );
  const kept = new Map([[key, last]]);
  for (const group of keysOf(last)) {
    const serials = await lastValue(at, group);
    if (serials !== undefined) kept.set(group, serials);
  }
  for (const group of keysOf(value)) at.view.delete(group);
  for (const [stored, bytes] of kept) at.view.put(stored, bytes);
};

/** Recovers a role with its latest certificate, or leaves it out if later CRL writes may be missing. */
export const recoverRole: RecoverKey = (at, key, value) =>
  hasAllWrites(at.later, DENIALS) ? keepingReplaced(TRUSTED)(at, key, value) : undefined;

export const certRecovery: Recovery = {
  items: () => [recoverableDocuments('role', ROLES, 'certs/', { embeds: TRUSTED })],
  caveat: ({ later }) =>
    hasAllWrites(later, DENIALS)
      ? undefined
      : 'Its roles are left out: write the current CRLs, then recover certs/ with -revive-credentials.',
};
