/**
 * Builds the fields of an exported token, in the stored form of Vault or OpenBao (the target), that follow from its Holdfast
 * entry alone. `shown` holds the period and maximum TTL that a lookup reports, where they differ from those in force.
 */
import { relativeTo } from '../../../base/namespace.ts';
import type { Json } from '../../../model/logical/request.ts';
import type { AfterFailover, TokenEntry } from '../../../model/tokens/token.ts';
import { durationOf, fieldsOf, omitted } from '../../contract/fields.ts';

export const SERVICE_TYPE = 1;

const OF_MOUNT = { omitted: 'the target finds the mount by the path' };

export function entryFieldsOf(token: AfterFailover<TokenEntry>): Json {
  const { explicitMaxTtlMs, periodMs } = token.shown ?? token;
  return fieldsOf(token, {
    type: () => ({ type: SERVICE_TYPE }),
    id: { omitted: 'the target has the text' },
    parent: { omitted: 'the target has the text' },
    accessor: 'accessor',
    policies: 'policies',
    namespace: { omitted: 'it is stored there' },
    path: (path) => ({ path: relativeTo(token.namespace, path) }),
    displayName: 'display_name',
    metadata: (meta) => ({ meta: Object.keys(meta).length > 0 ? meta : null }),
    creationTime: (ms) => ({ creation_time: Math.floor(ms / 1000) }),
    // With a TTL of 0, the target checks neither the CIDRs nor the lease of a root token.
    creationTtlMs: (ms) => ({ ttl: token.expireTime === undefined ? 0 : durationOf(Math.max(ms, 1)) }),
    explicitMaxTtlMs: () => ({ explicit_max_ttl: durationOf(explicitMaxTtlMs) }),
    periodMs: () => ({ period: durationOf(periodMs) }),
    shown: { omitted: 'the entry has these values, and the lease those in force' },
    numUses: 'num_uses',
    role: 'role',
    entityId: 'entity_id',
    boundCidrs: 'bound_cidrs',
    noIdentityPolicies: 'no_identity_policies',
    mountPath: OF_MOUNT,
    mountUuid: OF_MOUNT,
    ...omitted('its lease has it', 'expireTime', 'askedExplicitMaxTtlMs', 'renewable', 'lastRenewalTime'),
    ...omitted('its lease has it', 'maxTtlMs', 'groupAliases', 'internal', 'asMigrated', 'graceEnd'),
  });
}
