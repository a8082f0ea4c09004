/** A cluster of three nodes with Raft storage, Holdfast's or a peer's. Its nodes share two cores. */
import { readFileSync } from 'node:fs';
import { activeOf, until } from '../../tools/cluster/node.ts';
import { voterCount } from '../../tools/cluster/raft.ts';
import { needBundledEtcd } from '../../tools/need.ts';
import type { Run } from '../measurement.ts';
import { type Load, load, type Served } from './load.ts';
import { SECRET_BODY, secretPath } from './secrets.ts';
import { type Peer, Server, type ServerOptions } from './server.ts';
import { secondsOf } from './turns.ts';
import { atRest, watchCpu } from './usage.ts';

const NODES = 3;
const JOIN_MS_MAX = 1_800_000;
const REST_MS_MAX = 10_000;

export function raftOptions(run: Run, peer?: Peer): ServerOptions {
  return { cores: run.cores.two, ...(peer ? { peer } : { env: { HOLDFAST_ETCD: needBundledEtcd() } }) };
}

export class RaftCluster {
  readonly #run: Run;
  readonly servers: readonly Server[];

  private constructor(run: Run, servers: readonly Server[]) {
    this.#run = run;
    this.servers = servers;
  }

  /** Joins two new nodes to `first`, which serves, and waits until all three vote. */
  static async around(run: Run, first: Server, options: ServerOptions): Promise<RaftCluster> {
    const servers = [first];
    const join = {
      leader_api_addr: first.node.address,
      leader_ca_cert: readFileSync(first.node.tls.caFile, 'utf8'),
    };
    while (servers.length < NODES) {
      run.say(`joining node ${servers.length + 1} of ${NODES}`);
      const server = await Server.create(run, `node-${servers.length + 1}`, options);
      server.keys = first.keys;
      await server.node.start();
      await server.client.call('POST', 'sys/storage/raft/join', join);
      await server.unseal();
      servers.push(server);
      await hasVoters(first, servers.length);
    }
    return new RaftCluster(run, servers);
  }

  active(): Promise<Server> {
    return activeOf(this.servers);
  }

  /** Load on `on`, by default the active node. The CPU time is that of all nodes. */
  async load(asked: Load, on?: Server): Promise<Served> {
    const spent = watchCpu(...this.servers.map(({ pid }) => pid));
    const served = await load(this.#run, on ?? (await this.active()), asked);
    for (const server of this.servers) server.dropAuditLines();
    return { ...served, cpuUs: spent(served.count) };
  }

  /** Seconds from kill -9 of the active node to the next acknowledged write. The node is started again afterwards. */
  async takeOver(): Promise<number> {
    const lost = await this.active();
    const { token } = lost.keys;
    const others = this.servers.filter((server) => server !== lost);
    const seconds = await secondsOf(async () => {
      await lost.node.stop('SIGKILL');
      const active = await this.active();
      await until('a write is acknowledged', async () => {
        return (await active.node.call('POST', secretPath(0), SECRET_BODY, { token })).status === 200;
      });
    });
    await lost.open();
    // A node reports standby while its member still loads a large database, and the next kill would then cost the quorum.
    const isBack = async () => {
      const { json } = await lost.node.call('GET', 'sys/storage/raft/autopilot/state', undefined, { token });
      return json.data?.healthy === true && json.data.failure_tolerance === 1;
    };
    await until('the killed node is a healthy voter', isBack, JOIN_MS_MAX);
    for (const { pid } of [lost, ...others]) await atRest(pid, REST_MS_MAX);
    return seconds;
  }
}

/** Over a kept connection: a TLS handshake for each poll would slow a conversion down. */
async function hasVoters({ client }: Server, count: number): Promise<void> {
  const voters = () => client.json('GET', 'sys/storage/raft/configuration').then(voterCount, () => undefined);
  await until(`${count} nodes vote`, async () => (await voters()) === count, JOIN_MS_MAX);
}
