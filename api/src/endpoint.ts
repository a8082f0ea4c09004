/**
 * How an endpoint is declared: once, as data. Router, OpenAPI, path-help, UI forms and the authorisation
 * matrix test all derive from these declarations (one file per path family under `endpoints/`).
 */

/** Vault's logical operations. POST and PUT are `update` (the policy must grant `create` if the item does not exist). */
export type OperationName = 'read' | 'update' | 'delete' | 'list' | 'patch';

/**
 * Who may call.
 *   unauthenticated  no token is required
 *   token            a token whose policies grant the operation on the path
 *   sudo             the same, and `sudo`
 *   dr-operation     a DR operation token or a batch DR operation token
 *   login            unauthenticated, and answers with a token
 */
export type Access = 'unauthenticated' | 'login' | 'token' | 'sudo' | 'dr-operation';

/** The state of the node when a request arrives. Exactly one applies. */
export type NodeState = 'uninitialized' | 'sealed' | 'standby' | 'active' | 'dr-secondary' | 'fenced';

/**
 * Where an operation runs when a performance secondary gets it.
 *   forward  on the primary; the secondary does not run the handler, so stale data cannot decide the result
 *   serve    on the secondary; forwarded if it turns out to write shared data, unless it has had an effect by then
 *   local    on the secondary, and never forwarded: it is about that cluster or its local data
 *   refuse   nowhere: the client must send it to the primary
 */
export type Placement = 'forward' | 'serve' | 'local' | 'refuse';

export type FieldType =
  | 'string'
  | 'int'
  | 'bool'
  /** Go duration or seconds; handlers get milliseconds. */
  | 'duration'
  /** List of strings; a text is split at commas. */
  | 'list'
  /** Object with string values; also `["k=v"]`. */
  | 'kvpairs'
  /** Any JSON object. */
  | 'map'
  | 'any';

export type Comparison =
  /** Case-insensitive. */
  | 'caseless'
  /** A policy name: case and surrounding spaces are ignored. */
  | 'policy'
  /** A string of policy names that the handler splits at commas. */
  | 'policies'
  /** A case-sensitive name, or a case-insensitive UUID or "default". */
  | 'reference'
  /** A mount path: a leading slash is ignored. */
  | 'mount'
  /** A string that the handler splits at commas. */
  | 'commas';

export type Field = {
  readonly type: FieldType;
  readonly description: string;
  /** A missing or empty value is rejected. */
  readonly required?: true;
  /** Where it comes from; body when absent (a query parameter is also taken for reads and lists). */
  readonly in?: 'path' | 'query';
  readonly default?: string | number | boolean;
  /** The valid values, for forms; the handler checks them. An empty value leaves the choice to the server. */
  readonly choices?: readonly string[];
  /** A generated value that users paste: line breaks, spaces and quotes around it are ignored. */
  readonly pasted?: true;
  /** A name that never begins or ends with a space. Surrounding spaces in a request body are ignored. */
  readonly name?: true;
  /**
   * A path parameter limited to letters, digits and "_", and inside also "." and "-". Any other text gets 404, as from Vault's
   * router.
   */
  readonly identifier?: true;
  /** UUIDs that this server generated. They are case-insensitive, and the handler gets them in lower case. */
  readonly uuid?: true;
  /** Which spellings of a value are the same to the handler, and therefore to policies. */
  readonly compared?: Comparison;
  /** The field that this one stands in for, as an old name or in the path. A policy's constraints on one hold for both. */
  readonly sameAs?: string;
  /** In the path: the `sameAs` field of the body overrides it, so policies see that value in its place. */
  readonly overridden?: true;
  /** A list of objects that each give these fields in place of the request. A policy's constraints hold for them too. */
  readonly batch?: readonly string[];
  /** Marks a list in which each item requests more access, so an empty list passes every `allowed_parameters`. */
  readonly onlyAdds?: true;
  /** The object field in which a request may give this one too. A policy's constraints hold there as well. */
  readonly alsoIn?: string;
  /** Marks a field for public keys or certificates: a value that contains a private key is rejected before it can be stored. */
  readonly public?: true;
  /** Marks a list whose entries contain commas and line breaks, such as SQL statements: a string is one entry, and is not split. */
  readonly whole?: true;
  /**
   * For `sys/` endpoints: a path in or above the mounts that the request changes. The request gets the durability of those
   * mounts.
   */
  readonly locatesMount?: true;
  /** Never shown by UI or logs, hidden at prompts. */
  readonly sensitive?: true;
  readonly deprecated?: true;
};

export type OperationDeclaration = {
  readonly summary: string;
  readonly access: Access;
  /** Node states in which it answers; `['active']` when absent. */
  readonly states?: readonly NodeState[];
  /** Also answered during a pending restore, when the nodes only report that they are sealed, and can check a token. */
  readonly duringRestore?: true;
  /**
   * On a DR secondary, which has no token store, a DR operation token authorises the operation instead of what
   * `access` asks for. Its handler then runs outside of any transaction. `unauthenticated` is for what the DR status shows anyway.
   */
  readonly onDrSecondary?: 'dr-operation' | 'unauthenticated';
  /**
   * On a fenced cluster, where nobody can log in, a DR operation token authorises the operation as well as a token of
   * this cluster whose policies grant it. For operations outside of a transaction.
   */
  readonly onFenced?: 'dr-operation' | 'unauthenticated';
  /**
   * When absent: `serve` for reads, lists and logins, and `forward` for the other operations of engines and auth methods.
   * Operations of `sys/` and of tokens are never forwarded unless they say so. Everything on a local mount, and outside of a
   * transaction, is `local`.
   */
  readonly onPerformanceSecondary?: Placement;
  /**
   * A performance standby runs it, and forwards it only if it turns out to write. Its handler must call no external system, and
   * depend on no memory of the active node. When absent, that is tried for the reads and lists outside `sys/` that need only one
   * transaction.
   */
  readonly onStandbyNode?: 'serve';
  /**
   * For an `unauthenticated` operation whose response depends on the caller: an expired or revoked token is refused, as on any
   * other path.
   */
  readonly refusesEndedToken?: true;
  /** With `access: 'dr-operation'`: a token other than the DR operation token needs `sudo` too. */
  readonly sudo?: true;
  /** Its body or its response is no single document, and lasts as long as the client takes. */
  readonly stream?: 'upload' | 'download' | 'log' | 'events';
  /** Status of the usual response, for OpenAPI; 200 when absent. */
  readonly status?: 200 | 204;
  /** Request and response never reach audit devices (health, seal-status and the like). */
  readonly unaudited?: true;
  /** Fields of the body that reach no audit device, not even one with `log_raw`. */
  readonly unauditedFields?: readonly string[];
  /**
   * Changes or reads the state of the node itself (role, seal): its handler runs after authorisation was
   * committed, outside of any transaction, and is not held back while a role change is under way.
   */
  readonly outsideTransaction?: true;
};

/** Returns the access that an operation requires on a node in `state`. */
export function accessIn(declaration: OperationDeclaration, state: NodeState): Access {
  if (state === 'dr-secondary') return declaration.onDrSecondary ?? declaration.access;
  if (state === 'fenced') return declaration.onFenced ?? declaration.access;
  return declaration.access;
}

/**
 * The backend that serves a path: `sys` at `sys/`, `token` at `auth/token/`, and the others wherever they are mounted. It equals
 * the mount type, except that the two versions of kv are `kv-v1` and `kv-v2`, and that an auth method with the type of a secrets
 * engine is `<type>-auth`.
 */
export type BackendName = string;

export type Endpoint = {
  readonly backend: BackendName;
  /**
   * Path below the mount. `{name}` is one segment, `{name...}` the rest with its slashes (may be empty).
   * Literal segments win over `{name}`, which wins over `{name...}`.
   */
  readonly path: string;
  /** One line for path-help and OpenAPI. */
  readonly synopsis: string;
  readonly description: string;
  readonly fields: Readonly<Record<string, Field>>;
  readonly operations: { readonly [operation in OperationName]?: OperationDeclaration };
  /**
   * For `sys/` endpoints: it is served in every namespace, and reaches nothing outside that one. When absent, it is served in the
   * root namespace only.
   */
  readonly inNamespaces?: true;
  /** The body is the client's own document (KV v1, cubbyhole): no unknown-parameter warning. */
  readonly freeForm?: true;
  /** For `sys/` endpoints: the mount that the request changes, if that is always the same one. */
  readonly changesMount?: string;
  /**
   * Success means that a credential is revoked, even if nothing had to be written. Revoking a token also revokes what other
   * mounts have issued to it.
   */
  readonly revokes?: 'token' | 'certificate';
  /** The operation extends a token or a lease. The client would learn of its loss only at the old expiry: see `lossless_renewals`. */
  readonly renews?: true;
  /**
   * It creates a token, or is a step of a login. A client can repeat that, so semi-synchronous replication does not delay it. An
   * operation with `access: 'login'` needs no such mark.
   */
  readonly logsIn?: true;
};

/** Declares an endpoint; keeps the literal types, from which a handler's fields are inferred. */
export function declare<const E extends Endpoint>(endpoint: E): E {
  return endpoint;
}

type InBackend = Omit<Endpoint, 'backend' | 'fields'> & Partial<Pick<Endpoint, 'fields'>>;

/** Returns `declare` for the endpoints of one backend. An endpoint without fields can omit them. */
export function declareIn(backend: BackendName) {
  const implied = { backend, fields: {} } as const;
  return <const E extends InBackend>(endpoint: E): E & typeof implied => ({ ...implied, ...endpoint });
}

export const declareSys = declareIn('sys');

/** The value that a handler gets for a field of this type. */
export type ValueOf<T extends FieldType> = T extends 'string'
  ? string
  : T extends 'int' | 'duration'
    ? number
    : T extends 'bool'
      ? boolean
      : T extends 'list'
        ? readonly string[]
        : T extends 'kvpairs'
          ? Readonly<Record<string, string>>
          : T extends 'map'
            ? Readonly<Record<string, unknown>>
            : unknown;

/** The validated fields a handler gets: always there when required, defaulted or in the path, else maybe undefined. */
export type Fields<E extends Endpoint> = {
  readonly [name in keyof E['fields']]: E['fields'][name] extends { readonly required: true }
    ? ValueOf<E['fields'][name]['type']>
    : E['fields'][name] extends { readonly default: string | number | boolean }
      ? ValueOf<E['fields'][name]['type']>
      : E['fields'][name] extends { readonly in: 'path' }
        ? ValueOf<E['fields'][name]['type']>
        : ValueOf<E['fields'][name]['type']> | undefined;
};
