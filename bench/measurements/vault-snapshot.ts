/** The restore of a snapshot in Vault's format, and the cycle of a warm standby. */
import { readFileSync } from 'node:fs';
import type { SourceStatus } from '@holdfast/api/warm-standby';
import { runCli } from '../../tools/cluster/cli.ts';
import { chosen, measurement, type Run } from '../measurement.ts';
import { atMost } from '../results/figure.ts';
import { poll, RaftCluster, raftOptions } from '../rig/raft.ts';
import { SECRET_BODY, secretPath, VALUE } from '../rig/secrets.ts';
import { type Peer, peerOf, Server } from '../rig/server.ts';
import { alternate, type ReportFigure, secondsOf } from '../rig/turns.ts';
import { watchCpu, watchMemory } from '../rig/usage.ts';
import { openBao, vaultSnapshot as snapshotOf, type VaultSnapshot } from '../rig/vault-snapshot.ts';

export type Job = VaultSnapshot & { readonly run: Run; readonly secrets: number };
type Cost = Record<'seconds' | 'cpuUs' | 'rssMb' | 'anonymousMb', number>;

const SOURCE = 'sys/replication/dr/source';
const CHECKED_SECRETS = 100;
const CHANGED_SECRETS = 10;
const RESTORE_SECONDS_MAX = 600;
const RESTORE_MB_MAX = 1000;

const CASES = [
  { name: 'one node', measure: oneNode },
  { name: 'three nodes', measure: threeNodes },
  { name: 'warm standby', measure: warmStandby },
];

export const vaultSnapshot = measurement({
  about: "the restore of a snapshot in Vault's format, beside OpenBao; a cycle of a warm standby",
  sizes: { secrets: 1_000_000 },
  prepare: (run, { secrets }) => snapshotOf(run, secrets),
  async measure(run, { secrets }) {
    const job = { run, secrets, ...(await snapshotOf(run, secrets)) };
    for (const { name, measure } of chosen(run, CASES)) {
      run.say(name);
      await measure(job, name);
    }
  },
});

async function oneNode(job: Job, name: string): Promise<void> {
  const turn = async (peer?: Peer) => {
    await using server = await newServer(job, peer);
    if (!peer?.native) return await costOf(job, [server], () => restore(job, server));
    return await restoreNatively(job, server);
  };
  const peer = peerOf(job.run);
  report(await alternate(job.run, 1, turn, peer && { name: peer.name, turn: () => turn(peer) }), name, true);
}

async function threeNodes(job: Job, name: string): Promise<void> {
  const { run } = job;
  const options = raftOptions(run);
  const cluster = await RaftCluster.around(run, await Server.fresh(run, 'node-1', options), options);
  const active = await cluster.active();
  const others = cluster.servers.filter((server) => server !== active);
  const work = async () => {
    await restore(job, active, others);
    await cluster.healthy();
  };
  report(await alternate(run, 1, () => costOf(job, [active, ...others], work)), name, true);
  for (const { node } of cluster.servers) await node.stop();
}

async function warmStandby(job: Job, name: string): Promise<void> {
  const { run, keys, secrets } = job;
  await using source = await newServer(job, openBao());
  await restoreNatively(job, source);
  await using standby = await newServer(job);
  const status = async (): Promise<SourceStatus> => {
    const found: SourceStatus = (await standby.client.json('GET', 'sys/replication/dr/status')).data.source;
    if (!['starting', 'following', 'needs-keys'].includes(found.state)) throw new Error(found.summary);
    return found;
  };
  const cycle = async (begin: () => Promise<unknown>) => {
    const since = Date.now();
    await begin();
    await poll(async () => Date.parse((await status()).snapshot?.requested ?? '') >= since);
  };
  const enable = async () => {
    const { address, tls } = source.node;
    const settings = { addresses: [address], ca_cert: readFileSync(tls.caFile, 'utf8'), interval: '24h' };
    await standby.client.call('POST', `${SOURCE}/enable`, { ...settings, token: keys.token });
    await poll(async () => (await status()).state === 'needs-keys');
    await standby.client.call('POST', `${SOURCE}/key`, { key: keys.share });
  };
  const token = await operationToken(source);
  report(await alternate(run, 1, () => costOf(job, [standby], () => cycle(enable))), `${name}, first cycle`);
  for (const n of spread(CHANGED_SECRETS, secrets))
    await source.client.call('POST', secretPath(n), SECRET_BODY);
  const pull = () => standby.client.call('POST', SOURCE, { dr_operation_token: token });
  report(
    await alternate(run, 1, () => costOf(job, [standby], () => cycle(pull))),
    `${name}, ${CHANGED_SECRETS} changes`,
  );
}

async function operationToken({ client }: Server): Promise<string> {
  await client.call('PUT', 'sys/policy/dr', {
    policy: `path "${SOURCE}" { capabilities = ["update", "sudo"] }`,
  });
  const { auth } = await client.json('POST', 'auth/token/create-orphan', { type: 'batch', policies: ['dr'] });
  return auth.client_token;
}

export function newServer({ run }: Job, peer?: Peer): Promise<Server> {
  const ofPeer = peer && { peer, extraConfig: 'default_max_request_duration = "1h"' };
  return Server.fresh(run, peer ? 'peer' : 'server', { cores: run.cores.two, ...ofPeer });
}

export async function restore(job: Job, active: Server, others: readonly Server[] = []): Promise<void> {
  const env = active.node.clientEnv(active.keys.token);
  const { status, stderr } = await runCli(['operator', 'raft', 'snapshot', 'restore', '-force', job.file], {
    env,
  });
  if (status !== 0) throw new Error(stderr);
  for (const server of [active, ...others]) server.keys = job.keys;
  await active.unseal();
  await poll(async () => {
    const { restore: state } = await sealStatus(active);
    if (state?.state === 'failed') throw new Error(state.message);
    return state === undefined;
  });
  for (const server of others) {
    await poll(() =>
      server.unseal().then(
        async () => !(await sealStatus(server)).sealed,
        () => false,
      ),
    );
  }
  await mustServe(job, active);
}

function restoreNatively(job: Job, server: Server): Promise<Cost> {
  return costOf(job, [server], async () => {
    await server.client.call('POST', 'sys/storage/raft/snapshot-force', readFileSync(job.file));
    await poll(async () => (await sealStatus(server)).sealed);
    server.keys = job.keys;
    await server.unseal();
    await mustServe(job, server);
  });
}

export async function mustServe({ secrets }: Job, { client }: Server): Promise<void> {
  await poll(() => client.call('GET', 'secret/config').then(Boolean, () => false));
  for (const n of spread(CHECKED_SECRETS, secrets)) {
    if ((await client.json('GET', secretPath(n))).data.data.value !== VALUE)
      throw new Error(`${secretPath(n)} differs`);
  }
}

function sealStatus({ client }: Server) {
  return client.json('GET', 'sys/seal-status');
}

function spread(count: number, secrets: number): readonly number[] {
  return Array.from({ length: count }, (_, at) => Math.floor((at * (secrets - 1)) / (count - 1)));
}

/** The CPU time of all servers, and the memory of the first. */
export async function costOf(
  { secrets }: Job,
  servers: readonly [Server, ...Server[]],
  work: () => Promise<void>,
): Promise<Cost> {
  const [cpu, memory] = [watchCpu(...servers.map(({ pid }) => pid)), watchMemory(servers[0].pid)];
  return { seconds: await secondsOf(work), cpuUs: cpu(secrets), ...memory() };
}

function report(tell: ReportFigure<Cost>, name: string, hasTargets = false): void {
  tell('seconds', `${name}: duration`, 's', hasTargets ? atMost(RESTORE_SECONDS_MAX) : undefined);
  tell('cpuUs', `${name}: CPU per secret`, 'µs');
  tell('rssMb', `${name}: peak RSS`, 'MB', hasTargets ? atMost(RESTORE_MB_MAX) : undefined);
  tell('anonymousMb', `${name}: peak anonymous memory`, 'MB');
}
