/** Ceremonies in which several key holders hand in shares one by one. */
import type { Bytes } from '../../base/bytes.ts';

/** The members that Vault sends today, and those it sent in 2018. */
export type CeremonyStatus = {
  readonly nonce: string;
  readonly started: boolean;
  readonly progress: number;
  readonly required: number;
  readonly complete: boolean;
  readonly encoded_token: string;
  readonly encoded_root_token: string;
  readonly pgp_fingerprint: string;
  readonly otp: string;
  readonly otp_length: number;
  /** The shares are recovery keys on this cluster. Absent under a Shamir seal. */
  readonly recovery_seal?: true;
  /** How often enough shares came in this attempt, and one was wrong. Absent before the first time. */
  readonly failed_rounds?: number;
  /** How the attempt before ended, for those who watched it from elsewhere; not told while one runs. */
  readonly last_attempt?: EndedAttempt;
};

export type EndedAttempt = {
  readonly nonce: string;
  readonly outcome: 'completed' | 'cancelled';
  /** Why the node itself ended it, for key holders to read; absent when people did. */
  readonly reason?: string;
  /** Only when the last key holder asked to deliver it. The starter's one-time password or PGP key still hides it. */
  readonly encoded_token?: string;
};

/** How the node itself ends an attempt: what it was for may be impossible in the next role. */
export const ENDED_BY_NODE = {
  outcome: 'cancelled',
  reason: 'this cluster changed its role or was sealed',
} as const;

/** Who calls, for the limits on what strangers can disturb. */
export type Caller = {
  readonly remoteAddress: string;
  /** Of the attempt that is meant, '' when the caller does not say. */
  readonly nonce: string;
};

/** One token-generation ceremony: `generate-root` or `generate-operation-token`; they share one slot. */
export interface TokenCeremony {
  status(): Promise<CeremonyStatus>;
  /** Refusal 429 when too many attempts were started. */
  start(
    options: { readonly otp: string; readonly pgpKey: string },
    remoteAddress: string,
  ): Promise<CeremonyStatus>;
  /** Hands in one share. A wrong set of shares never ends the attempt. */
  update(
    share: Bytes,
    nonce: string,
    remoteAddress: string,
    deliver?: boolean,
    rejectsWrong?: boolean,
  ): Promise<CeremonyStatus>;
  /**
   * Ends the attempt. Without a caller it is the node itself, which changes its role or is sealed. Refusal 429 when callers
   * cancelled too many without naming them, 400 when another one is named than is there.
   */
  cancel(caller?: Caller): void;
}

export type RekeyOptions = {
  readonly shares: number;
  readonly threshold: number;
  /** OpenPGP public keys, one per new share, or none. */
  readonly pgpKeys: readonly string[];
  /** Keeps a copy of the encrypted shares in the store; only with OpenPGP keys. */
  readonly backup: boolean;
  /** The new shares count only after a threshold of them was handed in. */
  readonly verification: boolean;
};

/** Vault's answer of sys/rekey/init. */
export type RekeyStatus = {
  readonly nonce: string;
  readonly started: boolean;
  readonly t: number;
  readonly n: number;
  readonly progress: number;
  readonly required: number;
  readonly pgp_fingerprints: readonly string[] | null;
  readonly backup: boolean;
  readonly verification_required: boolean;
  readonly verification_nonce?: string;
  /** As in `CeremonyStatus`. */
  readonly recovery_seal?: true;
  readonly warnings?: readonly string[];
  /** The attempt before, when the node itself ended it; not told while one runs. */
  readonly last_attempt?: EndedAttempt;
};

export type RekeyResult = {
  readonly nonce: string;
  /** Raw, or OpenPGP messages. Wipe after use. */
  readonly shares: readonly Bytes[];
  readonly pgpFingerprints: readonly string[] | null;
  readonly backup: boolean;
  readonly verificationRequired: boolean;
  readonly verificationNonce: string;
  readonly warnings: readonly string[];
};

export type RekeyVerified = {
  readonly nonce: string;
  readonly complete: true;
  readonly warnings?: readonly string[];
};

/** The other clusters of a replication set, as a rekey sees them. Its results are warnings. With `only`, the shares stay. */
export interface RekeyGuard {
  /** After a rekey has replaced the root key: keeps the unused activation tokens valid. */
  keepActivations?(): Promise<void>;
  /** Refusal 400 on a cluster that does not own its key shares. */
  mustAllow?(): void;
  /**
   * At the start and before each share. Refusal 503 where synchronous mode lacks a secondary. With `probes` only a
   * secondary that speaks from now on counts as reachable, as always in synchronous mode.
   */
  admit(probes: boolean, only?: 'rotation'): Promise<readonly string[]>;
  /** After the commit: waits for the secondaries. It refuses nothing, because the new shares are nowhere else. */
  confirm(only?: 'rotation'): Promise<readonly string[]>;
}

/** Vault's answer of sys/rekey/verify. */
export type RekeyVerification = {
  readonly nonce: string;
  readonly started: boolean;
  readonly t: number;
  readonly n: number;
  readonly progress: number;
};

/** Replaces the key shares of the cluster, with the consent of a threshold of their holders. */
export interface RekeyCeremony {
  status(): Promise<RekeyStatus>;
  start(options: RekeyOptions, remoteAddress: string): Promise<RekeyStatus>;
  /** Whether nobody has shares yet, as after a self-initialization. */
  isFirst(): Promise<boolean>;
  /** As `start`, for a caller with `sudo`. While nobody has shares, it gives the new ones at once. */
  startAuthorized(options: RekeyOptions, remoteAddress: string): Promise<RekeyStatus | RekeyResult>;
  /** Hands in one of the present shares; the last one gives the new shares. */
  update(share: Bytes, nonce: string, remoteAddress: string): Promise<RekeyStatus | RekeyResult>;
  /** As `TokenCeremony.cancel`. */
  cancel(caller?: Caller): void;
  verification(): Promise<RekeyVerification>;
  /** Hands in one of the new shares; the last one puts them to use. */
  verify(share: Bytes, nonce: string, remoteAddress: string): Promise<RekeyVerification | RekeyVerified>;
  /** Begins the verification again, under another nonce. */
  restartVerification(): Promise<RekeyVerification>;
}

export interface Ceremonies {
  readonly generateRoot: TokenCeremony;
  readonly drOperationToken: TokenCeremony;
  /** sys/rekey. Under an auto seal it replaces no shares, only the root key. */
  readonly rekey: RekeyCeremony;
  readonly recoveryRekey: RekeyCeremony;
}
