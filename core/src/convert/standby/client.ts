/**
 * A warm standby's HTTP client for the Vault or OpenBao cluster that it follows (the source). `Stopped` is the error that says
 * why the standby cannot pull a snapshot.
 *
 * Invariant: the credential goes only to a node whose sys/health has named the source's cluster, with the configured TLS trust,
 * and never over a redirect from https to http.
 */

import { isObject, messageOf } from '@holdfast/api/values';
import { type Bytes, concat, tryText } from '../../base/bytes.ts';
import type { Env, Signal } from '../../base/env.ts';
import { tryParseJson } from '../../base/json.ts';
import { HTTP_REPLY_BYTES_MAX, type Outside, type StreamReply } from '../../base/outside.ts';
import { createScope, orAborted, withDeadline } from '../../base/scope.ts';
import type { Json } from '../../model/logical/request.ts';
import {
  isUnsealed,
  type ObservedNode,
  type SourceAccess,
  type SourceNode,
} from '../../replication/dr/source/follower.ts';
import { originOf } from '../../replication/dr/source/settings.ts';
import { reasonOf } from '../../replication/skeleton/words.ts';
import { Stopped } from './stopped.ts';

export type ClientDeps = { readonly env: Env; readonly stream: NonNullable<Outside['stream']> };

/** A request to the source. With a body it is a POST. */
export type Call = {
  readonly path: string;
  readonly token?: string;
  readonly body?: Json;
  readonly connection?: Signal | undefined;
};

/** A node, with the connection over which it responded as the active node. */
export type ConnectedNode = SourceNode & Pick<Call, 'connection'>;

export type SourceResponse = { readonly status: number; readonly body: Json };

/** A promotion waits this long for a source that does not respond. */
const HEALTH_MS_MAX = 3000;
const CALL_MS_MAX = 15_000;
const REDIRECTS_MAX = 4;
/** A load balancer that picks one of five nodes at random misses the active one this often in fewer than 1 of 1,000 pulls. */
const CONNECTIONS_MAX = 32;
const FAILED_CONNECTIONS_MAX = 3;
const REFUSALS: ReadonlySet<number> = new Set([401, 403, 429]);
/** How OpenSSL names the TLS alerts with which a server refuses a client's certificate. */
const CERTIFICATE_ALERT = /alert (?:\w+ )?(?:certificate|unknown ca|handshake failure)/;
const BY_RELEVANCE: readonly ObservedNode['kind'][] = [
  'active',
  'standby',
  'denied',
  'sealed',
  'other-cluster',
  'unreachable',
];

export class SourceClient {
  readonly #deps: ClientDeps;
  readonly #access: SourceAccess;
  /** The configured addresses that led to the active node last time. A dial past a load balancer may cost a timeout. */
  readonly #ledToActive = new Set<string>();

  constructor(deps: ClientDeps, access: SourceAccess) {
    this.#deps = deps;
    this.#access = access;
  }

  /**
   * Probes the configured addresses, and returns the most relevant result. It waits for no others once the active node is among
   * them. One of `others` counts only if it is unsealed and none of the configured ones is.
   */
  async observe(signal: Signal, others: readonly string[] = []): Promise<ObservedNode> {
    const { addresses } = this.#access.source;
    const round = createScope(signal);
    const beyond = others
      .filter((one) => !addresses.includes(one))
      .map((one) => this.health(one, round.signal));
    const visits = addresses.map(async (address) => {
      const seen = await this.health(address, round.signal);
      if (seen.kind === 'active') void round.end();
      return seen;
    });
    const best = (await Promise.all(visits)).reduce((one, other) =>
      BY_RELEVANCE.indexOf(other.kind) < BY_RELEVANCE.indexOf(one.kind) ? other : one,
    );
    const seen = isUnsealed(best) ? best : ((await Promise.all(beyond)).find(isUnsealed) ?? best);
    await round.end();
    if (signal.aborted) throw signal.reason;
    return seen;
  }

  /**
   * Asks `node` for the address of the active node, and for its applied Raft index, at or below which every acknowledged write
   * is, as far as that node knows.
   */
  async leadership(
    node: SourceNode,
    signal: Signal,
    limitMs?: number,
  ): Promise<{ address: string; index: number | undefined }> {
    const response = await this.call(node, { path: 'sys/leader' }, signal, limitMs).catch(() => undefined);
    const { leader_address: address, raft_applied_index: index } = response?.body ?? {};
    return {
      address: typeof address === 'string' ? address : '',
      index: typeof index === 'number' ? index : undefined,
    };
  }

  call(node: SourceNode, call: Call, signal: Signal, limitMs: number = CALL_MS_MAX): Promise<SourceResponse> {
    return this.#within(limitMs, node.address, signal, async (limited) =>
      responseOf(await this.open(node, call, limited)),
    );
  }

  /** Follows a standby node's redirect to the active one. Abort `signal` to close the connections. Throws Stopped. */
  async open(node: SourceNode, call: Call, signal: Signal): Promise<StreamReply> {
    let { address } = node;
    for (let hop = 0; hop <= REDIRECTS_MAX; hop++) {
      const reply = await this.#send(address, hop === 0 ? call : { ...call, connection: undefined }, signal);
      if (reply.status !== 307) return reply;
      ({ address } = await this.#referred({ ...node, address }, reply.headers['location'] ?? '', signal));
    }
    throw new Stopped('unreachable', `${address} redirects in a loop, and no active node answers`);
  }

  /**
   * Finds the active node, and connects to it. Vault's standby nodes truncate a forwarded snapshot, so it must be requested from
   * the active node: the one that they name, or the one that a load balancer eventually picks. Abort `signal` to close the
   * connection. Throws Stopped.
   */
  async leaderOf(node: SourceNode, signal: Signal): Promise<ConnectedNode> {
    const isTriedFirst = node.kind === 'active' || this.#ledToActive.has(node.address);
    const here = () => this.#connectToActive(node, signal);
    const first = isTriedFirst ? await here() : undefined;
    if (first !== undefined) return first;
    const tryThisAddress = async () => (isTriedFirst ? undefined : here());
    const { address } = await this.leadership(node, signal);
    // A listener may redact the address. The node's own response decides then.
    if (address === '') return (await tryThisAddress()) ?? node;
    return this.#referred(node, address, signal).then(
      async (named) => (await this.#connectToActive(named, signal)) ?? (await tryThisAddress()) ?? named,
      async (error: unknown) => (await tryThisAddress()) ?? Promise.reject(error),
    );
  }

  /** Opens connections to the address until one has the active node at its end. */
  async #connectToActive(
    { address, clusterId }: SourceNode,
    signal: Signal,
  ): Promise<ConnectedNode | undefined> {
    this.#ledToActive.delete(address);
    for (let opened = 0, failed = 0; opened < CONNECTIONS_MAX && failed < FAILED_CONNECTIONS_MAX; opened++) {
      const connection = createScope(signal);
      const seen = await this.health(address, signal, clusterId, connection.signal);
      if (seen.kind === 'active') {
        if (this.#access.source.addresses.includes(address)) this.#ledToActive.add(address);
        return { ...seen, connection: connection.signal };
      }
      await connection.end();
      if (seen.kind === 'other-cluster') throw new Stopped(seen.kind, seen.reason);
      if (seen.kind === 'unreachable' || seen.kind === 'denied') failed += 1;
    }
    return undefined;
  }

  async #referred({ address, clusterId }: SourceNode, url: string, signal: Signal): Promise<SourceNode> {
    const next = originOf(url);
    if (next === undefined) throw new Stopped('failed', `${address} redirects to an invalid address`);
    if (address.startsWith('https:') && !next.startsWith('https:'))
      throw new Stopped(
        'failed',
        `${address} redirects to plain HTTP, over which the credential is not sent`,
      );
    return mustBeUnsealed(await this.health(next, signal, clusterId));
  }

  /** Calls sys/health at `address`, and classifies the node. It never throws. */
  async health(
    address: string,
    signal: Signal,
    expected: string = this.#access.source.clusterId,
    connection?: Signal,
  ): Promise<ObservedNode> {
    const { clock } = this.#deps.env;
    const asked = clock.now();
    try {
      // A source with an expired certificate must still stop a promotion. This call has no secret, and all others verify.
      // So does this one when the credential follows on its connection.
      const trust = connection === undefined ? 'unverified' : undefined;
      const { status, body } = await this.#within(HEALTH_MS_MAX, address, signal, async (limited) =>
        responseOf(await this.#send(address, { path: 'sys/health', connection }, limited, trust)),
      );
      const clusterId = sanitizedText(body['cluster_id']);
      if (body['sealed'] === true) return { kind: 'sealed', reason: `${address} is sealed` };
      if (body['sealed'] !== false || clusterId === '')
        return {
          kind: REFUSALS.has(status) ? 'denied' : 'unreachable',
          reason: `${address} answers sys/health with status ${status}, and not as Vault or OpenBao`,
        };
      if (expected !== '' && clusterId !== expected)
        return { kind: 'other-cluster', reason: `${address} belongs to another cluster than the source` };
      // Its clock has whole seconds, and was read at some moment of the call.
      const time = Number(body['server_time_utc']) * 1000;
      return {
        kind: body['standby'] === true ? 'standby' : 'active',
        address,
        clusterId,
        clusterName: sanitizedText(body['cluster_name']),
        version: sanitizedText(body['version']),
        clockSkewMs: Math.round(Math.max(0, time - clock.now()) + Math.min(0, time + 1000 - asked)) || 0,
      };
    } catch (error) {
      const reason = messageOf(error);
      return { kind: CERTIFICATE_ALERT.test(reason) ? 'denied' : 'unreachable', reason };
    }
  }

  #send(
    address: string,
    { path, token, body, connection }: Call,
    signal: Signal,
    trust?: 'unverified',
  ): Promise<StreamReply> {
    const { source, credential } = this.#access;
    const request = {
      method: body === undefined ? 'GET' : 'POST',
      url: `${address}/v1/${path}`,
      headers: { 'x-vault-request': 'true', ...(token !== undefined && { 'x-vault-token': token }) },
      ...(body !== undefined && { body: JSON.stringify(body) }),
      connection,
      tls: {
        ca: source.caCert || undefined,
        serverName: source.serverName || undefined,
        cert: credential?.clientCert || undefined,
        key: credential?.clientKey || undefined,
        skipVerify: trust === 'unverified',
      },
    } as const;
    return this.#deps.stream(request, signal).catch(asUnreachable);
  }

  #within<T>(ms: number, address: string, signal: Signal, work: (signal: Signal) => Promise<T>): Promise<T> {
    const late = `${address} did not respond within ${ms / 1000} s`;
    return withDeadline(this.#deps.env.timers, ms, late, (limited) => orAborted(work(limited), signal)).catch(
      asUnreachable,
    );
  }
}

/** Returns the node if it is an unsealed node of the source, and otherwise throws Stopped. */
export function mustBeUnsealed(seen: ObservedNode): SourceNode {
  if (isUnsealed(seen)) return seen;
  throw new Stopped(seen.kind === 'sealed' ? 'unreachable' : seen.kind, seen.reason);
}

function asUnreachable(error: unknown): never {
  throw error instanceof Stopped ? error : new Stopped('unreachable', reasonOf(error));
}

async function responseOf({ status, body }: StreamReply): Promise<SourceResponse> {
  let bytes: Bytes = new Uint8Array();
  for await (const chunk of body) {
    if (bytes.length + chunk.length > HTTP_REPLY_BYTES_MAX) return { status, body: {} };
    bytes = concat(bytes, chunk);
  }
  const parsed = tryParseJson(tryText(bytes) ?? '');
  return { status, body: isObject(parsed) ? parsed : {} };
}

/** Sanitizes a value that another server wrote, and that terminals will show. */
function sanitizedText(value: unknown): string {
  return typeof value === 'string' ? value.slice(0, 128).replace(/\p{C}/gu, '') : '';
}
