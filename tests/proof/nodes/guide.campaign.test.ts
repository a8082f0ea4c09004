/** The five-step guide on two Raft clusters of three nodes, each with its own auto seal. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sized } from '../../../tools/campaign.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import {
  demotePrimary,
  disablePrimary,
  enablePrimary,
  enableSecondary,
  promoteSecondary,
} from '../../acceptance/guide-steps.ts';
import { insist } from '../../acceptance/nodes/cluster.ts';
import { assertIntact, handOver, leaderOf, restartAll } from '../../acceptance/nodes/handover.ts';
import {
  addUsers,
  disableUnderWrites,
  logIn,
  recoverUnderWrites,
  startBackups,
} from '../../acceptance/nodes/mishaps.ts';
import { type RaftSites, startRaftCluster } from '../../acceptance/nodes/raft-cluster.ts';
import { readSecrets, type Secrets, writeSecrets } from '../../acceptance/nodes/secrets.ts';
import { promote, staticSeal } from '../../acceptance/site.ts';

const SECRETS = sized({ gate: 1_000, proof: 20_000 });
const SECRETS_PER_KEY = 50;

async function termOf(cluster: RaftSites): Promise<number> {
  return (await insist(await cluster.active(), 'sys/key-status', undefined, 'GET')).data.term;
}

test('the guide loses nothing, with recoveries under writes, and a key rotation and a restart of all nodes after each step', async (t) => {
  const start = (name: string) => {
    const extraConfig = staticSeal();
    return startRaftCluster(t, name, 3, { node: () => ({ extraConfig }) });
  };
  const [a, b] = await Promise.all([start('a'), start('b')]);
  const founder = await a.active();
  await addUsers(founder);
  const [token, revoked] = [await logIn(founder, 'app'), await logIn(founder, 'app')];
  let secrets = await writeSecrets(founder, 'first', SECRETS, new Map(), token);
  await startBackups(t, founder);
  const recover = async (primary: RaftSites, mount: string, acknowledged: Secrets) => {
    secrets = new Map([...secrets, ...acknowledged, ...(await recoverUnderWrites(primary, token, mount))]);
    await readSecrets(await primary.active(), acknowledged, token);
  };

  let step = 0;
  const rotateAndRestart = async (primary: RaftSites) => {
    console.log(`step ${++step} is done; rotating the key and restarting`);
    const active = await primary.active();
    await insist(active, 'sys/rotate', {});
    const term = await termOf(primary);
    for (const folder of ['first', `step-${step}`])
      secrets = await writeSecrets(active, folder, SECRETS_PER_KEY, secrets, token);
    await Promise.all([a, b].map(restartAll));
    assert.equal(await termOf(primary), term);
  };

  const issuer = await a.active();
  const activationToken = await enablePrimary(issuer);
  await insist(await b.active(), 'sys/rotate', {});
  await rotateAndRestart(a);

  // The token must also work when its node is no longer the active one.
  if ((await a.active()) === issuer) await handOver(a);
  await enableSecondary(await a.active(), await b.active(), activationToken);
  for (const site of b.sites) site.useKeysOf(founder);
  await insist(founder, 'auth/token/revoke', { token: revoked });
  await recover(a, 'payments', await disableUnderWrites(a, token, 'payments'));
  await rotateAndRestart(a);

  // This mount is lost on one site, and recovered on the other.
  const orders = await disableUnderWrites(a, token, 'orders');
  await settled(a.sites, b.sites);
  const untilPromotion = secrets;
  await promoteSecondary(await leaderOf(b));
  await rotateAndRestart(b);
  await recover(b, 'orders', orders);

  await demotePrimary(await leaderOf(a));
  await rotateAndRestart(b);

  await disablePrimary(await b.active());
  await rotateAndRestart(b);

  // The demoted cluster has followed nobody, and still has what it served.
  await promote(await leaderOf(a), undefined, { force: true });
  for (const [cluster, held] of [
    [b, secrets],
    [a, untilPromotion],
  ] as const) {
    const active = await handOver(cluster);
    await readSecrets(active, held, token);
    assert.equal(
      (await active.call('GET', 'secret/data/first/0', undefined, { token: revoked })).status,
      403,
    );
    await assertIntact(cluster);
    await settled(cluster.sites);
  }
});
