/** Key ceremonies, in which several key holders submit their shares one by one. */
import type { Bytes } from '../../base/bytes.ts';

/** The status of a token ceremony, with the fields that Vault sends today and those that it sent in 2018. */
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
  /** How often this attempt reached the threshold with a wrong share among them. Absent before the first time. */
  readonly failed_rounds?: number;
  /** How the previous attempt ended, for clients that were polling it. Absent while an attempt is running. */
  readonly last_attempt?: EndedAttempt;
};

export type EndedAttempt = {
  readonly nonce: string;
  readonly outcome: 'completed' | 'cancelled';
  /** Why the node itself ended it, for key holders to read. Absent if a user ended it. */
  readonly reason?: string;
  /** Only when the last key holder asked to deliver it. The starter's one-time password or PGP key still hides it. */
  readonly encoded_token?: string;
};

/** The outcome when the node itself cancels an attempt, whose purpose may be impossible in its next role. */
export const ENDED_BY_NODE = {
  outcome: 'cancelled',
  reason: 'this cluster changed its role or was sealed',
} as const;

/** Identifies the caller, for the rate limits on unauthenticated requests. */
export type CeremonyCaller = {
  readonly remoteAddress: string;
  /** The nonce of the attempt that the caller means, or '' if it gave none. */
  readonly nonce: string;
};

/**
 * One token-generation ceremony: `generate-root` or `generate-operation-token`; only one of the two can have an attempt in
 * progress.
 */
export interface TokenCeremony {
  status(): Promise<CeremonyStatus>;
  /** Refusal 429 when too many attempts were started. */
  start(
    options: { readonly otp: string; readonly pgpKey: string },
    remoteAddress: string,
  ): Promise<CeremonyStatus>;
  /**
   * Submits one share. A wrong set of shares never ends the attempt. With `deliver`, the status afterwards shows the encoded
   * token, for the user who started the attempt. With `rejectsWrong`, a wrong share is refused at once.
   */
  update(
    share: Bytes,
    nonce: string,
    remoteAddress: string,
    deliver?: boolean,
    rejectsWrong?: boolean,
  ): Promise<CeremonyStatus>;
  /**
   * Cancels the attempt. Without a caller, the node itself cancels, because it changes its role or is sealed. Refusal 429 after
   * too many cancellations without a nonce, and 400 if the nonce is not that of the current attempt.
   */
  cancel(caller?: CeremonyCaller): void;
}

export type RekeyOptions = {
  readonly shares: number;
  readonly threshold: number;
  /** OpenPGP public keys, one per new share, or none. */
  readonly pgpKeys: readonly string[];
  /** Keeps a copy of the encrypted shares in the store; only with OpenPGP keys. */
  readonly backup: boolean;
  /** The new shares take effect only after a threshold of them has been submitted. */
  readonly verification: boolean;
};

/** Vault's response of sys/rekey/init. */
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
  /** The previous attempt, if the node itself ended it. Absent while an attempt is running. */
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

/**
 * Checks a rekey against the other clusters of the replication set. Its results are warnings. `only` means a root key rotation
 * that keeps the shares.
 */
export interface RekeyGuard {
  /** After a rekey has replaced the root key: keeps the unused activation tokens valid. */
  keepActivations?(): Promise<void>;
  /** Throws Refusal 400 on a performance secondary, which gets its key shares from its primary. */
  mustAllow?(): void;
  /**
   * Called at the start and before each share. Refusal 503 where synchronous mode lacks a secondary. With `probes`, a secondary
   * counts as reachable only if it responds from now on, as always in synchronous mode.
   */
  admit(probes: boolean, only?: 'rotation'): Promise<readonly string[]>;
  /** After the commit: waits for the secondaries. It never refuses, because the response is the only copy of the new shares. */
  confirm(only?: 'rotation'): Promise<readonly string[]>;
}

/** Vault's response of sys/rekey/verify. */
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
  /** Submits one of the current shares. The last one returns the new shares. */
  update(share: Bytes, nonce: string, remoteAddress: string): Promise<RekeyStatus | RekeyResult>;
  /** As `TokenCeremony.cancel`. */
  cancel(caller?: CeremonyCaller): void;
  verification(): Promise<RekeyVerification>;
  /** Submits one of the new shares. The last one makes them take effect. */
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
