/** The cache that a cert mount keeps between logins. */

import type { Slot } from '../../../base/memory.ts';
import type { StepMeter } from '../../../base/step-meter.ts';
import type { Certificate } from '../../../base/x509/certificate.ts';
import type { ValidPaths } from '../../../base/x509/chain.ts';
import type { RevocationStatus } from '../../../base/x509/ocsp.ts';
import { type MountInstance, pooledCache } from '../../../model/logical/instance.ts';
import type { Config } from './config.ts';
import { certificatesIn } from './role.ts';

export type LoginCache = {
  /** Parsed certificates, by their PEM. */
  readonly certificates: Map<string, readonly Certificate[]>;
  /** Certificate paths (chains) that have already been validated. */
  readonly paths: ValidPaths;
  /** OCSP statuses, by request. */
  readonly verdicts: Map<string, RevocationStatus & { readonly askedAt: number }>;
  /** Certificates that a responder reported as revoked, until one reports them as good. */
  readonly revoked: Map<string, true>;
  /** When each external server last failed to respond, by URL, on the monotonic clock. */
  readonly failures: Map<string, number>;
};

const MEMORY: Slot<Omit<LoginCache, 'paths'>> = {
  create: () => ({ certificates: new Map(), verdicts: new Map(), revoked: new Map(), failures: new Map() }),
};

/** The size of the certificate path cache for all mounts together: some 3,000 clients. */
const PATHS_BYTES_MAX: number = 2 * 1024 * 1024;

const pathsOf = pooledCache<number>(PATHS_BYTES_MAX);

/** The maximum number of cached URLs and CRLs; more than a mount has. */
export const OTHERS_MAX = 1024;
const OCSP_CACHE_SIZE_DEFAULT = 100;
const ROLES_DEFAULT = 200;
/** Steps of evaluation for parsing certificates. */
export const PEM_CHARACTER_STEPS = 2;

export function loginCacheOf(instance: MountInstance): LoginCache {
  return { paths: pathsOf(instance), ...instance.memory(MEMORY) };
}

/** Inserts `value` as the newest entry, and evicts the oldest beyond `max`. */
export function remember<T>(entries: Map<string, T>, key: string, value: T, max: number): void {
  entries.delete(key);
  entries.set(key, value);
  for (const oldest of entries.keys()) {
    if (entries.size <= max) return;
    entries.delete(oldest);
  }
}

export function ocspCacheSize({ verdicts }: Config): number {
  return verdicts || OCSP_CACHE_SIZE_DEFAULT;
}

/** Parses the certificates in a PEM text, through the cache. */
export function rememberedCertificates(
  { certificates }: LoginCache,
  pem: string,
  { roles }: Config,
  spend: StepMeter,
): readonly Certificate[] {
  spend(certificates.has(pem) ? pem.length >> 8 : PEM_CHARACTER_STEPS * pem.length);
  const found = certificates.get(pem) ?? certificatesIn(pem);
  remember(certificates, pem, found, roles < 0 ? 0 : roles || ROLES_DEFAULT);
  return found;
}
