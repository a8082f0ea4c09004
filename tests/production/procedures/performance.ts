/** The pair is a performance primary, and both of its sites are lost. It returns as a performance secondary. */

import assert from 'node:assert/strict';
import { chmodSync, copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Cleanup, PERFORMANCE } from '../../../tools/cluster/builder.ts';
import type { Cluster } from '../../../tools/cluster/cluster.ts';
import { hostsOutside } from '../../../tools/cluster/production/on-kubernetes.ts';
import { Deployment } from '../../../tools/cluster/production.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { type OnCall, PATIENT } from '../on-call.ts';

const OTHER_CA = '/etc/holdfast/other-ca.pem';

export async function performancePrimaryIsLost(call: OnCall, t: Cleanup): Promise<void> {
  const { primary, deployment, writers } = call;
  const region = await addRegion(call, t);
  await call.watch(region, 'operator performance readiness', /link/);
  await call.run(region, 'operator performance doctor');
  await region.stop('SIGKILL');
  const lost = await writers.nextWrite();
  await writers.stop();
  await Promise.all(deployment.sites.map((site) => site.stop('SIGKILL')));
  await region.resume();

  assert.match(await call.run(region, `read ${PERFORMANCE}/readiness`), /complete_until/);
  await call.run(region, `write -f ${PERFORMANCE}/secondary/promote`);
  await Promise.all(deployment.sites.map((site) => site.resume()));
  writers.start();
  await call.watch(primary, `read ${PERFORMANCE}/status`, /fenced/);
  const token = await call.run(
    region,
    `write -field=token ${PERFORMANCE}/primary/rejoin-token id=${primary.name}`,
  );
  await call.run(primary, `write ${PERFORMANCE}/secondary/update-primary token=${token}`);
  await streams(call, primary);
  assert.equal((await writers.read(lost)).status, 404);

  await call.run(region, 'operator performance put-back -yes -all');
  const { data } = JSON.parse(await call.run(primary, `read -format=json ${PERFORMANCE}/stranded`));
  await call.run(primary, `delete ${PERFORMANCE}/stranded/${data.sets[0].id}`);
  for (const cluster of [primary, region]) await call.run(cluster, `read ${PERFORMANCE}/retained`);
}

/** The performance secondary is the first site of another deployment, which has its own CA. */
async function addRegion(call: OnCall, t: Cleanup): Promise<Cluster> {
  const { primary, deployment } = call;
  const hasPods = deployment.sites.some((site) => deployment.podsOf(site) !== undefined);
  const other = await Deployment.create(t, {
    names: ['virginia', 'oregon'],
    description: PATIENT,
    ...(hasPods && { network: hostsOutside(2) }),
  });
  const [region] = other.sites;
  shipCa(deployment, region);
  await other.start(region);
  await region.initialize();
  await settled(region);

  await call.askAdministrator(`write -f ${PERFORMANCE}/primary/enable`);
  const token = await call.askAdministrator(
    `write -field=wrapping_token ${PERFORMANCE}/primary/secondary-token id=${region.name}`,
  );
  await call.run(region, `write ${PERFORMANCE}/secondary/enable token=${token} ca_file=${OTHER_CA}`, {
    token: region.token,
  });
  region.use(primary.keys, deployment.onCallToken, primary.threshold);
  await call.acceptedBy(region);
  await streams(call, region);
  await settled(primary, region);
  return region;
}

function shipCa({ caFile }: Deployment, to: Cluster): void {
  for (const { node } of to.servers) {
    copyFileSync(caFile, join(node.folder, OTHER_CA));
    chmodSync(join(node.folder, OTHER_CA), 0o644);
  }
}

function streams(call: OnCall, secondary: Cluster): Promise<void> {
  return call.watch(secondary, `read -field=state ${PERFORMANCE}/status`, /^stream-wals$/);
}
