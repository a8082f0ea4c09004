/**
 * Features that an older version would misread. One is in use while its entry is stored. The ledger then names it in the
 * head row, as part of the format, so every version that lacks it refuses the storage. That holds wherever the entry
 * arrives: by a commit, from a DR primary, or from a snapshot.
 */
import { Fault } from '../../base/refusal.ts';
import type { Key } from '../engine/engine.ts';

/** Features that 0.5.0 lacks. Their first use passes the version gate (`replication/version-gate.ts`). */
const GATED = ['local-copy'] as const;

/** Flags that this version or 0.5.0 reads, to learn the cluster's state or to skip a lookup. */
const FLAGS = [
  'large-groups',
  'lease-count-quotas',
  'local-assumed-renewals',
  'local-awaiting-data',
  'local-exported',
  'local-imported-tokens',
  'local-quotas',
  'local-unfinished-initialization',
  'namespaces',
  'plugins',
  'policy-expiry',
  'rate-limit-scopes',
] as const;

/**
 * The marks that all data has, so that every version before 0.5.0 refuses it. Version 0.5.0 supports both names, and neither
 * changes what it does. It may delete the local one. The shared one then still stops 0.3.0 and earlier, and 0.4.0 obeys all of
 * `RETIRED`.
 */
export const LOCAL_MARK = 'local-released-leases';
export const SHARED_MARK = 'policy-settings';

/** Features that the marks have replaced. Earlier data names them, and 0.5.0 admits no peer that lacks one in use. */
const RETIRED = [
  'adopted-recovery-keys',
  'closed-items',
  'group-aliases-local',
  'group-policy-any',
  'ip-bound-tokens',
  'local-auto-failover',
  'local-ended-items',
  'local-ip-bound-tokens',
  'local-metadata-cas',
  'local-oidc-directory',
  'local-paused-links',
  'login-mfa',
  'long-namespace-ids',
  'metadata-cas',
  'oidc-directory',
  'performance-replication',
  'root-key-rotation',
];

export type Feature = (typeof GATED | typeof FLAGS)[number] | typeof LOCAL_MARK | typeof SHARED_MARK;

/** The features that every node and secondary supports, since none is older than 0.5.0. */
export const BASELINE: Features = [...FLAGS, LOCAL_MARK, SHARED_MARK, ...RETIRED];

/** The features that this version supports. */
export const FEATURES: Features = [...BASELINE, ...GATED].sort();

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
