/** The definition of a type of secrets engine or auth method. It holds no state: that is in the mount's instance. */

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

/** TTLs from a renewal on. 0: the user or role sets none. Absent: as when the token was created. */
export type RenewedTimes = {
  readonly ttlMs?: number;
  readonly maxTtlMs?: number;
  readonly periodMs?: number;
  readonly explicitMaxTtlMs?: number;
  /** What the provider says now, and never a copy from the token's login. Absent: the entity stays in its groups. */
  readonly groupAliases?: readonly string[];
  /** Replaces what the token keeps for its auth method. */
  readonly internal?: Json;
};

/** A renewal as an engine has decided it. TTLs of 0 leave them to the mount. */
export type Extension = NonNullable<Response['lease']> & {
  readonly data: Json | undefined;
  readonly warnings: readonly string[];
};

/** The API path of the data at a storage key. */
export type StoredPlace = {
  /** Of the request, with the mount: `secret/data/app`. */
  readonly path: string;
  /** Of a version 2 secret; null for everything else. */
  readonly version: number | null;
};

/** Background work that runs for each mount of a type while this node is active. */
export type BackendJob = {
  /** Names it in the log. */
  readonly what: string;
  /** The longest pause between two rounds over the mounts, ms. */
  readonly intervalMs: number;
  /**
   * Absent: it runs only for mounts whose data this cluster may write, so not for the shared mounts of a performance secondary.
   * `everywhere`: for those too, and the step heeds `isWritable`. `in-set`: the same, but only in the split layout.
   */
  readonly runs?: 'everywhere' | 'in-set';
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
  /** The aliases of the external groups that the token's entity is in by this mount. Call it in the transaction. */
  readonly presentGroups: () => Promise<readonly string[]>;
  /** For `renewalCheck`: what the client asks for, or 0. */
  readonly incrementMs?: number;
  /** For `renewedTimes`: what the `renewalCheck` of this renewal has returned. */
  readonly checked?: unknown;
};

export type Backend = Plugin & {
  /** Its handlers need the restores among `epochs`. */
  readonly tracksRestores?: true;
  /** A request that waits has a call of its own to an external system, so few are admitted while that is silent (requests/kernel/bulkheads/stalls.ts). */
  readonly callsPerRequest?: true;
  readonly routes: readonly Route[];
  /** In place of routes. */
  readonly delegate?: Delegate;
  readonly jobs?: readonly BackendJob[];
  /** Every key that it stores. */
  readonly keys: KeyTable;
  /**
   * One bounded step of a move of other entries, which this backend needs before its cluster can have performance secondaries.
   * The first cursor is ''.
   */
  readonly migrate?: (tx: Tx, cursor: string) => Promise<MigrationStep>;
  /** Stores what a job of any cluster has sent with `tellWriter`. A message may arrive twice. Refusal 400 for a malformed one. */
  readonly receive?: (place: Pick<Context, 'view' | 'env'>, message: Json) => Promise<void>;
  /**
   * Auth methods: the TTLs for renewing a token that they issued. `view` is the storage of the issuing mount. Refusal 400
   * when it may not be renewed. Absent: as when the token was created.
   */
  readonly renewedTimes?: (view: Tx, token: TokenEntry, call: RenewalCall) => Promise<RenewedTimes>;
  /**
   * Auth methods: a check with an external server that runs before `renewedTimes`; undefined when the token needs none.
   * It runs outside of every transaction, and throws Refusal 400 when the token may not be renewed.
   */
  readonly renewalCheck?: (
    view: Tx,
    token: TokenEntry,
    call: RenewalCall,
  ) => Promise<((world: ExternalContext) => Promise<unknown>) | undefined>;
  /** Auth methods with roles: the one that a token of theirs was issued for. Their logins need `withRole`. */
  readonly roleOfToken?: (token: Pick<TokenEntry, 'metadata' | 'internal'>) => string | undefined;
  /** Engines with dynamic secrets: without it no secret gets a lease. */
  readonly secrets?: {
    /**
     * Revokes the secret of a lease in the external system. Runs again after a failure or a crash, and also for a secret that
     * was never finished: what is gone already, or never was, counts as revoked. Throws when it could not.
     */
    readonly revoke: (
      internal: Json,
      world: ExternalContext,
      lease: { readonly id: string; readonly issueTime: number },
    ) => Promise<void>;
    /** A move of the mount drops the leases, and leaves their secrets valid. The engine can still revoke those at its new path. */
    readonly outlivesMove?: true;
    /**
     * In place of `revoke` when the mount has moved from the root into a namespace, whose rights may not suffice. Work with
     * `asServer` uses no address or statement that the tenant could have chosen.
     */
    readonly revokeMoved?: (internal: Json, reach: RunExternal) => Promise<void>;
    /** Tells the external system that a secret will live until `expireTime`, ms since 1970. Throws when it may not. */
    readonly renew?: (internal: Json, expireTime: number, world: ExternalContext) => Promise<void>;
    /** In place of `times` and `renew`, where one call decides on a renewal and carries it out. */
    readonly extend?: (
      lease: { readonly internal: Json; readonly issueTime: number },
      incrementMs: number,
      world: ExternalContext,
    ) => Promise<Extension>;
    /** For secrets that no search finds after a failover. `revived` lists them, and revokes them by their stranded leases. */
    readonly stranded?: {
      readonly isUntraceable: (internal: Json) => boolean;
      /** Refusal 400 where `revoke` would succeed without ending the secret. */
      readonly mustBeRevocable?: (internal: Json, view: Tx) => Promise<void>;
    };
    /** The serial number of the dynamic user of a lease, which the search after a failover may have given another one. */
    readonly serialOf?: (
      internal: Json,
    ) => { readonly connection: string; readonly epoch: string; readonly serial: number } | undefined;
    /** The times of a renewal, as the role has them now. Absent: as long as the last time. */
    readonly times?: (
      internal: Json,
      view: Tx,
    ) => Promise<{ readonly ttlMs: number; readonly maxTtlMs: number }>;
    /**
     * Asked when a lease runs out: the end that a former primary promised in a record that was lost, ms since 1970. The lease
     * then lasts that long.
     */
    readonly promisedUntil?: (
      internal: Json,
      expireTime: number,
      world: ExternalContext,
    ) => Promise<number | undefined>;
  };
  /** Engines of static secrets: the API path of a key below the mount's storage, undefined for others. */
  readonly placeOf?: (mount: MountEntry, key: string) => StoredPlace | undefined;
  /** Engines that send event notifications. */
  readonly events?: EventSource;
  /** Credentials that a lost write ended, beside the restrictions of its put-back rules. */
  readonly revived?: FindRevived;
  /** From a snapshot. Absent: nothing of it is recovered. */
  readonly recovery?: Recovery;
  /** The external plugin of each entry in a mount that can name one. */
  readonly pluginsIn?: (view: ReadTx) => AsyncIterable<PluginId | undefined>;
};
