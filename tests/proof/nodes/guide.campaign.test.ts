/** The five-step guide on two Raft clusters of three nodes, each with its own auto seal. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sized } from '../../../tools/campaign.ts';
import { startRaftCluster, staticSeal } from '../../../tools/cluster/builder.ts';
import type { Cluster } from '../../../tools/cluster/cluster.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { insist } from '../../../tools/cluster/site.ts';
import {
  demotePrimary,
  disablePrimary,
  enablePrimary,
  enableSecondary,
  promoteSecondary,
} from '../../acceptance/guide-steps.ts';
import { assertIntact, handOver, leaderOf, restartAll } from '../../acceptance/nodes/handover.ts';
import {
  addUsers,
  disableUnderWrites,
  logIn,
  recoverUnderWrites,
  startBackups,
} from '../../acceptance/nodes/mishaps.ts';
import { readSecrets, type Secrets, writeSecrets } from '../../acceptance/nodes/secrets.ts';

const SECRETS = sized({ gate: 1_000, proof: 2_000, full: 20_000 });
const SECRETS_PER_KEY = 50;

async function termOf(cluster: Cluster): Promise<number> {
  return (await insist(await cluster.serving(), 'sys/key-status', undefined, 'GET')).data.term;
}

test('the guide loses nothing, with recoveries under writes, and a key rotation and a restart of all nodes after each step', async (t) => {
  const start = (name: string) => {
    const extraConfig = staticSeal();
    return startRaftCluster(t, name, 3, { node: () => ({ extraConfig }) });
  };
  const [a, b] = await Promise.all([start('a'), start('b')]);
  const founder = await a.serving();
  await addUsers(founder);
  const [token, revoked] = [await logIn(founder, 'app'), await logIn(founder, 'app')];
  let secrets = await writeSecrets(founder, 'first', SECRETS, new Map(), token);
  await startBackups(t, founder);
  const recover = async (primary: Cluster, mount: string, acknowledged: Secrets) => {
    secrets = new Map([...secrets, ...acknowledged, ...(await recoverUnderWrites(primary, token, mount))]);
    await readSecrets(await primary.serving(), acknowledged, token);
  };

  let step = 0;
  const rotateAndRestart = async (primary: Cluster) => {
    console.log(`step ${++step} is done; rotating the key and restarting`);
    const active = await primary.serving();
    await insist(active, 'sys/rotate', {});
    const term = await termOf(primary);
    for (const folder of ['first', `step-${step}`])
      secrets = await writeSecrets(active, folder, SECRETS_PER_KEY, secrets, token);
    await Promise.all([a, b].map(restartAll));
    assert.equal(await termOf(primary), term);
  };

  const issuer = await a.serving();
  const activationToken = await enablePrimary(issuer);
  await insist(await b.serving(), 'sys/rotate', {});
  await rotateAndRestart(a);

  // The token must also work when its node is no longer the active one.
  if ((await a.serving()) === issuer) await handOver(a);
  await enableSecondary(await a.serving(), await b.serving(), activationToken);
  for (const site of b.servers) site.useKeysOf(founder);
  await insist(founder, 'auth/token/revoke', { token: revoked });
  await recover(a, 'payments', await disableUnderWrites(a, token, 'payments'));
  await rotateAndRestart(a);

  // This mount is lost on one site, and recovered on the other.
  const orders = await disableUnderWrites(a, token, 'orders');
  await settled(a, b);
  const untilPromotion = secrets;
  await promoteSecondary(await leaderOf(b));
  await rotateAndRestart(b);
  await recover(b, 'orders', orders);

  await demotePrimary(await leaderOf(a));
  await rotateAndRestart(b);

  await disablePrimary(await b.serving());
  await rotateAndRestart(b);

  // The demoted cluster has followed nobody, and still has what it served.
  await (await leaderOf(a)).promote(undefined, { force: true });
  for (const [cluster, held] of [
    [b, secrets],
    [a, untilPromotion],
  ] as const) {
    const active = await handOver(cluster);
    await readSecrets(active, held, token);
    assert.equal(await active.statusOf('secret/data/first/0', revoked), 403);
    await assertIntact(cluster);
    await settled(cluster);
  }
});
