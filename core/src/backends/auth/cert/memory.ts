/** The cache that a cert mount keeps between logins. */

import type { Slot } from '../../../base/memory.ts';
import type { Cache } from '../../../base/recently-used.ts';
import type { StepMeter } from '../../../base/step-meter.ts';
import type { Certificate } from '../../../base/x509/certificate.ts';
import type { ValidPaths } from '../../../base/x509/chain.ts';
import type { RevocationStatus } from '../../../base/x509/ocsp.ts';
import { type MountInstance, pooledCache } from '../../../model/logical/instance.ts';
import type { Config } from './config.ts';
import { certificatesIn } from './role.ts';

export type LoginCache = {
  /** Parsed certificates, by their PEM. */
  readonly certificates: Cache<readonly Certificate[]>;
  /** Certificate paths (chains) that have already been validated. */
  readonly paths: ValidPaths;
  /** OCSP statuses, by request. */
  readonly verdicts: Map<string, RevocationStatus & { readonly askedAt: number }>;
  /** Certificates that a responder reported as revoked, until one reports them as good. */
  readonly revoked: Map<string, true>;
  /** When each external server last failed to respond, by URL, on the monotonic clock. */
  readonly failures: Map<string, number>;
};

const MEMORY: Slot<Omit<LoginCache, 'certificates' | 'paths'>> = {
  create: () => ({ verdicts: new Map(), revoked: new Map(), failures: new Map() }),
};

/** The size of the certificate path cache for all mounts together: some 3,000 clients. */
const PATHS_BYTES_MAX: number = 2 * 1024 * 1024;

/** The size of the cache of parsed certificates for all mounts together: some 2,000 roles. */
const CERTIFICATES_BYTES_MAX: number = 32 * 1024 * 1024;
/** The memory of a parsed certificate and its text, for each character of that. */
const BYTES_PER_PEM_CHARACTER = 8;

const certificatesOf = pooledCache<readonly Certificate[]>(CERTIFICATES_BYTES_MAX);
const pathsOf = pooledCache<number>(PATHS_BYTES_MAX);

/** The maximum number of cached URLs and CRLs; more than a mount has. */
export const OTHERS_MAX = 1024;
const OCSP_CACHE_SIZE_DEFAULT = 100;
/** Steps of evaluation for parsing certificates. */
export const PEM_CHARACTER_STEPS = 2;

export function loginCacheOf(instance: MountInstance): LoginCache {
  return { certificates: certificatesOf(instance), paths: pathsOf(instance), ...instance.memory(MEMORY) };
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
  const known = roles < 0 ? undefined : certificates.get(pem);
  spend(known ? pem.length >> 8 : PEM_CHARACTER_STEPS * pem.length);
  if (known) return known;
  const found = certificatesIn(pem);
  if (roles >= 0) certificates.set(pem, found, BYTES_PER_PEM_CHARACTER * pem.length);
  return found;
}
