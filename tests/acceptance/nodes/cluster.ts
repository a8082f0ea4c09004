/** A cluster of several real nodes over one PostgreSQL, and clients that write to all of them while things break. */
import assert from 'node:assert/strict';
import { PostgresqlServer } from '../../../server/src/storage/testing/postgresql-server.ts';
import { Cluster } from '../../../tools/cluster/cluster.ts';
import { inParallel, Load, type Outcome, type Told } from '../../../tools/cluster/load.ts';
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

/** How long a client waits for a node that may be paused, in ms. */
const ANSWER_MS_MAX = 2_500;
const VERSIONS: Readonly<Record<Outcome, readonly number[]>> = {
  acknowledged: [1],
  refused: [0],
  unknown: [0, 1],
};

/** Clients that continuously write below `folder`, to all nodes except those that recently failed to respond. */
export class Writers extends Load {
  readonly #outcomes = new Map<string, Outcome>();
  readonly #silent = new Set<Site>();

  constructor(t: Cleanup, { sites }: Pick<Nodes, 'sites'>, many: number, folder: string) {
    super(t);
    this.repeat(async (writer, turn) => {
      const site = sites[(writer + turn) % sites.length] ?? assert.fail();
      if (!this.#silent.has(site)) await this.#write(site, `${folder}/${writer}/${turn}`);
      else if (this.#silent.size === sites.length) await this.rest(10);
    }, many);
  }

  /** Stops the writers, and compares their responses with the cluster's data. Returns how many outcomes are unknown. */
  async verify(reader: Site): Promise<number> {
    await this.stop();
    await inParallel([...this.#outcomes], 8, async ([path, outcome]) => {
      const found = await reader.call('GET', `secret/metadata/${path}`);
      const versions = found.status === 404 ? 0 : found.json.data.current_version;
      assert.ok(
        VERSIONS[outcome].includes(versions),
        `${path} has ${versions} versions, and its write was ${outcome}`,
      );
    });
    return [...this.#outcomes.values()].filter((outcome) => outcome === 'unknown').length;
  }

  async #write(site: Site, path: string): Promise<void> {
    const outcome = outcomeOf(
      await this.ask(
        site.call('POST', `secret/data/${path}`, { data: { path } }, { timeoutMs: ANSWER_MS_MAX }),
      ),
    );
    this.#outcomes.set(path, outcome);
    if (outcome !== 'acknowledged') void this.#avoid(site);
  }

  /** Polls a failed node until it is healthy, as a load balancer does. */
  async #avoid(site: Site): Promise<void> {
    this.#silent.add(site);
    while (!this.isStopped && ![200, 429].includes((await healthOf(site.node)) ?? 0)) await this.rest(50);
    this.#silent.delete(site);
  }
}

/** Only an unavailable cluster may fail a write, and one without a connection has done nothing. */
function outcomeOf({ outcome, answer, error }: Told): Outcome {
  if (answer === undefined) return Object(error).code === 'ECONNREFUSED' ? 'refused' : outcome;
  assert.ok([200, 502, 503].includes(answer.status), `${answer.status} ${answer.text}`);
  return outcome;
}
