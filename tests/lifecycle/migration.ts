/** A run whose clients start on a genuine Vault or OpenBao. The primary takes its data, its key shares and its root token. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { DR } from '../../tools/cluster/builder.ts';
import { eventually } from '../../tools/cluster/eventually.ts';
import { settled } from '../../tools/cluster/settled.ts';
import { saveSnapshot, startSource } from '../proof/convert/source.ts';
import type { Deployment } from './deployment.ts';
import { Server } from './server.ts';
import type { Migration } from './shapes.ts';

const ROUNDS_OF_WORK = 4;

export async function migrate(deployment: Deployment, { from, by }: Migration): Promise<void> {
  const { world, clients } = deployment;
  const { node, keys, rootToken } = await startSource(world, from, { shares: 3, threshold: 2 });
  const source = Object.assign(new Server(node), { keys, rootToken });
  await clients.populate(source);
  await work(deployment, source);
  await source.must('POST', 'sys/mounts/unsupported', { type: 'kubernetes' });
  await (by === 'restore' ? restore : promoteStandby)(deployment, source);
  const door = world.random.pick(deployment.primary.servers);
  await settled(deployment.primary);
  const { data } = await eventually(
    () => door.must('GET', 'sys/closed'),
    ({ data }) => data.mounts.length > 0,
  );
  assert.deepEqual([data.mounts.length, data.mounts[0].path, data.items], [1, 'unsupported/', []]);
  await door.must('DELETE', 'sys/mounts/unsupported');
}

async function work({ clients, world }: Deployment, source: Server): Promise<void> {
  for (let round = 0; round < ROUNDS_OF_WORK; round++) await clients.work(source, world.random);
  await source.must('POST', 'sys/rotate');
}

async function restore({ primary, world }: Deployment, source: Server): Promise<void> {
  const file = await saveSnapshot(source);
  await source.stop('SIGKILL');
  const door = world.random.pick(primary.servers);
  await door.command(
    'operator',
    'raft',
    'snapshot',
    'restore',
    '-force',
    '-replace-original',
    '-keep-closed',
    file,
  );
  primary.use(source.keys, source.rootToken);
  await door.unseal();
  await eventually(
    () => door.must('GET', 'sys/seal-status'),
    ({ restore }) => restore === undefined,
  );
  for (const server of primary.servers) await primary.unseal(server);
  await settled(primary);
}

async function promoteStandby(deployment: Deployment, source: Server): Promise<void> {
  const { primary } = deployment;
  const policy = 'path "sys/*" { capabilities = ["read", "update", "sudo"] }';
  await source.putPolicy('operator', policy);
  const batch = { type: 'batch', policies: ['operator'], no_parent: true };
  primary.drToken = await source.createToken(batch);
  const door = await primary.active();
  await door.must('POST', `${DR}/source/enable`, {
    addresses: source.node.address,
    ca_cert: readFileSync(source.node.tls.caFile, 'utf8'),
    token: source.rootToken,
    interval: '2s',
  });
  for (const key of source.keys.slice(0, primary.threshold))
    await door.must('POST', `${DR}/source/key`, { key }, { token: '' });
  await caughtUp(door);
  primary.use(source.keys, source.rootToken);
  await primary.unsealStandbys(door);
  await work(deployment, source);
  await caughtUp(door);
  await source.stop('SIGKILL');
  await (await primary.active()).promote(primary.drToken);
  primary.drToken = undefined;
}

/** Waits until the RPO says that the warm standby has all that the source has now. */
async function caughtUp(standby: Server): Promise<void> {
  const since = performance.now();
  await eventually(
    async () => ({ waitedSeconds: (performance.now() - since) / 1000, status: await standby.drStatus() }),
    ({ waitedSeconds, status }) => (status.lag_seconds ?? Infinity) < waitedSeconds,
  );
}
