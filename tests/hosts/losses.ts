/** Hosts that are destroyed, and the one command that protects the deployment again. */
import assert from 'node:assert/strict';
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { LAYOUT } from '../../server/src/deploy/layout.ts';
import { DR } from '../../tools/cluster/builder.ts';
import { eventually } from '../../tools/cluster/eventually.ts';
import type { Site } from '../../tools/cluster/site.ts';
import type { HostedPair } from './hosted-pair.ts';

async function rebuild(
  pair: HostedPair,
  servers: readonly Site[],
  ...flags: readonly string[]
): Promise<string> {
  const { deployment } = pair;
  await Promise.all(servers.map((server) => deployment.ship(server).then(() => server.node.start())));
  const output = await deployment.deploy('up', '-rebuild', ...flags);
  deployment.onCallToken = readFileSync(join(deployment.folder, LAYOUT.onCallToken), 'utf8').trim();
  return output;
}

async function assertProtected(pair: HostedPair): Promise<void> {
  await pair.isProtected();
  await pair.writers.assertNothingLost();
  const { data } = await pair.must('GET', `${DR}/status`);
  assert.deepEqual(data.known_secondaries, [pair.secondary.name]);
  await eventually(
    () => pair.doctor(),
    ({ status }) => status === 0,
  );
}

const destroy = (servers: readonly Site[]) => Promise.all(servers.map(({ node }) => node.retire()));

export type RestorePoint = { readonly time: string; forgetLaterWrites(): void };

/** Returns a point that has every acknowledged write, and that the backup covers. */
export async function backUp(pair: HostedPair): Promise<RestorePoint> {
  await pair.writers.stop();
  const time = new Date().toISOString();
  await pair.must('POST', 'app/data/later', { data: { time } });
  await pair.must('POST', `${DR}/backup/run/main`, {});
  await eventually(
    () => pair.must('GET', `${DR}/backup/status`),
    ({ data }) => data.backups[0].last_backup > time && !data.backups[0].running,
  );
  const forgetLaterWrites = pair.writers.mark();
  pair.writers.start();
  return { time, forgetLaterWrites };
}

export async function loseBothSites(
  pair: HostedPair,
  { time, forgetLaterWrites }: RestorePoint,
): Promise<void> {
  await pair.writers.stop();
  forgetLaterWrites();
  await destroy(pair.servers);
  pair.writers.start();
  [pair.primary, pair.secondary] = pair.deployment.sites;
  await rebuild(pair, pair.servers, `-time=${time}`);
  const later = await pair.writers.read('app/data/later');
  assert.notEqual(later.json.data?.data?.time, time);
  assert.ok(!pair.writers.statuses.has(403), 'a client has reached a cluster without its token');
  await assertProtected(pair);
}

/** The DR secondary takes over by itself. */
export async function losePrimarySite(pair: HostedPair): Promise<void> {
  await pair.writers.stop();
  await pair.isProtected();
  await eventually(
    () => pair.must('GET', `${DR}/status`),
    ({ data }) => data.protection.unconfirmed_records === 0,
  );
  await destroy(pair.primary.servers);
  [pair.primary, pair.secondary] = [pair.secondary, pair.primary];
  await eventually(
    () => pair.must('GET', `${DR}/status`),
    ({ data }) => data.cluster_name === pair.primary.name,
  );
  pair.writers.start();
  await rebuild(pair, pair.secondary.servers);
  await assertProtected(pair);
}

/** A host of the DR secondary gets a successor at `address`. */
export async function replaceHost(pair: HostedPair, address: string): Promise<void> {
  const { deployment, secondary, hosts } = pair;
  const old = await secondary.active();
  await old.node.retire();
  const output = await rebuild(pair, [await deployment.replace(old, address)]);
  assert.ok(output.includes(`remove the peer ${old.node.host}`), output);
  await Promise.all(pair.servers.map((server) => deployment.ship(server)));
  const balancer = hosts.balancer ?? assert.fail();
  cpSync(join(deployment.folder, LAYOUT.haproxy), balancer.pathOf('/etc/haproxy/haproxy.cfg'));
  await balancer.run('systemctl reload haproxy');
  await assertProtected(pair);
}
