/** A cluster of several real nodes over one PostgreSQL, and clients that write to all of them while things break. */
import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import { PostgresqlServer } from '../../../server/src/storage/testing/postgresql-server.ts';
import type { Answer } from '../../../tools/cluster/api.ts';
import { Cluster } from '../../../tools/cluster/cluster.ts';
import { activeOf, healthOf, type NodeOptions, until } from '../../../tools/cluster/node.ts';
import { insist } from '../../../tools/cluster/site.ts';
import { type Cleanup, type Site, startUninitialized } from '../site.ts';

export { insist };

/** The nodes of one cluster. They share their keys and root token. */
export type Nodes = {
  readonly database: PostgresqlServer;
  readonly sites: readonly Site[];
  /** Waits until one of them says that it is active. */
  active(): Promise<Site>;
};

/** A started cluster of `count` nodes, initialised through the first and unsealed, on a database with a synchronous standby. */
export async function startNodes(
  t: Cleanup,
  count: number,
  options: Partial<NodeOptions> = {},
): Promise<Nodes> {
  const database = await PostgresqlServer.start();
  t.after(() => database[Symbol.asyncDispose]());
  const replica = await database.replica();
  t.after(() => replica[Symbol.asyncDispose]());
  await database.setSynchronous(true);
  const sites: Site[] = [];
  for (let at = 0; at < count; at++) sites.push(await startNode(t, `node-${at}`, database.url(), options));
  await initialize(sites);
  return { database, sites, active: () => activeOf(sites) };
}

/** Initialises a cluster through its first node, unseals all, and mounts `secret`. */
export async function initialize(sites: readonly Site[]): Promise<void> {
  const [first] = sites;
  assert.ok(first !== undefined);
  await new Cluster(first.node.name, sites).initialize();
  await insist(first, 'sys/mounts/secret', { type: 'kv', options: { version: '2' } });
}

export async function unseal(site: Site): Promise<void> {
  for (const key of site.keys.slice(0, site.threshold)) await insist(site, 'sys/unseal', { key });
}

/** A standby node of a new secondary seals itself, because its keys were replaced by those of `primary`. */
export async function unsealWithKeysOf(primary: Site, standby: Site): Promise<void> {
  const isSealed = async () => (await standby.must('GET', 'sys/seal-status')).sealed;
  await until(`${standby.node.name} seals itself`, isSealed);
  await unseal(standby.useKeysOf(primary));
}

export function startNode(
  t: Cleanup,
  name: string,
  url: string,
  options: Partial<NodeOptions> = {},
): Promise<Site> {
  return startUninitialized(t, name, { cluster: 'nodes', storage: { postgresql: url }, ...options });
}

/** Waits until `site` follows another one. */
export async function becomesStandby(site: Site): Promise<void> {
  await until(`${site.node.name} stands by`, async () => (await healthOf(site.node)) === 429);
}

/** The outcome of a write, as reported to its client. */
type WriteOutcome = 'acknowledged' | 'did nothing' | 'unknown';

export type Writers = {
  /** Writes that were acknowledged so far. */
  count(): number;
  /** Stops the writers, and compares their responses with the cluster's data. Returns the longest time without a write, in ms. */
  verify(
    reader: Site,
  ): Promise<{ readonly writes: number; readonly unknown: number; readonly longestMs: number }>;
};

/** How long a client waits for a node that may be paused, in ms. */
const ANSWER_MS_MAX = 2_500;

/** Starts clients that continuously write below `folder`, to all nodes except those that recently failed to respond. */
export function startWriters(
  t: Cleanup,
  { sites }: Pick<Nodes, 'sites'>,
  many: number,
  folder: string,
): Writers {
  const fates = new Map<string, WriteOutcome>();
  const silent = new Set<Site>();
  let over = false;
  // After a failure they would keep the process alive.
  t.after(async () => {
    over = true;
  });
  let written = 0;
  let last = performance.now();
  let longestMs = 0;
  /** Polls a failed node until it is healthy, as a load balancer does. */
  const listen = async (site: Site): Promise<void> => {
    silent.add(site);
    while (!over && ![200, 429].includes((await healthOf(site.node)) ?? 0)) await pause(50);
    silent.delete(site);
  };
  const write = async (writer: number): Promise<void> => {
    for (let turn = 0; !over; turn++) {
      const site = sites[(writer + turn) % sites.length];
      assert.ok(site !== undefined);
      if (silent.has(site)) {
        if (silent.size === sites.length) await pause(10);
        continue;
      }
      const path = `${folder}/${writer}/${turn}`;
      const fate = await outcomeOf(
        site.call('POST', `secret/data/${path}`, { data: { turn } }, { timeoutMs: ANSWER_MS_MAX }),
      );
      fates.set(path, fate);
      if (fate !== 'acknowledged') void listen(site);
      if (fate === 'acknowledged') {
        const now = performance.now();
        longestMs = Math.max(longestMs, now - last);
        last = now;
        written += 1;
      }
    }
  };
  const writers = Array.from({ length: many }, (_, writer) => write(writer));
  return {
    count: () => written,
    async verify(reader) {
      over = true;
      await Promise.all(writers);
      const paths = [...fates.keys()];
      const look = async (): Promise<void> => {
        for (let path = paths.pop(); path !== undefined; path = paths.pop()) {
          const found = await reader.call('GET', `secret/metadata/${path}`);
          const versions = found.status === 404 ? 0 : found.json.data.current_version;
          const fate = fates.get(path);
          const expected = { acknowledged: [1], 'did nothing': [0], unknown: [0, 1] }[fate ?? 'unknown'];
          assert.ok(
            expected.includes(versions),
            `${path} has ${versions} versions, and its client was told: ${fate}`,
          );
        }
      };
      await Promise.all(Array.from({ length: 8 }, look));
      const unknown = [...fates.values()].filter((fate) => fate === 'unknown').length;
      return { writes: written, unknown, longestMs: Math.round(longestMs) };
    },
  };
}

async function outcomeOf(call: Promise<Answer>): Promise<WriteOutcome> {
  try {
    const { status, text } = await call;
    if (status === 200) return 'acknowledged';
    assert.ok(status === 502 || status === 503, `${status} ${text}`);
    return status === 503 ? 'did nothing' : 'unknown';
  } catch (error) {
    if (error instanceof assert.AssertionError) throw error;
    return (error as { readonly code?: unknown }).code === 'ECONNREFUSED' ? 'did nothing' : 'unknown';
  }
}

/** Waits until `writers` have written more. */
export async function waitForWrites(writers: Writers, more = 40): Promise<void> {
  const enough = writers.count() + more;
  await until('clients write again', async () => writers.count() >= enough);
}
