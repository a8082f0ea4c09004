/** What a cert mount caches between logins. */
import type { Slot } from '../../../base/memory.ts';
import type { Certificate } from '../../../base/x509/certificate.ts';
import type { ValidPaths } from '../../../base/x509/chain.ts';
import type { RevocationStatus } from '../../../base/x509/ocsp.ts';
import { type MountInstance, pooledCache } from '../../../model/logical/instance.ts';
import type { Config } from './config.ts';
import { certificatesIn } from './role.ts';

export type Memory = {
  /** By their PEM. */
  readonly certificates: Map<string, readonly Certificate[]>;
  readonly paths: ValidPaths;
  /** Answers of OCSP responders by what was asked. */
  readonly verdicts: Map<string, RevocationStatus & { readonly askedAt: number }>;
  /** Certificates that a responder called revoked, until one calls them good. */
  readonly revoked: Map<string, true>;
  /** When a server outside gave no answer, by its address; on the monotonic clock. */
  readonly failures: Map<string, number>;
};

const MEMORY: Slot<Omit<Memory, 'paths'>> = {
  create: () => ({ certificates: new Map(), verdicts: new Map(), revoked: new Map(), failures: new Map() }),
};

/** For all mounts together: some 3,000 clients. */
const PATHS_BYTES_MAX: number = 2 * 1024 * 1024;

const pathsOf = pooledCache<number>(PATHS_BYTES_MAX);

/** Addresses and lists that are remembered; more than a mount has. */
export const OTHERS_MAX = 1024;
const VERDICTS_DEFAULT = 100;
const ROLES_DEFAULT = 200;

export function memoryOf(instance: MountInstance): Memory {
  return { paths: pathsOf(instance), ...instance.memory(MEMORY) };
}

/** Puts `value` last and takes away the oldest above `max`. */
export function remember<T>(entries: Map<string, T>, key: string, value: T, max: number): void {
  entries.delete(key);
  entries.set(key, value);
  for (const oldest of entries.keys()) {
    if (entries.size <= max) return;
    entries.delete(oldest);
  }
}

export function verdictsMax({ verdicts }: Config): number {
  return verdicts || VERDICTS_DEFAULT;
}

/** `certificatesIn`, read once while there is room. */
export function rememberedCertificates(
  { certificates }: Memory,
  pem: string,
  { roles }: Config,
): readonly Certificate[] {
  const found = certificates.get(pem) ?? certificatesIn(pem);
  remember(certificates, pem, found, roles < 0 ? 0 : roles || ROLES_DEFAULT);
  return found;
}
