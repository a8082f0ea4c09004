/**
 * The three kinds of failure.
 *   AssertionError  our bug: the request ends with 500 and the log tells why.
 *   Refusal         the client's or operator's mistake, or a state that forbids the call: becomes
 *                   `{"errors": [...]}` with `status`. Its texts are public: never put a secret in them.
 *   Fault           the environment failed (disk, network): 500 to the client, details only to the log.
 */

export class Refusal extends Error {
  override readonly name = 'Refusal';
  readonly status: number;
  readonly errors: readonly string[];
  /** Further fields of the response body beside `errors`, such as the `data` of a KV v2 404 that has metadata. */
  readonly body: Readonly<Record<string, unknown>> | undefined;
  constructor(status: number, errors: string | readonly string[], body?: Readonly<Record<string, unknown>>) {
    const list = typeof errors === 'string' ? [errors] : errors;
    super(list.join('; ') || `status ${status}`);
    this.status = status;
    this.errors = list;
    this.body = body;
  }
}

/** A Refusal with response headers, such as a `WWW-Authenticate` challenge. */
export class RefusalWithHeaders extends Refusal {
  readonly headers: Readonly<Record<string, string>>;
  constructor(status: number, error: string, headers: RefusalWithHeaders['headers'], body?: Refusal['body']) {
    super(status, error, body);
    this.headers = headers;
  }
}

/**
 * This node or cluster serves no client now, and another one may. The response closes the connection, so that a retry can get
 * there through a load balancer or DNS.
 */
export class NotServing extends Refusal {}

/** This node is not, or is no longer, the active node. The request had no effect here. */
export class NotActive extends Refusal {
  constructor() {
    super(503, 'this node is not the active one of its cluster');
  }
}

export function notActive(): never {
  throw new NotActive();
}

/**
 * Thrown on a request worker when only the main thread can do the work. Nothing was stored. It is not a Refusal, so no handler
 * turns it into a response.
 */
export class NeedsWriter extends Error {
  override readonly name = 'NeedsWriter';
}

export function needsWriter(): never {
  throw new NeedsWriter();
}

export class Fault extends Error {
  override readonly name = 'Fault';
  constructor(message: string, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause });
  }
  /** Omits the class name, which tells an operator nothing. */
  override toString(): string {
    return this.message;
  }
}

/** Formats messages as Vault's multi-error list. Clients match it, so every byte matters. */
export function errorList(texts: readonly string[]): string {
  const count = texts.length === 1 ? '1 error' : `${texts.length} errors`;
  return `${count} occurred:\n${texts.map((text) => `\t* ${text}\n`).join('')}\n`;
}

/** Extracts the message from an `errorList` with a single error. */
export function withoutErrorList(message: string): string {
  return message.replace(/^1 error occurred:\s*\* /, '').trim();
}

const SEALED = 'Vault is sealed';

export function sealedRefusal(): Refusal {
  return new NotServing(503, SEALED);
}

/**
 * Whether `error` is the "sealed" refusal. Background work also gets it briefly while an initial sync or a restore replaces the
 * data.
 */
export function isSealedRefusal(error: unknown): boolean {
  return error instanceof Refusal && error.message === SEALED;
}

/** A 400 refusal. */
export function badRequest(message: string): Refusal {
  return new Refusal(400, message);
}

/** Vault's 403 for a request without a token, and for a denial by the handler itself. */
export function permissionDenied(): Refusal {
  return new Refusal(403, 'permission denied');
}

/** The 403 for a valid token whose policies do not allow the request, in Vault's multi-error format. */
export function deniedByPolicy(cause?: string): Refusal {
  return new Refusal(403, errorList([cause ? `permission denied: ${cause}` : 'permission denied']));
}

/**
 * The 403 for a token that is unknown, revoked, expired, used up or bound to other addresses. Agents log in again when they read
 * "invalid token".
 */
export function invalidToken(): Refusal {
  return new Refusal(403, errorList(['permission denied', 'invalid token']));
}

/** Vault's empty 404: `{"errors": []}`. */
export function notFound(): Refusal {
  return new Refusal(404, []);
}
