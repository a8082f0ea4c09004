/**
 * Features that an older version would misread. One is in use while its entry is stored. The ledger then names it in the
 * head row, as part of the format, so every version that lacks it refuses the storage. That holds wherever the entry
 * arrives: by a commit, from a DR primary, or from a snapshot.
 */
import { Fault } from '../../base/refusal.ts';
import type { Key } from '../engine/engine.ts';

export type Feature =
  | 'adopted-recovery-keys'
  | 'closed-items'
  | 'group-aliases-local'
  | 'group-policy-any'
  | 'ip-bound-tokens'
  | 'large-groups'
  | 'lease-count-quotas'
  | 'local-assumed-renewals'
  | 'local-auto-failover'
  | 'local-awaiting-data'
  | 'local-copy'
  | 'local-ended-items'
  | 'local-exported'
  | 'local-imported-tokens'
  | 'local-ip-bound-tokens'
  | 'local-metadata-cas'
  | 'local-oidc-directory'
  | 'local-paused-links'
  | 'local-quotas'
  | 'local-released-leases'
  | 'local-unfinished-initialization'
  | 'login-mfa'
  | 'long-namespace-ids'
  | 'metadata-cas'
  | 'namespaces'
  | 'oidc-directory'
  | 'performance-replication'
  | 'plugins'
  | 'policy-expiry'
  | 'policy-settings'
  | 'rate-limit-scopes'
  | 'root-key-rotation';

/** The features that this version supports. */
export const FEATURES: readonly Feature[] = [
  'adopted-recovery-keys',
  'closed-items',
  'group-aliases-local',
  'group-policy-any',
  'ip-bound-tokens',
  'large-groups',
  'lease-count-quotas',
  'local-assumed-renewals',
  'local-auto-failover',
  'local-awaiting-data',
  'local-copy',
  'local-ended-items',
  'local-exported',
  'local-imported-tokens',
  'local-ip-bound-tokens',
  'local-metadata-cas',
  'local-oidc-directory',
  'local-paused-links',
  'local-quotas',
  'local-released-leases',
  'local-unfinished-initialization',
  'login-mfa',
  'long-namespace-ids',
  'metadata-cas',
  'namespaces',
  'oidc-directory',
  'performance-replication',
  'plugins',
  'policy-expiry',
  'policy-settings',
  'rate-limit-scopes',
  'root-key-rotation',
];

/** Whether the data has been exported to Vault or OpenBao. This cluster then serves no client, and rotates and revokes nothing. */
export function isExported(ledger: { features(): Features }): boolean {
  return ledger.features().includes('local-exported');
}

export const FEATURES_PREFIX: Key = 'shared/core/features/';

const LOCAL_PREFIX: Key = 'local/core/features/';

export const FEATURE_FOLDERS: readonly Key[] = [FEATURES_PREFIX, LOCAL_PREFIX];

/** Sorted names. A newer version may have stored some that are no `Feature`. */
export type Features = readonly string[];

/**
 * Whether the feature's data is below `local/`. A performance secondary then starts using it by itself, and the other clusters of
 * the set need not support it.
 */
export function isLocalFeature(feature: string): boolean {
  return feature.startsWith('local-');
}

export function featureKey(feature: string): Key {
  return (isLocalFeature(feature) ? LOCAL_PREFIX : FEATURES_PREFIX) + feature;
}

/** The features in use after a write of `key`. It returns `before` itself when nothing changes. */
export function featuresAfter(before: Features, key: Key, isStored: boolean): Features {
  if (!key.startsWith(FEATURES_PREFIX) && !key.startsWith(LOCAL_PREFIX)) return before;
  const name = key.slice(key.lastIndexOf('/') + 1);
  if (before.includes(name) === isStored) return before;
  return isStored ? [...before, name].sort() : before.filter((other) => other !== name);
}

/** Those of `used` that are not among `supported`. */
export function unsupported(used: Features, supported: Features): Features {
  return used.filter((name) => !supported.includes(name));
}

/** Like `unsupported`, for a performance secondary. */
export function unsupportedInSet(used: Features, supported: Features): Features {
  return unsupported(used, supported).filter((name) => !isLocalFeature(name));
}

/** Throws Fault for data that this version would misread. */
export function assertSupported(used: Features): void {
  const unknown = unsupported(used, FEATURES);
  if (unknown.length === 0) return;
  throw new Fault(
    `the data uses features that this version lacks (${unknown.join(', ')}): upgrade this server`,
  );
}
