/** Caches that work like Vault Proxy's: they read a secret again at its event, all secrets at a reconnect, and at no other time. */
import { readFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { messageOf } from '@holdfast/api/values';
import { type Subscriber, subscriberAt } from '../../server/src/http/testing/events.ts';
import { eventually } from '../../tools/cluster/eventually.ts';
import type { Cluster } from './cluster.ts';
import type { Deployment } from './deployment.ts';
import type { Server } from './server.ts';

export const SUBSCRIBER_POLICY =
  'path "*" {\n  capabilities = ["list", "subscribe"]\n  subscribe_event_types = ["kv*"]\n}';

const SUBSCRIBE = 'v1/sys/events/subscribe/kv*?json=true&namespaces=*';
const RECONNECT_MS = 500;
const RESPONSE_MS_MAX = 10_000;

/**
 * Returns a function that checks one cache for each node of the primary and the performance secondary, and fills it for the next
 * step.
 */
export function eventCachesOf(deployment: Deployment): () => Promise<void> {
  const caches = new Map<string, EventCache>();
  deployment.world.after(async () => {
    for (const cache of caches.values()) cache.stop();
  });
  return async () => {
    for (const role of ['primary', 'performance'] as const) {
      const cluster = deployment[role];
      if (cluster === undefined) continue;
      const active = await cluster.active();
      const current = new Map<string, string>();
      for (const path of deployment.clients.changingPaths()) {
        const { status, json } = await active.insist('GET', path);
        if (status === 200) current.set(path, json.data.data.value);
      }
      for (const at of cluster.servers.keys()) {
        const cache = caches.getOrInsertComputed(
          role + at,
          () => new EventCache(() => deployment[role] ?? cluster, at),
        );
        await eventually(
          () => cache.difference(current),
          (difference) => difference === undefined,
        );
      }
    }
  };
}

class EventCache {
  readonly #values = new Map<string, string>();
  #connection: (Subscriber & { readonly server: Server }) | undefined;
  #lastEnding = '';
  #isStopped = false;
  /** One read runs at a time, so that an old response never replaces a newer one. */
  #reads: Promise<void> = Promise.resolve();

  /** Each reconnect goes to the node at position `at` of the cluster that has the role by then. */
  constructor(cluster: () => Cluster, at: number) {
    void this.#run(cluster, at);
  }

  /** Reads only the secrets that it lacks, and then says how it differs from `current`. */
  async difference(current: ReadonlyMap<string, string>): Promise<string | undefined> {
    if (this.#connection === undefined) return `a cache cannot subscribe: ${this.#lastEnding}`;
    const { server } = this.#connection;
    for (const path of current.keys()) this.#read(server, path, 'missing');
    await this.#reads;
    for (const path of new Set([...this.#values.keys(), ...current.keys()])) {
      const [cached, value] = [this.#values.get(path), current.get(path)];
      if (cached !== value)
        return `a subscriber of ${server.node.name} has ${path} as ${cached}, not ${value}`;
    }
    return undefined;
  }

  stop(): void {
    this.#isStopped = true;
    this.#connection?.socket.terminate();
  }

  async #run(cluster: () => Cluster, at: number): Promise<void> {
    while (!this.#isStopped) {
      const { servers } = cluster();
      const server = servers[at % servers.length];
      if (server !== undefined) this.#lastEnding = await this.#follow(server).catch(messageOf);
      this.#connection = undefined;
      await pause(RECONNECT_MS);
    }
  }

  /** Returns why the subscription has closed. */
  async #follow(server: Server): Promise<string> {
    await this.#reads;
    const subscriber = await subscriberAt(`${server.node.address}/${SUBSCRIBE}`, {
      ca: readFileSync(server.node.tls.caFile),
      headers: { 'x-vault-token': server.rootToken },
      handshakeTimeout: RESPONSE_MS_MAX,
    });
    const { socket, closed } = subscriber;
    socket.on('error', () => socket.terminate());
    socket.on('message', (message) => {
      const { namespace = '', event } = JSON.parse(String(message)).data;
      if (event.metadata.modified === 'true') this.#read(server, namespace + event.metadata.path, 'cached');
    });
    for (const path of this.#values.keys()) this.#read(server, path, 'cached');
    this.#connection = { ...subscriber, server };
    return closed;
  }

  /** Any failure evicts the secret. */
  #read(server: Server, path: string, onlyIf: 'cached' | 'missing'): void {
    this.#reads = this.#reads.then(async () => {
      if (this.#values.has(path) !== (onlyIf === 'cached')) return;
      const answer = await server
        .call('GET', path, undefined, { timeoutMs: RESPONSE_MS_MAX })
        .catch(() => undefined);
      if (answer?.status === 200) this.#values.set(path, answer.json.data.data.value);
      else this.#values.delete(path);
    });
  }
}
