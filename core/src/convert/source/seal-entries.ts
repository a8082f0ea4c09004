/** The entries of Vault's seal and barrier themselves. A sealed namespace of OpenBao has its own below its prefix. */
import { isObject } from '@holdfast/api/values';
import { type Bytes, text } from '../../base/bytes.ts';
import { badRequest, type Refusal } from '../../base/refusal.ts';
import { SHARES_MAX } from '../../storage/seal/shamir/split.ts';

export type SourceSeal = {
  /** `shamir`, or the label of the `seal` stanza. */
  readonly type: string;
  /** Under an auto seal, those of the recovery keys; 0 without any. */
  readonly shares: number;
  readonly threshold: number;
};

export const SEAL_CONFIG = 'core/seal-config';
export const RECOVERY_CONFIG = 'core/recovery-config';
export const RECOVERY_KEY = 'core/recovery-key';
export const WRAPPED_ROOT_KEY = 'core/hsm/barrier-unseal-keys';
export const KEYRING = 'core/keyring';
export const NAMESPACES = 'namespaces/';

const KEYS: ReadonlySet<string> = new Set([
  SEAL_CONFIG,
  RECOVERY_CONFIG,
  RECOVERY_KEY,
  WRAPPED_ROOT_KEY,
  KEYRING,
  'core/canary-keyring',
  'core/master',
  'core/root-key',
  'core/shamir-kek',
  'core/seal-gen-info',
  'core/seal-initialization-flag',
  'core/unseal-keys-backup',
  'core/recovery-keys-backup',
  'core/lock',
  'core/initialize-lock',
  'core/migration',
  'core/cluster/local/name',
]);
/** Key terms on their way to standby nodes, and the parts of a large write that Raft has not applied yet. */
const FOLDERS: readonly string[] = ['core/upgrade/', 'raftchunking/'];

/** Whether the entry holds the barrier's own keys, or is stored outside the barrier. No converter sees such an entry. */
export function isBelowBarrier(key: string): boolean {
  const name = key.slice(namespacePrefixOf(key).length);
  return (name.startsWith('core/') && KEYS.has(name)) || FOLDERS.some((folder) => name.startsWith(folder));
}

/** `namespaces/<uuid>/`, or '' in the root namespace. The folders of nested namespaces are not nested. */
export function namespacePrefixOf(key: string): string {
  return key.startsWith(NAMESPACES) ? key.slice(0, key.indexOf('/', NAMESPACES.length) + 1) : '';
}

/** Parses a stored seal or recovery configuration. Throws Refusal 400 if it is malformed. */
export function sealConfigOf(key: string, value: Bytes | undefined): SourceSeal {
  const config = jsonIn(key, value);
  if (!isObject(config)) throw damaged(key);
  const { secret_shares: shares, secret_threshold: threshold } = config;
  const type = config['type'] || 'shamir';
  if (typeof type !== 'string' || !/^[\w-]{1,64}$/.test(type)) throw damaged(key);
  if (
    !isShareCount(shares) ||
    !isShareCount(threshold) ||
    threshold > shares ||
    threshold < Math.min(shares, 2)
  )
    throw damaged(key);
  return { type, shares, threshold };
}

export function jsonIn(key: string, value: Bytes | undefined): unknown {
  if (value === undefined) throw damaged(key);
  try {
    return JSON.parse(text(value));
  } catch {
    throw damaged(key);
  }
}

export function damaged(key: string): Refusal {
  return badRequest(`the snapshot is damaged: ${key} is missing or malformed`);
}

/** Returns the refusal for a snapshot that was taken during a seal migration or rekey. `sign` says what shows that. */
export function inMigration(sign: string): Refusal {
  return badRequest(
    `the snapshot was taken during a seal migration or rekey, or is damaged (${sign}): complete that operation on the source cluster, and take a new snapshot`,
  );
}

function isShareCount(value: unknown): value is number {
  return typeof value === 'number' && Number.isInteger(value) && value >= 0 && value <= SHARES_MAX;
}
