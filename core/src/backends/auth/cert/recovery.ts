/** Roles and mounts from a snapshot. Without the latest CRLs a role would accept revoked certificates. */
import {
  asInSnapshot,
  asLastStored,
  documents,
  ifKnown,
  type Recovery,
} from '../../../model/logical/recovery.ts';
import { ROLES } from './role.ts';

export const certRecovery: Recovery = {
  items: () => [documents('role', ROLES, 'certs/')],
  followed: [
    [/^(?:crl|serials)\//, asLastStored],
    [/^cert\//, ifKnown(asInSnapshot)],
  ],
  caveat: ({ later }) =>
    later.isKnown ? undefined : 'Its roles are left out: write the current CRLs, then recover certs/.',
};
