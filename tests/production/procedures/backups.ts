/** Recoveries from the backups that `deploy up` has configured. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { LAYOUT } from '../../../server/src/deploy/layout.ts';
import type { Cluster } from '../../../tools/cluster/cluster.ts';
import { until } from '../../../tools/cluster/node.ts';
import type { OnCall } from '../on-call.ts';
import { Writers } from '../writers.ts';
import { arm } from './failover.ts';
import { replaceSecondary, startEmpty } from './guide.ts';

export async function itemWasDeleted(call: OnCall): Promise<void> {
  const { primary, deployment, writers } = call;
  await call.askAdministrator('secrets enable -path=payments kv-v2');
  await call.askAdministrator('namespace create team');
  await call.askAdministrator('secrets enable -namespace=team kv');
  await call.askAdministrator('write team/kv/app owner=team');
  const [one, another] = [await writers.nextWrite(), await writers.nextWrite()];
  const time = await markTime();

  const payments = new Writers(deployment, writers.token, 'payments');
  await payments.nextWrite();
  payments.start();
  await call.askAdministrator('secrets disable payments').finally(() => payments.stop());
  await call.askAdministrator('namespace delete team');
  for (const path of [one, another]) await call.askAdministrator(`kv metadata delete ${kvPath(path)}`);

  await call.watch(primary, 'operator dr deleted', /^(?=.*payments\/)(?=.*team\/)/s);
  assert.match(await call.run(primary, 'recover -list'), /^payments\/ /m);
  await call.run(primary, 'recover -yes payments/');
  await payments.assertNothingLost();
  await call.run(primary, 'recover -yes team/');
  await call.askAdministrator('secrets disable -namespace=team kv');
  await call.run(primary, 'recover -yes team/kv/');
  assert.equal(await call.askAdministrator('read -field=owner team/kv/app'), 'team');

  const changes = await call.run(primary, `operator dr backup changes -time=${time} -created=false`);
  assert.ok(changes.includes(one.slice(one.lastIndexOf('/'))), changes);
  assert.match(await call.run(primary, `recover -list -time=${time}`), /^apps\/\S+ +secret +deleted /m);
  await call.run(primary, `recover -time=${time} ${kvPath(one)}`);
  assert.deepEqual([(await writers.read(one)).status, (await writers.read(another)).status], [200, 404]);
  await call.run(primary, `recover -time=${time} -yes apps/`);
}

export async function goBackInTime(call: OnCall): Promise<void> {
  const { primary, writers } = call;
  const token = await call.logIn();
  const earlier = await writers.nextWrite();
  const time = await markTime();
  const later = await writers.nextWrite();
  await call.run(primary, 'token revoke -self', { token });
  await call.run(primary, 'operator dr backup run');

  await call.run(primary, `operator dr backup restore -dry-run -time=${time}`);
  assert.equal((await writers.read(later)).status, 200);
  await call.run(primary, `operator dr backup restore -time=${time} -yes`);
  assert.equal((await writers.read(later)).status, 404);
  assert.equal((await writers.read(earlier)).status, 200);
  assert.equal((await writers.read(earlier, token)).status, 403);
  await call.run(primary, 'operator dr put-back -yes -all');
  for (const { id } of (await call.json(primary, 'operator dr stranded')).sets)
    await call.run(primary, `operator dr stranded -yes -drop ${id}`);
}

export async function backupsAreFailing(call: OnCall): Promise<void> {
  const { primary, deployment } = call;
  const fault = await deployment.breakBackups();
  // Both runs only spare the wait for the schedule.
  assert.notEqual((await call.attempt(primary, 'operator dr backup run -full')).status, 0);
  await call.isSentTo(primary, 'backups-are-failing');
  const problem = new RegExp(`^Problem: +The backup "main" has failed: ${fault.error}`, 'm');
  await call.watch(primary, 'operator dr status -brief', problem);
  await call.watch(primary, 'operator dr doctor', /^backups +warn/m);
  await fault.repair();
  await call.run(primary, 'operator dr backup run -full');
}

export async function sitesAreDestroyed(call: OnCall): Promise<void> {
  const { deployment, writers } = call;
  // A rekey in an earlier procedure may have outdated the shares in the directory, so the key holders supply theirs.
  for (const [at, share] of call.primary.keys.entries())
    writeFileSync(join(deployment.folder, LAYOUT.keyShare(at + 1)), share);
  const rebuild = async (sites: readonly Cluster[], token: string) => {
    await Promise.all(sites.map((site) => site.stop('SIGKILL')));
    for (const server of sites.flatMap(({ servers }) => servers)) deployment.wipe(server);
    await Promise.all(sites.map((site) => deployment.start(site)));
    // The primary may have no active node, and the command uses no address but those of the description.
    await call.run(call.primary.servers[0] ?? assert.fail(), 'operator deploy up -rebuild deployment.hcl', {
      token,
    });
  };
  await rebuild([call.secondary], call.primary.token);
  await writers.stop();
  await call.run(call.primary, 'operator dr backup run');
  await rebuild(deployment.sites, '');
  [call.primary, call.secondary] = deployment.sites;
  writers.start();
}

export async function everyClusterIsLost(call: OnCall): Promise<void> {
  const { primary, secondary, deployment, writers } = call;
  await arm(call);
  // Writes after the last backup are lost with the clusters.
  await writers.stop();
  await call.run(primary, 'operator dr backup run');
  await Promise.all(deployment.sites.map((site) => site.stop('SIGKILL')));
  writers.start();

  const token = await startEmpty(call, primary);
  const from = `-from=${deployment.backupLocation}`;
  await call.run(primary, `operator dr backup list ${from}`, { token });
  await call.run(primary, `operator dr backup restore -force -replace-original ${from} -yes`, { token });
  primary.use(secondary.keys, secondary.token, secondary.threshold);
  await call.run(primary, 'operator dr safety -suspend');
  await call.run(primary, 'operator dr auto-failover configure -mode=off');
  await writers.nextWrite();
  assert.equal((await writers.read('auth/token/lookup-self', token)).status, 403);

  await call.run(primary, `write sys/replication/dr/primary/revoke-secondary id=${secondary.name}`);
  await replaceSecondary(call);
}

/** Returns a whole second that lies after all earlier writes, and before all later ones. */
async function markTime(): Promise<string> {
  const time = Math.ceil((Date.now() + 1) / 1000) * 1000;
  await until('that second has passed', async () => Date.now() > time + 1000);
  return new Date(time).toISOString().replace('.000', '');
}

function kvPath(path: string): string {
  return path.replace('/data/', '/');
}
