/**
 * The definition of a type of secrets engine or auth method. It holds no state: that is in the mount's instance, its run-time
 * object. A `view` is a transaction that is narrowed to the mount's storage. `internal` is the data that a backend stores with a
 * lease or token.
 */

import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import type { Plugin } from '../mounts/catalog.ts';
import type { PluginId } from '../mounts/external-plugins.ts';
import type { MountEntry } from '../mounts/mount.ts';
import type { TokenEntry } from '../tokens/token.ts';
import type { Context, Route } from './context.ts';
import type { Delegate } from './delegate.ts';
import type { ExternalContext, RunExternal } from './external-call.ts';
import type { JobContext } from './instance.ts';
import type { KeyTable } from './key-table.ts';
import type { FindRevived } from './lost-writes.ts';
import type { EventSource } from './mount-events.ts';
import type { Recovery } from './recovery.ts';
import type { Json, Response } from './request.ts';

/** The TTLs of a token after a renewal. 0 means that the user or role sets none; an absent one stays as at the token's creation. */
export type RenewedTimes = {
  readonly ttlMs?: number;
  readonly maxTtlMs?: number;
  readonly periodMs?: number;
  readonly explicitMaxTtlMs?: number;
  /** The groups that the provider reports now, never a copy from the token's login. If absent, the entity stays in its groups. */
  readonly groupAliases?: readonly string[];
  /** Replaces the data that the token stores for its auth method. */
  readonly internal?: Json;
};

/** The result of a lease renewal that an engine has decided. A TTL of 0 selects the mount's. */
export type LeaseExtension = NonNullable<Response['lease']> & {
  readonly data: Json | undefined;
  readonly warnings: readonly string[];
};

/** The API path of the data at a storage key. */
export type SecretLocation = {
  /** The request path, including the mount: `secret/data/app`. */
  readonly path: string;
  /** The version of a KV v2 secret; null for everything else. */
  readonly version: number | null;
};

/** Background work that runs for each mount of a type while this node is active. */
export type BackendJob = {
  /** The job's name in the log. */
  readonly name: string;
  /** The longest pause between two rounds over the mounts, ms. */
  readonly intervalMs: number;
  /**
   * Which mounts it runs for. By default only those whose data this cluster may write, so not the shared mounts of a performance
   * secondary. `everywhere` includes those, and the step must check `isWritable`. `in-set` does the same, but only on a cluster
   * that stores its local data separately for performance replication (mounts/layout.ts).
   */
  readonly runs?: 'everywhere' | 'in-set';
  /** It changes accounts in an external system, so a copy does not run it for a mount that it shares with its original. */
  readonly changesOutside?: true;
  /** It runs only on a node with `plugin_directory`. */
  readonly needsPlugins?: true;
  /** One bounded step for one mount. It may return a shorter pause, ms. */
  readonly step: (job: JobContext) => Promise<number | undefined> | Promise<void>;
};

/** The number of entries that a step moved, and where the next one begins: undefined after the last. */
export type MigrationStep = { readonly moved: number; readonly cursor: string | undefined };

/** A token renewal. `instance` is that of the mount that issued the token. */
export type RenewalCall = Pick<Context, 'env' | 'request' | 'instance'> & {
  /** The transaction of `view`, for `derive`. */
  readonly tx: ReadTx;
  /** Returns the aliases of the external groups that the token's entity belongs to through this mount. Call it in the transaction. */
  readonly presentGroups: () => Promise<readonly string[]>;
  /** For `renewalCheck`: the increment that the client requests, or 0. */
  readonly incrementMs?: number;
  /** For `renewedTimes`: what the `renewalCheck` of this renewal has returned. */
  readonly checked?: unknown;
};

/** A type of secrets engine or auth method: its routes, storage keys, jobs and hooks. */
export type Backend = Plugin & {
  /** Set if its handlers treat a restore like a failover, so that `Context.epochs` must include restores. */
  readonly tracksRestores?: true;
  /**
   * Each waiting request makes its own call to an external system, so few are admitted while that system is unresponsive
   * (requests/kernel/bulkheads/stalls.ts).
   */
  readonly callsPerRequest?: true;
  readonly routes: readonly Route[];
  /** Hands requests to another process, in place of `routes`. */
  readonly delegate?: Delegate;
  readonly jobs?: readonly BackendJob[];
  /** Declares every storage key that it writes. */
  readonly keys: KeyTable;
  /**
   * Runs one bounded step of a data migration that this backend needs before its cluster can have performance secondaries. The
   * first cursor is ''.
   */
  readonly migrate?: (tx: Tx, cursor: string) => Promise<MigrationStep>;
  /**
   * Stores a message that a job of any cluster has sent with `sendToWriter`. A message may arrive twice. Throws Refusal 400 for a
   * malformed one.
   */
  readonly receive?: (context: Pick<Context, 'view' | 'env'>, message: Json) => Promise<void>;
  /**
   * Auth methods: returns the TTLs for renewing a token that they issued. `view` is the storage of the issuing mount. Throws
   * Refusal 400 if it may not be renewed. If absent, the TTLs stay as at the token's creation.
   */
  readonly renewedTimes?: (view: Tx, token: TokenEntry, call: RenewalCall) => Promise<RenewedTimes>;
  /**
   * Auth methods: the part of `renewedTimes` that needs neither a request nor an external server, and writes nothing. A failover
   * assumes no renewal for which it throws Refusal 400.
   */
  readonly mustAdmitRenewal?: (view: Tx, token: TokenEntry) => Promise<unknown>;
  /**
   * Auth methods: a check with an external server that runs before `renewedTimes`; undefined when the token needs none.
   * It runs outside of every transaction, and throws Refusal 400 when the token may not be renewed.
   */
  readonly renewalCheck?: (
    view: Tx,
    token: TokenEntry,
    call: RenewalCall,
  ) => Promise<((external: ExternalContext) => Promise<unknown>) | undefined>;
  /** Auth methods with roles: returns the role that a token was issued for. Their logins need `withRole`. */
  readonly roleOfToken?: (token: Pick<TokenEntry, 'metadata' | 'internal'>) => string | undefined;
  /** Engines with dynamic secrets: the hooks for their leases. Without them no secret gets a lease. */
  readonly secrets?: {
    /**
     * Revokes the secret of a lease in the external system, and throws on failure. It must be idempotent: it runs again after a
     * failure or a crash, and also for a secret whose creation never finished. A secret that does not exist counts as revoked.
     */
    readonly revoke: (
      internal: Json,
      external: ExternalContext,
      lease: { readonly id: string; readonly issueTime: number },
    ) => Promise<void>;
    /** A move of the mount drops the leases, and leaves their secrets valid. The engine can still revoke those at its new path. */
    readonly outlivesMove?: true;
    /**
     * In place of `revoke` when the mount has moved from the root into a namespace, whose rights may not suffice. Work that runs
     * with the server's own credentials (`asServer`) uses no address or statement that the tenant could have chosen.
     */
    readonly revokeMoved?: (internal: Json, runExternal: RunExternal) => Promise<void>;
    /** Whether the lease only lends an account that exists without it, so that its revocation changes that account. */
    readonly isLoan?: (internal: Json) => boolean;
    /** Extends a secret in the external system until `expireTime`, ms since 1970. Throws if that is not allowed. */
    readonly renew?: (internal: Json, expireTime: number, external: ExternalContext) => Promise<void>;
    /** Replaces `times` and `renew` where one call both decides and performs a renewal. */
    readonly extend?: (
      lease: { readonly internal: Json; readonly issueTime: number },
      incrementMs: number,
      external: ExternalContext,
    ) => Promise<LeaseExtension>;
    /**
     * Returns the serial number of a lease's dynamic user. After a failover, the search for users whose leases were lost may have
     * given that user another lease.
     */
    readonly serialOf?: (
      internal: Json,
    ) => { readonly connection: string; readonly epoch: string; readonly serial: number } | undefined;
    /** Returns the TTLs for a renewal from the current role. If absent, the previous TTL is used. */
    readonly times?: (
      internal: Json,
      view: Tx,
    ) => Promise<{ readonly ttlMs: number; readonly maxTtlMs: number }>;
    /**
     * Called when a lease expires. Returns the expiry that a former primary granted in a lost write, ms since 1970. The lease is
     * then extended to it.
     */
    readonly promisedUntil?: (
      internal: Json,
      expireTime: number,
      external: ExternalContext,
    ) => Promise<number | undefined>;
  };
  /** Engines of static secrets: returns the API path for a key in the mount's storage, or undefined if the key holds no secret. */
  readonly apiPathOf?: (mount: MountEntry, key: string) => SecretLocation | undefined;
  /** Engines that send event notifications. */
  readonly events?: EventSource;
  /** Finds credentials that a lost write revoked, and that work again, beyond those that its put-back rules report. */
  readonly revived?: FindRevived;
  /** How its data is recovered from a snapshot. If absent, none of it is. */
  readonly recovery?: Recovery;
  /** Yields the external plugin of each entry in a mount that can name one. */
  readonly pluginsIn?: (view: ReadTx) => AsyncIterable<PluginId | undefined>;
};
