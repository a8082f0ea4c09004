/**
 * The three kinds of failure.
 *   AssertionError  our bug: the request ends with 500 and the log tells why.
 *   Refusal         the client's or operator's mistake, or a state that forbids the call: becomes
 *                   `{"errors": [...]}` with `status`. Its texts are public: never put a secret in them.
 *   Fault           the world failed (disk, network): 500 to the client, details only to the log.
 */

export class Refusal extends Error {
  override readonly name = 'Refusal';
  readonly status: number;
  readonly errors: readonly string[];
  /** Body members beside `errors` (for example `data` of a 404 that carries metadata, as KV v2 does). */
  readonly body: Readonly<Record<string, unknown>> | undefined;
  constructor(status: number, errors: string | readonly string[], body?: Readonly<Record<string, unknown>>) {
    const list = typeof errors === 'string' ? [errors] : errors;
    super(list.join('; ') || `status ${status}`);
    this.status = status;
    this.errors = list;
    this.body = body;
  }
}

/** For a challenge, such as `WWW-Authenticate`. */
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

/** On a request worker: only the main thread can do this, and nothing was stored. No Refusal, so no handler takes it for an answer. */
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
  /** Logs say what happened in the world; the kind of the error tells an operator nothing. */
  override toString(): string {
    return this.message;
  }
}

/** Texts in the frame of Vault's list of errors. Clients match it, so every byte counts. */
export function errorList(texts: readonly string[]): string {
  const count = texts.length === 1 ? '1 error' : `${texts.length} errors`;
  return `${count} occurred:\n${texts.map((text) => `\t* ${text}\n`).join('')}\n`;
}

/** The text of a single error, without the frame of `errorList`. */
export function withoutErrorList(message: string): string {
  return message.replace(/^1 error occurred:\s*\* /, '').trim();
}

const SEALED = 'Vault is sealed';

export function sealedRefusal(): Refusal {
  return new NotServing(503, SEALED);
}

/** Background work also meets this for a moment while an initial sync or a restore replaces the data. */
export function isSealedRefusal(error: unknown): boolean {
  return error instanceof Refusal && error.message === SEALED;
}

/** A 400 refusal. */
export function badRequest(message: string): Refusal {
  return new Refusal(400, message);
}

/** Vault's 403 where no token came along, and where a handler itself denies. */
export function permissionDenied(): Refusal {
  return new Refusal(403, 'permission denied');
}

/** A live token whose policies do not allow the request, in the list form of Vault's error type. */
export function deniedByPolicy(cause?: string): Refusal {
  return new Refusal(403, errorList([cause ? `permission denied: ${cause}` : 'permission denied']));
}

/** A token that is unknown, revoked, expired, used up or bound to other addresses; agents log in again when they read "invalid token". */
export function invalidToken(): Refusal {
  return new Refusal(403, errorList(['permission denied', 'invalid token']));
}

/** Vault's empty 404: `{"errors": []}`. */
export function notFound(): Refusal {
  return new Refusal(404, []);
}
