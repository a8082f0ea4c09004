/** sys/leases: looking up, renewing and revoking leases. Includes the paths from before Vault 0.8. */
import { declareSys, type Field } from '../endpoint.ts';
import { SERVED_LOCALLY } from './placements.ts';

const LEASE_ID = {
  type: 'string',
  locatesMount: true,
  description: 'ID of the lease.',
} as const satisfies Field;
const URL_LEASE_ID = {
  type: 'string',
  locatesMount: true,
  in: 'path',
  compared: 'mount',
  sameAs: 'lease_id',
  overridden: true,
  description: 'ID of the lease, in the path instead of the body.',
} as const satisfies Field;
const INCREMENT = {
  type: 'duration',
  default: 0,
  description: 'Requested TTL from now. 0 uses the original TTL.',
} as const satisfies Field;
const SYNC = {
  type: 'bool',
  default: true,
  description: 'Whether to wait for the revocation; otherwise 202 is returned immediately.',
} as const satisfies Field;
const PREFIX = {
  type: 'string',
  locatesMount: true,
  in: 'path',
  compared: 'mount',
  description: 'Prefix of the lease IDs, up to a slash; or one complete ID.',
} as const satisfies Field;
const TYPE = {
  type: 'string',
  description: 'Which leases: "irrevocable" is the only kind.',
} as const satisfies Field;
const INCLUDE_CHILD_NAMESPACES = {
  type: 'bool',
  default: false,
  description: 'Whether leases of descendant namespaces count.',
} as const satisfies Field;

const RENEW_SYNOPSIS = 'Renews a lease.';
const RENEW_DESCRIPTION =
  'Extends the lease of a secret, up to its maximum TTL. Tokens are renewed at auth/token/renew.';
const RENEW = {
  update: { summary: 'Renew a lease.', access: 'token', onPerformanceSecondary: 'local' },
} as const;
const REVOKE_SYNOPSIS = 'Revokes a lease.';
const REVOKE_DESCRIPTION =
  'Revokes a lease before it expires. Revoking the lease of a token revokes the token and all its children.';
const REVOKE = {
  update: { summary: 'Revoke a lease.', access: 'token', status: 204, onPerformanceSecondary: 'local' },
} as const;
const PREFIX_SYNOPSIS = 'Revokes all leases under a prefix.';
const PREFIX_DESCRIPTION = `Revokes all leases whose IDs start with the prefix, up to a slash. Leases of tokens start with the
path that issued the token, so auth/userpass/ revokes all logins of that method.`;
const REVOKE_PREFIX = {
  update: {
    summary: 'Revoke all leases below a prefix.',
    access: 'sudo',
    status: 204,
    onPerformanceSecondary: 'local',
  },
} as const;
const FORCE_SYNOPSIS = 'Force-revokes all leases under a prefix, ignoring engine errors.';
const FORCE_DESCRIPTION = `Overrides the errors of the secrets engines, and removes all leases whose IDs start with the prefix.
Use it only for engines that cannot be repaired. Risk: their credentials stay valid, and are no longer tracked.`;
const REVOKE_FORCE = {
  update: {
    summary: 'Force-revoke all leases under a prefix.',
    access: 'sudo',
    status: 204,
    onPerformanceSecondary: 'local',
  },
} as const;

export const sysLeasesLookup = declareSys({
  path: 'leases/lookup',
  inNamespaces: true,
  synopsis: 'Shows a lease.',
  description: 'Shows the times of a lease. LIST shows the first segments of all lease IDs.',
  fields: { lease_id: LEASE_ID },
  operations: {
    update: { summary: 'Show a lease.', access: 'token', ...SERVED_LOCALLY },
    list: { summary: 'List the first segments of lease IDs.', access: 'sudo' },
  },
});

export const sysLeasesLookupPrefix = declareSys({
  path: 'leases/lookup/{prefix...}',
  inNamespaces: true,
  synopsis: 'Lists lease IDs below a prefix.',
  description: 'Lists the names directly below a prefix of lease IDs.',
  fields: { prefix: PREFIX },
  operations: { list: { summary: 'List lease IDs below a prefix.', access: 'sudo' } },
});

export const sysLeasesRenew = declareSys({
  path: 'leases/renew',
  renews: true,
  inNamespaces: true,
  synopsis: RENEW_SYNOPSIS,
  description: RENEW_DESCRIPTION,
  fields: { lease_id: LEASE_ID, increment: INCREMENT },
  operations: RENEW,
});

export const sysLeasesRenewId = declareSys({
  path: 'leases/renew/{url_lease_id...}',
  renews: true,
  inNamespaces: true,
  synopsis: RENEW_SYNOPSIS,
  description: RENEW_DESCRIPTION,
  fields: { url_lease_id: URL_LEASE_ID, lease_id: LEASE_ID, increment: INCREMENT },
  operations: RENEW,
});

export const sysRenew = declareSys({
  path: 'renew',
  renews: true,
  inNamespaces: true,
  synopsis: RENEW_SYNOPSIS,
  description: `Old path of sys/leases/renew. ${RENEW_DESCRIPTION}`,
  fields: { lease_id: LEASE_ID, increment: INCREMENT },
  operations: RENEW,
});

export const sysRenewId = declareSys({
  path: 'renew/{url_lease_id...}',
  renews: true,
  inNamespaces: true,
  synopsis: RENEW_SYNOPSIS,
  description: `Old path of sys/leases/renew. ${RENEW_DESCRIPTION}`,
  fields: { url_lease_id: URL_LEASE_ID, lease_id: LEASE_ID, increment: INCREMENT },
  operations: RENEW,
});

export const sysLeasesRevoke = declareSys({
  path: 'leases/revoke',
  inNamespaces: true,
  synopsis: REVOKE_SYNOPSIS,
  description: REVOKE_DESCRIPTION,
  fields: { lease_id: LEASE_ID, sync: SYNC },
  operations: REVOKE,
});

export const sysLeasesRevokeId = declareSys({
  path: 'leases/revoke/{url_lease_id...}',
  inNamespaces: true,
  synopsis: REVOKE_SYNOPSIS,
  description: REVOKE_DESCRIPTION,
  fields: { url_lease_id: URL_LEASE_ID, lease_id: LEASE_ID, sync: SYNC },
  operations: REVOKE,
});

export const sysRevoke = declareSys({
  path: 'revoke',
  inNamespaces: true,
  synopsis: REVOKE_SYNOPSIS,
  description: `Old path of sys/leases/revoke. ${REVOKE_DESCRIPTION}`,
  fields: { lease_id: LEASE_ID, sync: SYNC },
  operations: REVOKE,
});

export const sysRevokeId = declareSys({
  path: 'revoke/{url_lease_id...}',
  inNamespaces: true,
  synopsis: REVOKE_SYNOPSIS,
  description: `Old path of sys/leases/revoke. ${REVOKE_DESCRIPTION}`,
  fields: { url_lease_id: URL_LEASE_ID, lease_id: LEASE_ID, sync: SYNC },
  operations: REVOKE,
});

export const sysLeasesRevokePrefix = declareSys({
  path: 'leases/revoke-prefix/{prefix...}',
  inNamespaces: true,
  synopsis: PREFIX_SYNOPSIS,
  description: PREFIX_DESCRIPTION,
  fields: { prefix: PREFIX, sync: SYNC },
  operations: REVOKE_PREFIX,
});

export const sysRevokePrefix = declareSys({
  path: 'revoke-prefix/{prefix...}',
  inNamespaces: true,
  synopsis: PREFIX_SYNOPSIS,
  description: `Old path of sys/leases/revoke-prefix. ${PREFIX_DESCRIPTION}`,
  fields: { prefix: PREFIX, sync: SYNC },
  operations: REVOKE_PREFIX,
});

export const sysLeasesRevokeForce = declareSys({
  path: 'leases/revoke-force/{prefix...}',
  inNamespaces: true,
  synopsis: FORCE_SYNOPSIS,
  description: FORCE_DESCRIPTION,
  fields: { prefix: PREFIX },
  operations: REVOKE_FORCE,
});

export const sysRevokeForce = declareSys({
  path: 'revoke-force/{prefix...}',
  inNamespaces: true,
  synopsis: FORCE_SYNOPSIS,
  description: `Old path of sys/leases/revoke-force. ${FORCE_DESCRIPTION}`,
  fields: { prefix: PREFIX },
  operations: REVOKE_FORCE,
});

export const sysLeasesTidy = declareSys({
  path: 'leases/tidy',
  inNamespaces: true,
  synopsis: 'Removes index entries that point to no lease.',
  description: `Starts a background scan of the lease and token indexes. Index entries are written and removed
atomically with their leases, so it should find nothing; the server log shows what it removed.`,
  operations: { update: { summary: 'Start tidying.', access: 'token', onPerformanceSecondary: 'local' } },
});

export const sysLeasesCount = declareSys({
  path: 'leases/count',
  inNamespaces: true,
  synopsis: 'Counts leases whose engines could not revoke them.',
  description:
    'Counts irrevocable leases, by mount. Their revocation failed repeatedly; sys/leases/revoke-force removes them.',
  fields: { type: { ...TYPE, in: 'query' }, include_child_namespaces: INCLUDE_CHILD_NAMESPACES },
  operations: { read: { summary: 'Count irrevocable leases.', access: 'token' } },
});

export const sysLeases = declareSys({
  path: 'leases',
  inNamespaces: true,
  synopsis: 'Lists leases whose engines could not revoke them.',
  description: `Lists irrevocable leases with the last error of each.`,
  fields: {
    type: { ...TYPE, in: 'query' },
    limit: {
      type: 'string',
      in: 'query',
      description: 'Maximum number of leases to list, or "none" for no limit.',
    },
    include_child_namespaces: INCLUDE_CHILD_NAMESPACES,
  },
  operations: { read: { summary: 'List irrevocable leases.', access: 'sudo' } },
});
