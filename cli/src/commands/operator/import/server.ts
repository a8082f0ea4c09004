/** One of the two servers of an import. */
import type { Client, Query } from '../../../client/client.ts';
import { ApiError, decodedErrors, TransportError } from '../../../client/errors.ts';
import { parseSecret } from '../../../client/secret.ts';
import { RequestError } from '../../../failure.ts';
import { mapOf, type Tree, type TreeMap, textsOf } from '../../../output/tree.ts';

/** Concerns one item, and the run goes on. Any other RequestError ends it. */
export class ItemFailure extends RequestError {}

/** Quotas and a change of the active node pass: the waits double, and come to a minute in all. */
const PASSING: readonly number[] = [412, 429, 503];
const WAIT_MS_MIN = 250;
const WAIT_MS_MAX = 32_000;
/** A broken connection gets two more tries. */
const BROKEN_WAIT_MS_MAX = 500;

/** Some engines say with 400 or 500 that something is not there. */
const ABSENT =
  /haven't been configured|no default (?:issuer|key)|unable to find|failed to find accessor|does not exist|no such CRL|unsupported (?:path|operation)|enterprise-only/i;

export class Server {
  readonly #client: Client;
  readonly #name: string;

  constructor(client: Client, name: 'the old server' | 'this server') {
    this.#client = client.with({
      wrapTtl: '',
      transport: { ...client.settings.transport, keepsAlive: true },
    });
    this.#name = name;
  }

  /** Undefined when nothing is there. */
  read(path: string, query: Query = {}): Promise<TreeMap | undefined> {
    return this.#ask('GET', path, { query }, true);
  }

  /** A read whose question stands in a body. */
  lookup(path: string, body: Tree): Promise<TreeMap | undefined> {
    return this.#ask('POST', path, { body }, true);
  }

  async list(path: string): Promise<readonly string[]> {
    return textsOf((await this.read(path, { list: 'true' }))?.get('keys'));
  }

  async write(path: string, body: Tree): Promise<TreeMap> {
    return mapOf(await this.#ask('POST', path, { body }, false));
  }

  async delete(path: string): Promise<void> {
    await this.#ask('DELETE', path, {}, false);
  }

  async #ask(
    method: string,
    path: string,
    options: { query?: Query; body?: Tree },
    mayLack: boolean,
  ): Promise<TreeMap | undefined> {
    // An address would resolve such a name, and lead to another path.
    if (/\/\/|\/\.\.?(?:\/|$)/.test(path))
      throw new ItemFailure('no request can name a path with "//", "." or ".."');
    for (let waitMs = WAIT_MS_MIN; ; waitMs *= 2) {
      try {
        return parseSecret((await this.#client.request(method, path, options)).body)?.data;
      } catch (error) {
        if (error instanceof ApiError && !PASSING.includes(error.status))
          return this.#refused(error, mayLack);
        if (waitMs > patienceWith(error)) throw error;
      }
      await this.#client.settings.transport.pause(waitMs);
    }
  }

  #refused({ status, body }: ApiError, mayLack: boolean): undefined {
    const errors = decodedErrors(body);
    const text = errors
      ?.join('; ')
      .replace(/\d+ errors? occurred:|\t\*/g, '')
      .replace(/\s+/g, ' ')
      .trim();
    // The 404 of a proxy, or of a mount that went away, must not pass for an empty list: that would delete its copies.
    if (mayLack && text !== undefined && ((status === 404 && text === '') || ABSENT.test(text)))
      return undefined;
    const message = `${this.#name} answers ${status}: ${text ?? 'the answer is no JSON'}`;
    throw text?.includes('invalid token') && status === 403
      ? new RequestError(message)
      : new ItemFailure(message);
  }
}

function patienceWith(error: unknown): number {
  if (error instanceof ApiError) return WAIT_MS_MAX;
  return error instanceof TransportError && error.retryable ? BROKEN_WAIT_MS_MAX : 0;
}
