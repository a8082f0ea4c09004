/** The follower of a warm standby, as DR replication sees it. `convert/standby` implements it. */
import type { ConversionReport } from '@holdfast/api/conversion-report';
import type { SourceKeyProgress, SourceState, SourceStatus } from '@holdfast/api/warm-standby';
import type { Bytes } from '../../../base/bytes.ts';
import type { Signal } from '../../../base/env.ts';
import type { Ledger } from '../../../storage/ledger/ledger.ts';
import type { AppliedSnapshot, Source, SourceCredential } from './rows.ts';

/** `clusterId` is '' until the source is known. */
export type SourceAccess = { readonly source: Source; readonly credential: SourceCredential | undefined };

/** An unsealed node of the source, by its sys/health. */
export type SourceNode = Pick<Source, 'clusterId' | 'clusterName'> & {
  readonly kind: 'active' | 'standby';
  readonly address: string;
  readonly version: string;
  /** How far its clock is ahead, at least. */
  readonly clockSkewMs: number;
};

/** `denied`: something runs there, and refuses this cluster's health check or its client certificate. */
export type NodeSighting =
  | SourceNode
  | { readonly kind: 'denied' | 'sealed' | 'unreachable' | 'other-cluster'; readonly reason: string };

/** `expires` is ms since 1970. */
export type CredentialLife =
  | { readonly kind: 'approle' | 'everlasting' | 'unknown'; readonly expires?: undefined }
  | { readonly kind: 'periodic' | 'renewable' | 'fixed'; readonly expires: number };

/** What a switchover has seen of the source. Times are by the own wall clock. */
export type CutOver = {
  /** How many that were requested since it began are applied. */
  readonly snapshots: number;
  /** The converted data of the last two of them differed, which the source's housekeeping does not cause. */
  readonly isBusy: boolean;
  /** The source's applied Raft index, and when it was last asked for with success. */
  readonly last: { readonly index: number; readonly time: number } | undefined;
  /** Since then no node was found unsealed. */
  readonly stoppedSince: number | undefined;
};

export type FollowerView = {
  readonly state: SourceState;
  /** Why updates have stopped. It names no path. */
  readonly error?: string | undefined;
  /** The same in full, which only an operator may read. */
  readonly cause?: string | undefined;
  readonly activity: SourceStatus['activity'];
  /** Undefined before the first heartbeat. */
  readonly serves?: boolean | undefined;
  readonly heard?:
    | { readonly node: SourceNode; readonly time: number; readonly monotonic: number }
    | undefined;
  readonly keysNeeded?:
    | (Omit<SourceKeyProgress, 'complete'> & { readonly namespace?: string | undefined })
    | undefined;
  readonly credential?: CredentialLife | undefined;
  readonly report?: ConversionReport | undefined;
  readonly cutOver?: CutOver | undefined;
  readonly nodes?: {
    readonly watched: readonly string[];
    /** Enough voters to serve by themselves are at none of those addresses. */
    readonly mayHideQuorum: boolean;
    /** The source counts as stopped when no node was found unsealed for this long. */
    readonly stoppedAfterMs: number;
  };
  /** When a snapshot was requested that is downloaded, but not applied. */
  readonly unapplied?: number | undefined;
};

export type SourceView = FollowerView & {
  readonly settings: Source;
  /** Undefined during the initial sync. */
  readonly applied: AppliedSnapshot | undefined;
};

/** The cluster for which a follower works. */
export interface FollowerHost {
  access(): SourceAccess;
  applied(): AppliedSnapshot | undefined;
  /** Settles the journal, and brings `applied` up to date. */
  settle(signal: Signal): Promise<void>;
  event(kind: string, level: 'info' | 'warn', text: string): void;
}

export interface SourceFollower {
  view(): FollowerView;
  /** Sends heartbeats and renews the credential, until `signal` is aborted. */
  watch(signal: Signal): Promise<void>;
  /** Pulls snapshots until one is converted, and fills a ledger from `stage` with it. */
  fill(stage: () => Promise<Ledger>, rootKey: Bytes, signal: Signal): Promise<Ledger>;
  /** Pulls snapshots and applies them, until `signal` is aborted. */
  follow(signal: Signal): Promise<void>;
  /** For the status. */
  failed(error: unknown): void;
  /** The settings or the credential have changed. */
  reconfigured(): void;
  /** Asks every address now, without the credential. It prefers the active node. */
  sight(signal: Signal): Promise<NodeSighting>;
  /** Asks until a node answers, or none has for long enough. Then it briefly waits for a conversion that is under way. */
  confirmStop(signal: Signal): Promise<NodeSighting>;
  /** Undefined discards the shares so far. Refusal 400 for a wrong quorum, and when none is needed. */
  submitKey(share: Bytes | undefined, remoteAddress: string, signal: Signal): Promise<SourceKeyProgress>;
  /** Begins or prolongs a cut-over: a snapshot now, and another whenever the source's Raft index moves. */
  cutOver(): void;
  /** Forgets the keys, and deletes the scratch data. */
  close(): Promise<void>;
}

export interface SourceReader {
  /** `problem` says why no snapshot can be had with `access`. */
  probe(
    access: SourceAccess,
    signal: Signal,
  ): Promise<{ readonly seen: NodeSighting; readonly problem?: string }>;
  /** Refusal 400 while a node of this cluster could not read converted data. */
  checkVersions(): void;
  createFollower(host: FollowerHost): SourceFollower;
}

export function isUnsealed(seen: NodeSighting): seen is SourceNode {
  return seen.kind === 'active' || seen.kind === 'standby';
}

export function mayServe(seen: NodeSighting): boolean {
  return isUnsealed(seen) || seen.kind === 'denied';
}
