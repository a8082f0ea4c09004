/**
 * The rows that a warm standby stores about its source (the Vault or OpenBao cluster), besides its role. The secrets are below
 * `own/`, so they are in no WAL entry, snapshot or drill. What describes the converted data is below `local/`, so a copy of that
 * data has it too.
 */
import { getJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';

/** The source's credential and its keys. Both entries are kept when the initial sync replaces this cluster's data. */
export const SOURCE_CREDENTIAL_KEY = 'own/core/source/credential';
export const SOURCE_KEYS_KEY = 'own/core/source/keys';

export const SOURCE_PREFIX = 'local/core/warm-standby/';
export const APPLIED_KEY: string = `${SOURCE_PREFIX}applied`;

/** The source's settings, stored in the role row. */
export type Source = {
  /** As its sys/health reported them when the warm standby was enabled. */
  readonly clusterId: string;
  readonly clusterName: string;
  /** `https://host:8200`. */
  readonly addresses: readonly string[];
  readonly caCert: string;
  readonly serverName: string;
  readonly intervalMs: number;
  readonly exclude: readonly string[];
};

export type SourceLogin =
  | { readonly kind: 'token'; readonly token: string }
  | { readonly kind: 'approle'; readonly mount: string; readonly roleId: string; readonly secretId: string };

export type SourceCredential = {
  readonly login: SourceLogin;
  /** PEM, or ''. */
  readonly clientCert: string;
  readonly clientKey: string;
};

/** The snapshot whose data this cluster holds. */
export type AppliedSnapshot = {
  /** By this cluster's wall clock, in ms since 1970. The snapshot has every write that was acknowledged earlier. */
  readonly requested: number;
  readonly raftIndex: number;
  readonly bytes: number;
  /** The cluster addresses of the source's Raft voters. */
  readonly voters: readonly string[];
  /** The duration of its download and conversion. */
  readonly durationMs: number;
  /** `storageId` and `lineage` are the same in all snapshots of the source. `lineage` is a fingerprint of its oldest barrier key. */
  readonly storageId: string;
  readonly lineage: string;
  /** Changes with the source's key shares. */
  readonly sharesId: string;
  /** How many namespaces an operator had sealed on the source. */
  readonly lockedNamespaces: number;
  /** How many mounts and items could not be converted, and are kept unusable. Absent: none. */
  readonly closed?: number | undefined;
  /** How many of them may be restrictions that a promotion would lift. Absent: none. */
  readonly unenforced?: number | undefined;
};

/** What a promotion knows of the source's writes after the last snapshot. */
export type SourceEnd = Pick<AppliedSnapshot, 'requested' | 'raftIndex' | 'lockedNamespaces' | 'closed'> & {
  readonly writtenAfter: 'yes' | 'no' | 'unknown';
  readonly summary: string;
};

/** Loads the source's credential. Undefined on a cluster that was restored from the snapshot of a warm standby. */
export function loadCredential(tx: ReadTx): Promise<SourceCredential | undefined> {
  return getJson<SourceCredential>(tx, SOURCE_CREDENTIAL_KEY);
}

/** Deletes the source's entries, in the commit that ends the warm standby. */
export function forgetSource(tx: Tx): void {
  for (const key of [SOURCE_CREDENTIAL_KEY, SOURCE_KEYS_KEY, APPLIED_KEY]) tx.delete(key);
}
