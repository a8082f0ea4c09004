/**
 * A warm standby's session with its Vault or OpenBao source: it keeps a token alive, and requests snapshots with it. `Stopped` is
 * the error that says why the standby cannot pull a snapshot.
 */
import { isObject } from '@holdfast/api/values';
import type { Bytes } from '../../base/bytes.ts';
import type { Clock, Signal } from '../../base/env.ts';
import { Mutex } from '../../base/mutex.ts';
import type { Json } from '../../model/logical/request.ts';
import type { CredentialLifetime, SourceAccess, SourceNode } from '../../replication/dr/source/follower.ts';
import type { SourceLogin } from '../../replication/dr/source/rows.ts';
import { type ClientDeps, SourceClient, type SourceResponse } from './client.ts';
import { Stopped } from './stopped.ts';

/** A snapshot download. `requested` is by this node's wall clock. */
export type Download = { readonly requested: number; readonly bytes: AsyncIterable<Bytes> };

const SNAPSHOT_PATH = 'sys/storage/raft/snapshot';
/** Someone else may renew the token, or change its policies. */
const LOOKUP_MS_MAX = 3_600_000;

export class SourceSession {
  readonly client: SourceClient;
  /** The lifetime of the credential, as last seen. */
  life: CredentialLifetime | undefined;
  /** Logins and renewals, which change the data of the source as a client's write does. */
  writes = 0;
  readonly #clock: Clock;
  readonly #login: SourceLogin | undefined;
  readonly #mutex = new Mutex();
  /** The token of the last AppRole login. */
  #issued: string | undefined;
  /** Monotonic time of the next renewal or login. */
  #dueAt = 0;

  constructor(deps: ClientDeps, access: SourceAccess) {
    this.client = new SourceClient(deps, access);
    this.#clock = deps.env.clock;
    this.#login = access.credential?.login;
  }

  /** Renews a token at a third of its TTL, however long the interval is. After a failure the next call tries again. */
  renew(node: SourceNode, signal: Signal): Promise<void> {
    return this.#mutex.run(async () => {
      if (this.#login?.kind !== 'token' || this.#clock.monotonic() < this.#dueAt) return;
      const life = await this.#renewToken(node, this.#login.token, signal).catch(() => undefined);
      if (life === undefined) return;
      const leftMs = (life.expires ?? Number.POSITIVE_INFINITY) - this.#clock.now();
      this.life = life;
      this.#dueAt = this.#clock.monotonic() + Math.min(leftMs / 3, LOOKUP_MS_MAX);
    });
  }

  /** Requests a snapshot from the source's active node. Abort `signal` to end the download. Throws Stopped. */
  async download(seen: SourceNode, signal: Signal): Promise<Download> {
    const { connection, ...node } = await this.client.leaderOf(seen, signal);
    const earlier = this.#issued;
    const token = await this.#token(node, signal);
    const requested = this.#clock.now();
    const { status, body } = await this.client.open(node, { path: SNAPSHOT_PATH, token, connection }, signal);
    if (status === 200) return { requested, bytes: body };
    if (status === 403) {
      this.#issued = undefined;
      // Log in again if the token came from an earlier login: a restore of the source may have dropped it.
      if (token === earlier) return this.download(node, signal);
      throw new Stopped('denied', `the source denies the credential access to ${SNAPSHOT_PATH}`);
    }
    const hint = status === 400 || status === 404 ? '; a warm standby needs a source with Raft storage' : '';
    throw new Stopped(
      status >= 500 ? 'unreachable' : 'failed',
      `${node.address} answers ${SNAPSHOT_PATH} with status ${status}${hint}`,
    );
  }

  async #token(node: SourceNode, signal: Signal): Promise<string> {
    const login = this.#login;
    if (login === undefined) throw new Stopped('denied', 'this cluster has no credential for the source');
    if (login.kind === 'token') {
      await this.renew(node, signal);
      return login.token;
    }
    if (this.#issued !== undefined && this.#clock.monotonic() < this.#dueAt) return this.#issued;
    const body = { role_id: login.roleId, secret_id: login.secretId };
    this.writes += 1;
    const response = await this.client.call(node, { path: `auth/${login.mount}/login`, body }, signal);
    const { client_token: token, lease_duration: ttl } = partOf(response, 'auth') ?? {};
    if (typeof token !== 'string')
      throw new Stopped('denied', `the source refuses the AppRole login with status ${response.status}`);
    this.#issued = token;
    this.#dueAt = this.#clock.monotonic() + (msOf(ttl) * 2) / 3;
    this.life = { kind: 'approle' };
    return token;
  }

  async #renewToken(node: SourceNode, token: string, signal: Signal): Promise<CredentialLifetime> {
    const now = this.#clock.now();
    const found = partOf(
      await this.client.call(node, { path: 'auth/token/lookup-self', token }, signal),
      'data',
    );
    if (found?.['expire_time'] === null) return { kind: 'everlasting' };
    if (found?.['renewable'] !== false) {
      this.writes += 1;
      const renewed = partOf(
        await this.client.call(node, { path: 'auth/token/renew-self', token, body: {} }, signal),
        'auth',
      );
      const isPeriodic = msOf(found?.['period']) > 0 && msOf(found?.['explicit_max_ttl']) === 0;
      if (renewed)
        return {
          kind: isPeriodic ? 'periodic' : 'renewable',
          expires: now + msOf(renewed['lease_duration']),
        };
    }
    return found ? { kind: 'fixed', expires: now + msOf(found['ttl']) } : { kind: 'unknown' };
  }
}

/** Returns a part of the response, or undefined for a refusal. Throws Stopped if the source could not decide. */
function partOf({ status, body }: SourceResponse, name: 'auth' | 'data'): Json | undefined {
  if (status >= 500 || status === 429 || status === 412)
    throw new Stopped('unreachable', `the source answers with status ${status}`);
  const part = body[name];
  return status === 200 && isObject(part) ? part : undefined;
}

function msOf(seconds: unknown): number {
  return typeof seconds === 'number' && seconds > 0 && seconds < 2 ** 34 ? seconds * 1000 : 0;
}
