/** A cluster with Raft storage, Holdfast's or a peer's. Its nodes and the load share two cores. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { AnyJson } from '../../tools/cluster/api.ts';
import { until } from '../../tools/cluster/node.ts';
import { joinRequest } from '../../tools/cluster/raft.ts';
import { must, needBundledEtcd } from '../../tools/need.ts';
import type { Run } from '../measurement.ts';
import { type SetOptions, serverWithSet } from './data-set.ts';
import { type Load, load, type Served, steadyLoad } from './load.ts';
import { SECRET_BODY, secretPath } from './secrets.ts';
import { type Peer, Server, type ServerOptions } from './server.ts';
import { secondsOf } from './turns.ts';
import { memoryOf, untilIdle, watchCpu } from './usage.ts';

const NODES = 3;
const REST_MS_MAX = 10_000;
const AUTOPILOT = 'sys/storage/raft/autopilot';
/** With the defaults, a join and a restart would mostly measure autopilot's timers. */
const QUICK_AUTOPILOT = 'autopilot_reconcile_interval = "1s"\nautopilot_update_interval = "1s"';

export function raftOptions(run: Run, peer?: Peer): ServerOptions {
  const env = { HOLDFAST_ETCD: needBundledEtcd() };
  return { cores: run.cores.two, storageConfig: QUICK_AUTOPILOT, env, ...(peer && { peer }) };
}

export class RaftCluster {
  readonly #run: Run;
  readonly servers: readonly Server[];
  #active: Server | undefined;

  constructor(run: Run, servers: readonly Server[]) {
    this.#run = run;
    this.servers = servers;
  }

  /** Joins two new nodes to `first`, which serves, and waits until all three are healthy voters. */
  static async around(run: Run, first: Server, options: ServerOptions): Promise<RaftCluster> {
    await first.client.call('POST', `${AUTOPILOT}/configuration`, { server_stabilization_time: '1s' });
    const servers = [first];
    // The joins of a large store overlap. `Cluster.add` would wait for each, and so change the measured time.
    while (servers.length < NODES) {
      run.say(`joining node ${servers.length + 1} of ${NODES}`);
      const server = await Server.create(run, `node-${servers.length + 1}`, options);
      server.keys = first.keys;
      await server.node.start();
      await server.client.call('POST', 'sys/storage/raft/join', joinRequest(first.node));
      await server.unseal();
      servers.push(server);
    }
    const cluster = new RaftCluster(run, servers);
    await cluster.healthy();
    return cluster;
  }

  /** Three nodes with a data set and an audit device. */
  static async withSet(
    run: Run,
    count: number,
    { layout = 'folders', ...more }: SetOptions = {},
  ): Promise<RaftCluster> {
    const usual = raftOptions(run);
    const options = { ...usual, ...more, env: { ...usual.env, ...more.env } };
    const first = await serverWithSet(run, 'node-1', count, { ...options, layout });
    await first.open();
    await first.audit();
    return RaftCluster.around(run, first, options);
  }

  /** Finds the active node, also of a DR secondary. */
  active(): Promise<Server> {
    return until('a node is active', async () => {
      // A paused standby node would never answer, so the last active one is asked first.
      for (const server of new Set([this.#active, ...this.servers])) {
        if (!server?.node.running || !(await ask(server, 'sys/leader'))?.is_self) continue;
        this.#active = server;
        return server;
      }
      return undefined;
    });
  }

  async standby(): Promise<Server> {
    const active = await this.active();
    const standby = this.servers.find((server) => server !== active);
    if (standby === undefined) throw new Error('the cluster has no standby node');
    return standby;
  }

  /** Waits until autopilot calls every node a healthy voter. */
  healthy(): Promise<void> {
    return poll(async () => {
      const known = (await ask(await this.active(), `${AUTOPILOT}/state`))?.data?.servers ?? {};
      return this.servers.every(({ node: { name } }) => {
        return known[name]?.healthy && ['leader', 'voter'].includes(known[name].status);
      });
    });
  }

  /** Waits until every node has applied what is committed now. */
  async applied(): Promise<void> {
    const committed = await committedIndex(await this.active());
    for (const server of this.servers) await poll(() => hasApplied(server, committed));
  }

  watchCpu(): (count: number) => number {
    return watchCpu(...this.servers.map(({ pid }) => pid));
  }

  dropAuditLines(): void {
    for (const server of this.servers) server.dropAuditLines();
  }

  async untilIdle(): Promise<void> {
    await Promise.all(this.servers.map(({ node: { pid } }) => pid && untilIdle(pid, REST_MS_MAX)));
  }

  /** Load on `on`, by default the active node. The CPU time is that of all nodes. */
  async load(asked: Load, on?: Server): Promise<Served> {
    const spent = this.watchCpu();
    const served = await load(this.#run, on ?? (await this.active()), {
      cores: this.#run.cores.two,
      ...asked,
    });
    this.dropAuditLines();
    return { ...served, cpuUs: spent(served.count) };
  }

  /** The requests a second of a load on the active node that lasts as long as `work`. */
  async rateDuring(asked: Omit<Load, 'seconds'>, work: () => Promise<unknown>): Promise<number> {
    const stop = steadyLoad(this.#run, await this.active(), { cores: this.#run.cores.two, ...asked });
    await work();
    return stop().finally(() => this.dropAuditLines());
  }

  /** Anonymous memory with that of etcd, and the size of a data directory. */
  async footprint(): Promise<Record<'activeMb' | 'meanMb' | 'diskMb', number>> {
    const mean = (of: (server: Server) => number): number =>
      this.servers.reduce((sum, server) => sum + of(server), 0) / this.servers.length;
    // A file may vanish while du counts, which it reports with its exit status.
    const diskBytes = (folder: string) => Number(must('sh', ['-c', 'du -sB1 "$0" | cut -f1', folder]));
    return {
      activeMb: memoryOf((await this.active()).pid).anonymousMb,
      meanMb: mean(({ pid }) => memoryOf(pid).anonymousMb),
      diskMb: mean(({ node }) => diskBytes(node.dataFolder) / 1e6),
    };
  }

  /** Seconds from the start of a standby node that was killed and has missed a write, until it is healthy. */
  async restart(): Promise<number> {
    const standby = await this.standby();
    await standby.node.stop('SIGKILL');
    await this.#write();
    return this.bringBack(standby, () => standby.open());
  }

  /** Seconds from kill -9 of the active node to the next acknowledged write. The node is started again afterwards. */
  async takeOver(): Promise<number> {
    const lost = await this.active();
    const seconds = await secondsOf(async () => {
      await lost.node.stop('SIGKILL');
      await this.#write();
    });
    await this.bringBack(lost, () => lost.open());
    return seconds;
  }

  /** Seconds from `resume` until `server` is unsealed, has applied what was committed before, and is healthy. */
  async bringBack(server: Server, resume: () => Promise<void>): Promise<number> {
    const committed = await committedIndex(await this.active());
    const seconds = await secondsOf(async () => {
      await resume();
      await poll(() => hasApplied(server, committed));
      await this.healthy();
    });
    await this.untilIdle();
    return seconds;
  }

  async #write(): Promise<void> {
    await until('a write is acknowledged', async () =>
      (await this.active()).client.call('POST', secretPath(0), SECRET_BODY).catch(() => undefined),
    );
  }
}

export async function committedIndex({ client }: Server): Promise<number> {
  return (await client.json('GET', 'sys/leader')).raft_committed_index;
}

export async function hasApplied(server: Server, index: number): Promise<boolean> {
  const leader = await ask(server, 'sys/leader');
  return Boolean(leader?.leader_address) && leader.raft_applied_index >= index;
}

/** Queries a node over a kept-alive connection: a TLS handshake for each query would slow the node down. */
function ask({ client }: Server, path: string): Promise<AnyJson> {
  return client.json('GET', path).catch(() => undefined);
}

/** Polls until `holds` is true, at growing intervals. `--limit` ends a wait that would last forever. */
export async function poll(holds: () => Promise<boolean>): Promise<void> {
  const begun = performance.now();
  while (!(await holds())) await sleep(25 + (performance.now() - begun) / 100);
}
