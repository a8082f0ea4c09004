/** A client for the source (the server being imported) or the target (this cluster) of an import, with retries and rate limiting. */

import { backoffMs, jittered, retryAfterMs } from '@holdfast/api/retry';
import type { Client, Query } from '../../../client/client.ts';
import { ApiError, decodedErrors, TransportError } from '../../../client/errors.ts';
import { parseSecret } from '../../../client/secret.ts';
import { RequestError } from '../../../failure.ts';
import { mapOf, type Tree, type TreeMap, textOf, textsOf } from '../../../output/tree.ts';
import { Throttle } from './throttle.ts';

/** A failure that concerns one item, so the run continues. Any other RequestError ends it. */
export class ItemFailure extends RequestError {}

/** The item exists on the target, and differs from the source's. */
export class Conflict extends ItemFailure {}

/** The token is valid, but lacks a capability. */
class Denied extends ItemFailure {}

/**
 * Transient statuses, as during a change of the active node. The waits double, and add up to at least a minute. The throttle
 * waits for quotas.
 */
const TRANSIENT: readonly number[] = [412, 429, 503];
const RETRY_AFTER_MS_MAX = 300_000;
const WAIT_MS_MIN = 250;
const WAIT_MS_MAX = 32_000;
/** A broken connection gets two more tries. */
const BROKEN_WAIT_MS_MAX = 500;

/** Matches an error which says that this edition of the server, or this namespace, has no such path. */
const UNSUPPORTED = /unsupported (?:path|operation)|enterprise-only|only available in root namespace/i;
/** Some engines report a missing item with 400 or 500. In response to a list, the same words indicate a fault. */
const MISSING =
  /haven't been configured|no default (?:issuer|key)|unable to find|failed to find accessor|(?:role .+|policy) does not exist|no such CRL/i;

/** A 503 that waiting does not resolve. OpenBao can seal a namespace. */
const CLOSED = /namespace has been locked|namespace is sealed/;

/** The state shared by all namespaces of a server. */
type Connection = { readonly name: string; readonly throttle: Throttle };

/** One namespace of a server. */
export class Server {
  readonly #client: Client;
  readonly #connection: Connection;
  /** The namespace relative to the client's. It is sent in the path, where no server ignores it. Undefined if it does not exist. */
  readonly #prefix: string | undefined;

  private constructor(client: Client, connection: Connection, prefix: string | undefined) {
    this.#client = client;
    this.#connection = connection;
    this.#prefix = prefix;
  }

  /**
   * Creates a client for the namespace of `client`. `notify` gets a line for each wait. `rate` is in requests per second; 0 sets
   * no limit.
   */
  static of(
    client: Client,
    name: 'the source server' | 'this server',
    notify: (line: string) => void,
    rate = 0,
  ): Server {
    const transport = { ...client.settings.transport, keepsAlive: true } as const;
    const throttle = new Throttle(rate, client.settings.transport.pause, (waitMs) =>
      notify(
        `Rate limit of ${name} reached: waiting ${Math.ceil(waitMs / 1000)}s, then continuing at a lower rate.`,
      ),
    );
    return new Server(client.with({ wrapTtl: '', transport }), { name, throttle }, '');
  }

  /** The namespace path from the root, with a trailing slash; '' for the root namespace. */
  get namespace(): string {
    return this.#client.namespace + (this.#prefix ?? '');
  }

  /** Returns the descendant namespace `path`, which has a trailing slash. */
  below(path: string): Server {
    return new Server(
      this.#client,
      this.#connection,
      this.#prefix === undefined ? undefined : this.#prefix + path,
    );
  }

  root(): Server {
    return new Server(this.#client.inNamespace(''), this.#connection, '');
  }

  /** A namespace that a dry run has not created: every read finds nothing. */
  planned(): Server {
    return new Server(this.#client, this.#connection, undefined);
  }

  /** Reads a path; undefined when nothing is there. */
  read(path: string, query: Query = {}): Promise<TreeMap | undefined> {
    return this.#request('GET', path, { query }, [UNSUPPORTED, MISSING]);
  }

  /** Like `read`, but empty if nothing is there, or if the token may not read it. */
  async visible(path: string, query: Query = {}): Promise<TreeMap> {
    try {
      return mapOf(await this.read(path, query));
    } catch (error) {
      if (!(error instanceof Denied)) throw error;
      return new Map();
    }
  }

  /** A read whose parameters are sent in a body. */
  lookup(path: string, body: Tree): Promise<TreeMap | undefined> {
    return this.#request('POST', path, { body }, [UNSUPPORTED, MISSING]);
  }

  async list(path: string): Promise<readonly string[]> {
    return textsOf(
      (await this.#request('GET', path, { query: { list: 'true' } }, [UNSUPPORTED]))?.get('keys'),
    );
  }

  async write(path: string, body: Tree): Promise<TreeMap> {
    return mapOf(await this.#request('POST', path, { body }));
  }

  async delete(path: string): Promise<void> {
    await this.#request('DELETE', path, {});
  }

  /** With `absent`, an empty 404 and refusals in those words mean that nothing is there. */
  async #request(
    method: string,
    inNamespace: string,
    options: { query?: Query; body?: Tree },
    absent?: readonly RegExp[],
  ): Promise<TreeMap | undefined> {
    if (this.#prefix === undefined) return undefined;
    const path = this.#prefix + inNamespace;
    // A URL would resolve such a name to another path.
    if (/\/\/|(?:^|\/)\.\.?(?:\/|$)/.test(path))
      throw new ItemFailure('a path with "//", "." or ".." cannot be requested');
    for (let retry = 0; ; retry++) {
      try {
        return parseSecret(await this.#send(method, path, options))?.data;
      } catch (error) {
        if (error instanceof ApiError && (!TRANSIENT.includes(error.status) || CLOSED.test(error.body)))
          return this.#refused(error, absent);
        const waitMs = backoffMs(retry, WAIT_MS_MIN);
        if (waitMs > waitLimitFor(error)) throw error;
        const askedMs = Math.min(requestedPauseMs(error) ?? 0, RETRY_AFTER_MS_MAX);
        await this.#client.settings.transport.pause(Math.max(jittered(waitMs, Math.random()), askedMs));
      }
    }
  }

  /** Returns the response body. */
  async #send(method: string, path: string, options: { query?: Query; body?: Tree }): Promise<string> {
    const { throttle } = this.#connection;
    for (;;) {
      const round = await throttle.acquire();
      try {
        const { body } = await this.#client.request(method, path, options);
        throttle.served();
        return body;
      } catch (error) {
        if (!(error instanceof ApiError)) throw error;
        if (error.status !== 429) throttle.served();
        if (error.status !== 429 || !throttle.refused(round, requestedPauseMs(error))) throw error;
      }
    }
  }

  #refused({ status, body }: ApiError, absent?: readonly RegExp[]): undefined {
    const errors = decodedErrors(body);
    const text = errors
      ?.join('; ')
      .replace(/\d+ errors? occurred:|\t\*/g, '')
      .replace(/\s+/g, ' ')
      .trim();
    // The 404 of a proxy, or of a mount that went away, must not pass for an empty list: that would delete its copies.
    if (
      absent &&
      text !== undefined &&
      ((status === 404 && text === '') || absent.some((words) => words.test(text)))
    )
      return undefined;
    const message = `${this.#connection.name} returned ${status}: ${text ?? 'the response is not JSON'}`;
    if (status !== 403) throw new ItemFailure(message);
    throw text?.includes('invalid token') ? new RequestError(message) : new Denied(message);
  }
}

/** Returns the nesting depth of a namespace, given its path. */
export function depthOf(path: Tree | undefined): number {
  return textOf(path).split('/').filter(Boolean).length;
}

function waitLimitFor(error: unknown): number {
  if (error instanceof ApiError) return error.status === 429 ? 0 : WAIT_MS_MAX;
  return error instanceof TransportError && error.retryable ? BROKEN_WAIT_MS_MAX : 0;
}

function requestedPauseMs(error: unknown): number | undefined {
  return error instanceof ApiError ? retryAfterMs(error.retryAfter, Date.now()) : undefined;
}
