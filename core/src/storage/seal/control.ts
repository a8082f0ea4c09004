/**
 * The seal as the layers above see it: init, unseal and seal, which decide when this node holds the root key. Strict recovery
 * keys cannot decrypt the root key. Rows below `own/` are never replicated. In a self-initialization, a node initializes itself
 * from its configuration, without an operator.
 */

import type { Bytes } from '../../base/bytes.ts';
import type { Signal } from '../../base/env.ts';
import type { Tx } from '../barrier/store.ts';
import type { Entry } from '../engine/engine.ts';
import type { Ledger } from '../ledger/ledger.ts';
import type { SealConfig } from './seal-config.ts';
import type { SealHealth } from './seal-health.ts';
import type { SealedShares } from './sealed-shares.ts';
import type { SelfInitRun } from './self-init-marker.ts';
import type { ShareOptions } from './share-set.ts';

export type SealStatus = {
  readonly initialized: boolean;
  readonly sealed: boolean;
  /** Shares and threshold, 0 before init. */
  readonly shares: number;
  readonly threshold: number;
  readonly progress: number;
  /** How often the threshold was reached with a wrong share among them. Absent before the first time. */
  readonly failedRounds?: number;
  /** UUID of the unseal attempt in progress, '' when none. */
  readonly nonce: string;
  /** Absent when both the configuration and the storage have a Shamir seal. */
  readonly auto?: AutoSealStatus;
  /** When this process completed a seal migration, ms since 1970. */
  readonly migratedAt?: number;
};

export type AutoSealStatus = {
  /** The configured type: "shamir" while a migration to it is pending. */
  readonly type: string;
  readonly migration: boolean;
  readonly strict: boolean;
  /** The node runs on a root key that recovery keys decrypted. */
  readonly recovered: boolean;
  /** Present while an initialized node is sealed. */
  readonly why?: {
    readonly state: 'waiting' | 'sealed-by-operator' | 'migration' | 'misconfigured';
    readonly reason: string;
  };
};

export type UnsealOptions = {
  /** Refuses a wrong share at once, instead of at the threshold. */
  readonly rejectsWrong?: boolean | undefined;
  /** Approves the move to the configured seal. */
  readonly migrate?: boolean | undefined;
  /** The recovery keys decrypt the root key, without the key service. */
  readonly recover?: boolean | undefined;
};

/** What a node may write: nothing while it is sealed or a standby, and only own/ on a DR secondary or a fenced primary. */
export type WriteAccess = 'none' | 'own' | 'all';

export type InitOptions = ShareOptions & {
  /** The root token, if the caller has generated it. */
  readonly preparedRootToken?: string | undefined;
  readonly rootTokenPgpKey: string | undefined;
  /** Under an auto seal: the recovery keys cannot decrypt the root key. */
  readonly strict?: boolean;
  /** Present in a self-initialization, which returns no shares. */
  readonly selfInitBy?: SelfInitRun;
  /** The cluster belongs to a deployment whose configuration files were generated, and is meant to run without a root token. */
  readonly isGenerated?: boolean;
  /** Present if the cluster is initialized only to receive a backup or an initial sync. */
  readonly awaitsData?: Omit<SelfInitRun, 'processId'> | undefined;
};

export type InitResult = {
  /** Raw shares, or OpenPGP messages when PGP keys were given. Wipe after use. */
  readonly shares: readonly Bytes[];
  readonly rootToken: string;
  /** The shares are strict recovery keys. */
  readonly strict: boolean;
};

/** Shares that were generated and are not in use yet. */
export type NewShares = {
  readonly config: SealConfig;
  /** Raw, or OpenPGP messages. Wipe after use. */
  readonly shares: readonly Bytes[];
  /** Puts the shares into effect, as `SealControl.installShares` does. `verified` means that a quorum has submitted them. */
  install(extra: (tx: Tx) => void, verified?: boolean): Promise<readonly string[]>;
};

export type RotationOptions = {
  /** Also invalidates the existing batch tokens. As long as those are accepted, the retired keys can forge new ones. */
  readonly revokesBatchTokens?: boolean | undefined;
  /** Runs in the transaction of the rotation. */
  readonly alsoWrite?: ((tx: Tx) => Promise<void>) | undefined;
};

/** The keys of data that replaces the current data. `proved` is the nonce of its shares, if a quorum has submitted them. */
export type NewKeys = { readonly rootKey: Bytes; readonly proved: string | undefined };

export interface SealControl {
  status(): Promise<SealStatus>;
  /** The status from memory, for when the storage is unreachable. Undefined if it was never read. */
  remembered(): SealStatus | undefined;
  /** Refusal 400 when already initialized or the options are invalid. Only an auto seal unseals the node afterwards. */
  initialize(options: InitOptions): Promise<InitResult>;
  /** Submits one share, and unseals at the threshold. Refusal 400 for an invalid share. */
  unseal(share: Bytes, options?: UnsealOptions): Promise<SealStatus>;
  resetUnseal(): Promise<SealStatus>;
  /**
   * Closes the barrier after the requests in flight have ended. `whileSealed` runs before the node can be unsealed again, and not
   * at all if the node was already sealed. An auto seal unseals the node again at its next retry.
   */
  seal(whileSealed?: () => Promise<void>): Promise<void>;
  /**
   * Seals, runs `swap`, and unseals with the new root key, or with the former one if `swap` fails. An active node keeps the leader
   * lease meanwhile. Refusal 503 if the node is sealed.
   */
  replaceData(keys: NewKeys, swap: () => Promise<void>): Promise<void>;
  /** Seals until key holders unseal, or the process restarts. */
  sealByOperator(): Promise<void>;
  /**
   * Closes the barrier without reporting the node as sealed, and returns the root key for the next `Vault` instance over the same
   * storage. Undefined if the node was already sealed. Wipe after use.
   */
  retire(): Promise<Bytes | undefined>;
  /** Opens the barrier with a root key that is already known, unless it is open. */
  reopen(rootKey: Bytes): Promise<void>;
  /** Runs `work` while the node cannot be sealed. Returns false, without running it, if the node is sealed. */
  whileOpen(work: () => Promise<void>): Promise<boolean>;
  /** Whether these are a threshold of the current unseal keys or recovery keys. It needs no key service. */
  isQuorum(shares: readonly Bytes[]): Promise<boolean>;
  /** Generates new shares for the root key of this unsealed node. Refusal 400 for invalid options. */
  newShares(options: ShareOptions): Promise<NewShares>;
  /** What another cluster of the replication set needs to install the current shares. It contains no secret key. */
  presentShares(): Promise<SealedShares>;
  /**
   * Makes `shares` those of this cluster and rotates the root key, in one commit with what `extra` writes. If the root key cannot be
   * replaced now, it stays, and the result is a warning.
   */
  installShares(shares: SealedShares, extra: (tx: Tx) => void | Promise<void>): Promise<readonly string[]>;
  /** Replaces the root key and the data keys. The shares stay valid. Throws NotRotated when that is impossible now. */
  rotateRootKey(options?: RotationOptions): Promise<void>;
  /**
   * Switches a secondary to its primary's new root key. `commit` stores the `own/` `rows` in one commit with ROOT_KEY_ENTRIES,
   * and moves the barrier to the key. Refusal 503 says why this cluster's seal cannot take the key now.
   */
  followRootKey<T>(
    rootKey: Bytes,
    signal: Signal,
    commit: (rows: readonly Entry[]) => Promise<T>,
  ): Promise<T>;

  /** Starts the automatic unseal and the regular checks of the seals. */
  start(): void;
  /** Stops the automatic unseal and the checks permanently, and aborts the calls to key services. */
  stop(): void;
  /** Makes the next round of the automatic unseal, checks and rewrap begin at once. */
  wake(): void;
  /** Runs such a round, with every seal checked, and waits for it. Never rejects. */
  checkNow(): Promise<void>;
  /** The health of the seals, from memory. It is available while the node is sealed. */
  health(): SealHealth;
  /** Like `health`, but waits briefly for a seal that has not been checked yet. */
  checkedHealth(): Promise<SealHealth>;
  /** Wraps the root key again with every enabled seal. Only on the active node. Refusal 503 names the seals that failed. */
  rewrap(): Promise<void>;
  /**
   * The own/ rows with which this cluster's seals open `rootKey`, for data that is to replace the current data. None under
   * a Shamir seal. Refusal 503 when no seal works, or two fail.
   */
  entriesFor(rootKey: Bytes, signal: Signal): Promise<readonly Entry[]>;
  /** The root key of another ledger, from any configured seal. Refusal 503 says why none has it. Wipe after use. */
  unwrapFrom(ledger: Ledger, signal: Signal): Promise<Bytes>;
}

/**
 * Handles status and unseal requests in place of the seal, on a node that has no data of its own, because its data is in a
 * cluster that it cannot read.
 */
export type SealStandIn = {
  status(): SealStatus;
  /** Why the node is sealed. */
  reason(): string | undefined;
  unseal(share: Bytes, options: UnsealOptions): Promise<void>;
  reset(): void;
};

/** How the seal drives the node. The optional hooks are absent where a seal runs without a node. */
export type SealHooks = {
  /** Writes the initial mounts and policies in the commit of the init. May be retried. */
  prepare(tx: Tx): Promise<void>;
  /** Creates the first root token in the same commit and returns it. May be retried. */
  createRootToken(tx: Tx, prepared?: string): Promise<string>;
  /** Wraps the whole init, outside the seal's mutex. */
  initializing?(work: () => Promise<InitResult>): Promise<InitResult>;
  /** The barrier is open: loads state and starts work. If it fails, the node is sealed again. */
  unsealed(): Promise<void>;
  /** The barrier is about to close: stops all work and waits for the requests in flight. */
  sealing(next: 'sealed' | 'retired'): Promise<void>;
  /** Runs at the end of every `seal`, outside the seal's mutex. */
  sealed?(): Promise<void>;
  /** Whether `sealing` has work to stop although the barrier may be closed. */
  isRunning?(): boolean;
  /** Whether a closed barrier will be opened again without shares, so that the node does not count as sealed. */
  isReopening?(): boolean;
  /** Absent where an unsealed node may write everything. */
  writeAccess?(): WriteAccess;
  /** Called when a quorum has submitted the shares that have this nonce. */
  proved?(nonce: string): void;
};
