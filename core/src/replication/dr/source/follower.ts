/**
 * The interface of a warm standby's follower, which pulls snapshots from the source (a Vault or OpenBao cluster) and applies
 * them. `convert/standby` implements it. A cut-over is a planned switchover from the source.
 */
import type { ConversionReport } from '@holdfast/api/conversion-report';
import type { SourceKeyProgress, SourceState, SourceStatus } from '@holdfast/api/warm-standby';
import type { Bytes } from '../../../base/bytes.ts';
import type { Signal } from '../../../base/env.ts';
import type { Ledger } from '../../../storage/ledger/ledger.ts';
import type { AppliedSnapshot, Source, SourceCredential } from './rows.ts';

/** The settings and the credential with which the source is reached. `source.clusterId` is '' until the source is known. */
export type SourceAccess = { readonly source: Source; readonly credential: SourceCredential | undefined };

/** An unsealed node of the source, as its sys/health reports it. */
export type SourceNode = Pick<Source, 'clusterId' | 'clusterName'> & {
  readonly kind: 'active' | 'standby';
  readonly address: string;
  readonly version: string;
  /** A lower bound on how far its clock is ahead. */
  readonly clockSkewMs: number;
};

/**
 * The result of probing a source node. `denied`: a server runs there, but rejects this cluster's health check or client
 * certificate.
 */
export type ObservedNode =
  | SourceNode
  | { readonly kind: 'denied' | 'sealed' | 'unreachable' | 'other-cluster'; readonly reason: string };

/** `expires` is ms since 1970. */
export type CredentialLifetime =
  | { readonly kind: 'approle' | 'everlasting' | 'unknown'; readonly expires?: undefined }
  | { readonly kind: 'periodic' | 'renewable' | 'fixed'; readonly expires: number };

/** What a switchover has observed of the source. Times are by this cluster's wall clock. */
export type CutOver = {
  /** How many snapshots that were requested since the cut-over began have been applied. */
  readonly snapshots: number;
  /** The converted data of the last two of them differed, which the source's housekeeping does not cause. */
  readonly isBusy: boolean;
  /** The source's applied Raft index, and when it was last read successfully. */
  readonly last: { readonly index: number; readonly time: number } | undefined;
  /** No node has been found unsealed since this time. */
  readonly stoppedSince: number | undefined;
};

export type FollowerView = {
  readonly state: SourceState;
  /** Why updates have stopped. It names no path. */
  readonly error?: string | undefined;
  /** The full error, which only an operator may read. */
  readonly cause?: string | undefined;
  readonly activity: SourceStatus['activity'];
  /** Whether the source is unsealed and serving. Undefined before the first heartbeat. */
  readonly serves?: boolean | undefined;
  readonly heard?:
    | { readonly node: SourceNode; readonly time: number; readonly monotonic: number }
    | undefined;
  readonly keysNeeded?:
    | (Omit<SourceKeyProgress, 'complete'> & { readonly namespace?: string | undefined })
    | undefined;
  readonly credential?: CredentialLifetime | undefined;
  readonly report?: ConversionReport | undefined;
  readonly cutOver?: CutOver | undefined;
  readonly nodes?: {
    readonly watched: readonly string[];
    /** Whether the source's Raft voters that are at none of the `watched` addresses could form a quorum by themselves. */
    readonly mayHideQuorum: boolean;
    /** The source counts as stopped when no node was found unsealed for this long. */
    readonly stoppedAfterMs: number;
  };
  /** The request time of a snapshot that is downloaded but not yet applied. */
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
  /** Finishes or discards a snapshot that was only partly applied (journal.ts), and brings `applied` up to date. */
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
  /** Records an error for the status. */
  failed(error: unknown): void;
  /** The settings or the credential have changed. */
  reconfigured(): void;
  /** Probes every address now, without the credential, and prefers the active node. */
  sight(signal: Signal): Promise<ObservedNode>;
  /** Probes until a node responds, or none has for long enough. Then it briefly waits for a running conversion. */
  confirmStop(signal: Signal): Promise<ObservedNode>;
  /** Submits a key share; undefined discards the shares so far. Refusal 400 for a wrong quorum, or if none is needed. */
  submitKey(share: Bytes | undefined, remoteAddress: string, signal: Signal): Promise<SourceKeyProgress>;
  /** Begins or prolongs a cut-over: a snapshot now, and another whenever the source's Raft index moves. */
  cutOver(): void;
  /** Forgets the keys, and deletes the scratch data. */
  close(): Promise<void>;
}

export interface SourceReader {
  /** Checks the source with `access`. `problem` says why no snapshot can be fetched with it. */
  probe(
    access: SourceAccess,
    signal: Signal,
  ): Promise<{ readonly seen: ObservedNode; readonly problem?: string }>;
  /** Refusal 400 while a node of this cluster could not read converted data. */
  checkVersions(): void;
  createFollower(host: FollowerHost): SourceFollower;
}

export function isUnsealed(seen: ObservedNode): seen is SourceNode {
  return seen.kind === 'active' || seen.kind === 'standby';
}

/** Whether the source may still be serving clients. */
export function mayServe(seen: ObservedNode): boolean {
  return isUnsealed(seen) || seen.kind === 'denied';
}
