/** The context that a handler receives, and the binding of handlers to endpoint declarations. */

import type { Endpoint, Fields, OperationName } from '@holdfast/api';
import type { Env } from '../../base/env.ts';
import type { BarrierCipher } from '../../storage/barrier/cipher.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import type { Feature } from '../../storage/ledger/features.ts';
import type { Epoch } from '../../storage/ledger/ledger.ts';
import type { IdentityChanged } from '../identity/change.ts';
import type { Membership } from '../identity/foreign-groups.ts';
import type { MountEntry } from '../mounts/mount.ts';
import type { Acl } from '../policy/acl.ts';
import type { TokenEntry } from '../tokens/token.ts';
import type { Backend } from './backend.ts';
import type { EndedItem } from './ended.ts';
import type { ExternalSteps } from './external-call.ts';
import type { MountInstance, Mounts } from './instance.ts';
import { NO_CONTENT, type Request, type Response } from './request.ts';
import type { Serving } from './serving.ts';
import type { Subject } from './subject.ts';

/** The start of an epoch. For engines, a restore also starts one. */
export type EpochStart = Pick<Epoch, 'id' | 'time'> & {
  /** It began with a switchover or a planned cut-over. */
  readonly isPlanned?: true;
};

/** An authenticated caller. Only the kernel creates one, so it proves that the request was authenticated. */
export type Caller = {
  /** With its stored times. To show them, use a lookup or `tokenAfterFailover`. */
  readonly token: TokenEntry;
  /** The token text as it was presented. Secret. */
  readonly tokenText: string;
  readonly acl: Acl;
  /** Token policies and identity policies together. */
  readonly policies: readonly string[];
  /** Its groups in other namespaces that apply to the request. Absent if it has none. */
  readonly memberships?: readonly Membership[];
};

export type Context<E extends Endpoint = Endpoint> = {
  readonly request: Request;
  readonly fields: Fields<E>;
  /** The names of the fields that the request set explicitly, without defaults. */
  readonly given: ReadonlySet<string>;
  /** The whole store, in the request's namespace. Engines use `view` only. */
  readonly tx: Tx;
  /** The mount's own storage, which is local or shared according to its `local` flag. */
  readonly view: Tx;
  /** The mount that serves the request, also for `sys/`. */
  readonly mount: MountEntry;
  /** The storage, memory and jobs of `mount`. */
  readonly instance: MountInstance;
  /** The instances of the other mounts. */
  readonly mounts: Mounts;
  /** undefined on unauthenticated endpoints. */
  readonly caller: Caller | undefined;
  /** For a mount of an external plugin: the plugin found no existing entry, so the write was authorized as `create`. */
  readonly creates?: boolean | undefined;
  /** Set on a performance secondary when the handler runs again, after the primary has made the identity change that it needed. */
  readonly identityChanged?: IdentityChanged | undefined;
  readonly env: Env;
  readonly cipher: BarrierCipher;
  /** System defaults in ms (config `default_lease_ttl`, `max_lease_ttl`); a mount's tune may narrow them. */
  readonly defaultLeaseTtlMs: number;
  readonly maxLeaseTtlMs: number;
  /** Where clients reach this cluster (config `api_addr`), or '' if it is not configured. */
  readonly apiAddress: string;
  /** Config `vault_api_level`, for `laterFields`. */
  readonly apiLevel?: string;
  /** Config `allow_server_credentials_in_namespaces`. */
  readonly sharesCredentials?: boolean | undefined;
  /** The write stores an item of Vault or OpenBao during a conversion. */
  readonly isConversion?: boolean | undefined;
  /**
   * Whether the token belongs to the root namespace, and the policies there allow the request by themselves. Policies from a
   * tenant's group do not count.
   */
  readonly isGrantedByRoot: () => Promise<boolean>;
  /** Names this node among all that may ever serve this data, those of other clusters included: `<cluster ID>/<node ID>`. */
  readonly node: string;
  /** The start of each epoch, oldest first. The last writes of each former epoch may be lost, while their external effects remain. */
  readonly epochs: () => readonly EpochStart[];
  /** Every type of engine and auth method. */
  readonly backends: readonly Backend[];
  /**
   * Turns on a feature (`ledger/features.ts`) in the transaction that stores its data. Refusal 400 while a node or secondary
   * does not support it.
   */
  readonly useFeature: (feature: Feature) => Promise<void>;
  /**
   * Records that `item` was revoked or deleted, so that put-back does not revive it. The kernel does this for the path of a
   * DELETE. `tx` replaces the request's transaction.
   */
  readonly markEnded: (item: EndedItem, tx?: Tx) => Promise<void>;
};

/**
 * Handles one operation. `withExternalCall` builds a handler that calls an external service before its transaction; `externalSteps` then
 * holds those steps.
 */
export type Handler<E extends Endpoint> = ((context: Context<E>, result?: unknown) => Promise<Response>) & {
  readonly externalSteps?: ExternalSteps;
};

/** The context for finding the role of a login before it is authenticated. */
export type RoleCall<E extends Endpoint = Endpoint> = Pick<
  Context<E>,
  'request' | 'fields' | 'instance' | 'env'
> & {
  readonly tx: ReadTx;
  readonly view: ReadTx;
};

/** An endpoint with its handlers. */
export type Route = {
  readonly endpoint: Endpoint;
  readonly handlers: { readonly [operation in OperationName]?: Handler<Endpoint> };
  /**
   * Vault's existence check: whether the entry exists, which decides if a write needs `create` or `update`. If absent, writes
   * need `update`.
   */
  readonly exists?: (context: Context) => Promise<boolean>;
  /**
   * Finds what the operation acts on, which decides whether a performance secondary serves it or forwards it. If absent, it
   * concerns shared data and names no mount.
   */
  readonly subject?: (context: Context) => Promise<Subject>;
  /** Finds the role that a login would use, for quotas. Undefined if only an external system knows. */
  readonly roleOf?: (call: RoleCall) => Promise<string | undefined>;
  /** Which threads may run the handlers, and whether they may read a snapshot, as their backend declares it. */
  readonly serving?: Serving | undefined;
  /** Set on one route of `sys/`: handles a recovery at any path, in place of the endpoint there. */
  readonly recoverPath?: Handler<Endpoint>;
};

/** Binds handlers to a declaration. There must be one for each declared operation; a test checks it. */
export function route<E extends Endpoint>(
  endpoint: E,
  handlers: { readonly [operation in keyof E['operations'] & OperationName]: Handler<E> },
  exists?: (context: Context<E>) => Promise<boolean>,
): Route {
  // The kernel validates fields against this very declaration before it calls, so the narrower type holds.
  return {
    endpoint,
    handlers: handlers as unknown as Route['handlers'],
    ...(exists && { exists: exists as unknown as NonNullable<Route['exists']> }),
  };
}

/** Builds the handler that deletes one entry of the mount, whether or not it exists. */
export function deleting<E extends Endpoint>(keyOf: (call: Context<E>) => string): Handler<E> {
  return async (call) => {
    call.view.delete(keyOf(call));
    return NO_CONTENT;
  };
}

/** Returns `base` with a `subject` hook. */
export function withSubject(base: Route, subject: (context: never) => Promise<Subject>): Route {
  // As in `route`.
  return { ...base, subject: subject as unknown as NonNullable<Route['subject']> };
}

/** Returns the login route `base` with a `roleOf` hook, which may refuse as the login would. */
export function withRole(base: Route, roleOf: (call: never) => Promise<string | undefined>): Route {
  // As in `route`.
  return { ...base, roleOf: roleOf as unknown as NonNullable<Route['roleOf']> };
}

/** Like `route`, for an endpoint with several paths. `handlersAt` gets each path as it is declared. */
export function routes<E extends Endpoint>(
  endpoints: readonly E[],
  handlersAt: (path: string) => Parameters<typeof route<E>>[1],
): readonly Route[] {
  return endpoints.map((endpoint) => route(endpoint, handlersAt(endpoint.path)));
}
