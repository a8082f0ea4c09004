/** The end of every run: after a full restart, each node of the primary and of the promoted secondary serves all that clients hold. */
import assert from 'node:assert/strict';
import { DR } from '../../tools/cluster/builder.ts';
import { settled } from '../../tools/cluster/settled.ts';
import { withCloudUser } from './cloud-check.ts';
import type { Cluster } from './cluster.ts';
import type { Deployment } from './deployment.ts';
import type { Server } from './server.ts';
import type { Step } from './step.ts';
import { follow } from './steps/follow.ts';
import { checkPlugins, revokePluginLeases } from './steps/plugins.ts';
import { upgrade } from './steps/upgrade.ts';

const STEP_DOWNS_MAX = 40;

/** What a run still needs for two running clusters of the build under test. */
export function* remainingSteps(deployment: Deployment): Generator<Step> {
  if (deployment.secondary === undefined) yield follow;
  while (deployment.clusters().some(({ software }) => software.isReleased)) yield upgrade;
}

export async function finalCheck(deployment: Deployment): Promise<void> {
  const { clients, performance } = deployment;
  const readAll = (server: Server) => clients.verify(server, clients.model.all());
  await Promise.all(deployment.running().map((cluster) => cluster.stop()));
  await Promise.all(deployment.running().map((cluster) => cluster.resume()));
  await onEachAsActive(deployment.primary, readAll);
  await deployment.settle();
  if (performance) await onEachAsActive(performance, () => deployment.verifyPerformance(clients.model.all()));
  await merkleCheck(deployment.other);

  await withCloudUser(deployment, async () => {
    await deployment.primary.stop();
    await deployment.workflow('failover');
    deployment.swap();
  });
  await clients.work(await deployment.primary.active(), deployment.world.random);
  await onEachAsActive(deployment.primary, readAll);
  await deployment.settle();
  await checkPlugins(deployment);
  await revokePluginLeases(deployment);
}

async function onEachAsActive(cluster: Cluster, check: (server: Server) => Promise<void>): Promise<void> {
  await settled(cluster);
  const waiting = new Set(cluster.servers);
  for (let turn = 0; turn < STEP_DOWNS_MAX; turn++) {
    const active = await cluster.active();
    if (waiting.delete(active)) {
      await check(active);
      await merkleCheck(cluster);
    }
    if (waiting.size === 0) return;
    await cluster.stepDown();
  }
  assert.fail(`never became active: ${[...waiting].map(({ node }) => node.name)}`);
}

async function merkleCheck(cluster: Cluster): Promise<void> {
  const path = `${cluster.drToken === undefined ? 'sys/replication' : `${DR}/secondary`}/merkle-check`;
  const { data } = await cluster.operate('POST', path, {});
  assert.ok(
    data.merkle_corruption_report.corrupted_root === false,
    `${cluster.name}: merkle-check: ${JSON.stringify(data)}`,
  );
}
