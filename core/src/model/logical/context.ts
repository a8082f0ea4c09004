/** What a handler gets, and how a handler is tied to its declaration. */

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
import type { Ended } from './ended.ts';
import type { ExternalSteps } from './external-call.ts';
import type { MountInstance, Mounts } from './instance.ts';
import type { Request, Response } from './request.ts';
import type { Serving } from './serving.ts';
import type { Subject } from './subject.ts';

/** For engines a restore counts as one too. */
export type EpochStart = Pick<Epoch, 'id' | 'time'> & {
  /** It began with a switchover or a planned cut-over. */
  readonly isPlanned?: true;
};

/** Proof that the pipeline authenticated the caller; only the kernel makes one. */
export type Caller = {
  readonly token: TokenEntry;
  /** The token text as it was presented. Secret. */
  readonly tokenText: string;
  readonly acl: Acl;
  /** Token policies and identity policies together. */
  readonly policies: readonly string[];
  /** Its groups in other namespaces that count for the request. Absent when it has none. */
  readonly memberships?: readonly Membership[];
};

export type Context<E extends Endpoint = Endpoint> = {
  readonly request: Request;
  readonly fields: Fields<E>;
  /** Names of fields that the request really gave (defaults are not in it). */
  readonly given: ReadonlySet<string>;
  /** The whole store, in the request's namespace. Engines use `view` only. */
  readonly tx: Tx;
  /** The mount's own storage (class by its `local` flag). */
  readonly view: Tx;
  /** `mount.path` is where the request came in. For `sys` too. */
  readonly mount: MountEntry;
  /** The storage, memory and jobs of `mount`. */
  readonly instance: MountInstance;
  /** The instances of the other mounts. */
  readonly mounts: Mounts;
  /** undefined on unauthenticated endpoints. */
  readonly caller: Caller | undefined;
  /** For a delegate: its probe found no entry, so the write was authorized as `create`. */
  readonly creates?: boolean | undefined;
  /** On a performance secondary, when the handler runs again after an IdentityWrite. */
  readonly identityChanged?: IdentityChanged | undefined;
  readonly env: Env;
  readonly cipher: BarrierCipher;
  /** System defaults in ms (config `default_lease_ttl`, `max_lease_ttl`); a mount's tune may narrow them. */
  readonly defaultLeaseTtlMs: number;
  readonly maxLeaseTtlMs: number;
  /** Where clients reach this cluster (config `api_addr`), '' when nobody said it. */
  readonly apiAddress: string;
  /** Config `vault_api_level`, for `laterFields`. */
  readonly apiLevel?: string;
  /** Config `allow_server_credentials_in_namespaces`. */
  readonly sharesCredentials?: boolean | undefined;
  /** The write stores an item of Vault or OpenBao during a conversion. */
  readonly isConversion?: boolean | undefined;
  /** Whether the token is of the root namespace, whose policies alone allow the request. Those that a tenant's group gives do not count. */
  readonly isGrantedByRoot: () => Promise<boolean>;
  /** Names this node among all that may ever serve this data, those of other clusters included: `<cluster ID>/<node ID>`. */
  readonly node: string;
  /** Oldest first. The last records of each but the current one may be lost, while their effects outside remain. */
  readonly epochs: () => readonly EpochStart[];
  /** Every type of engine and auth method. */
  readonly backends: readonly Backend[];
  /** Passes the version gate in this transaction. Refusal 400 while a node or secondary lacks the feature. */
  readonly useFeature: (feature: Feature) => Promise<void>;
  /** Keeps put-back from reviving `item`. The kernel does it for the path of a DELETE. `tx` replaces the request's transaction. */
  readonly markEnded: (item: Ended, tx?: Tx) => Promise<void>;
};

/** `reaching` makes one that asks outside of this cluster before its transaction. */
export type Handler<E extends Endpoint> = ((context: Context<E>, finding?: unknown) => Promise<Response>) & {
  readonly ahead?: ExternalSteps;
};

/** What is known of a login before it is authenticated. */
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
   * Says whether the entry is there, so that a write asks for `create` or `update` (Vault's existence check).
   * Absent: writes ask for `update`.
   */
  readonly exists?: (context: Context) => Promise<boolean>;
  /** Asked for operations that a performance secondary forwards. Absent: they are about shared data and name no mount. */
  readonly subject?: (context: Context) => Promise<Subject>;
  /** The role that a login would get, for quotas. Undefined when only an external system can tell. */
  readonly roleOf?: (call: RoleCall) => Promise<string | undefined>;
  /** As its backend declares it. */
  readonly serving?: Serving | undefined;
  /** On one route of `sys/`: answers a recovery at any path, in place of the endpoint there. */
  readonly recoverPath?: Handler<Endpoint>;
};

/** Ties handlers to a declaration. There must be one for each declared operation; a test checks it. */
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

/** `base`, whose requests are about what `subject` finds in their context. */
export function withSubject(base: Route, subject: (context: never) => Promise<Subject>): Route {
  // As in `route`.
  return { ...base, subject: subject as unknown as NonNullable<Route['subject']> };
}

/** `base`, a login whose role `roleOf` finds. That may refuse as the login would. */
export function withRole(base: Route, roleOf: (call: never) => Promise<string | undefined>): Route {
  // As in `route`.
  return { ...base, roleOf: roleOf as unknown as NonNullable<Route['roleOf']> };
}

/** `route` for an endpoint with several paths. `handlersAt` gets each path as it is declared. */
export function routes<E extends Endpoint>(
  endpoints: readonly E[],
  handlersAt: (path: string) => Parameters<typeof route<E>>[1],
): readonly Route[] {
  return endpoints.map((endpoint) => route(endpoint, handlersAt(endpoint.path)));
}
