/** The routine changes of docs/kubernetes.md. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect } from 'node:tls';
import { OUTSIDE } from '../../tools/cluster/kubernetes/outside.ts';
import { NEVER_MS, until } from '../../tools/cluster/node.ts';
import type { PodNode } from '../../tools/cluster/production/pods.ts';
import type { OnCall } from '../production/on-call.ts';
import { podSites, podsOf, restartsOf, uidsOf } from './pods-of.ts';

export async function doctorPasses(call: OnCall): Promise<void> {
  for (const site of call.deployment.sites)
    await call.watch(site, 'operator dr doctor -strict -description=deployment.hcl', /^nodes +go/m);
}

export async function certificatesAreRenewed(call: OnCall): Promise<void> {
  const pods = podsOf(...call.deployment.sites);
  const containers = async () => [await uidsOf(pods), await Promise.all(pods.map(restartsOf))];
  const before = await containers();
  const serials = await Promise.all(pods.map(serialShownBy));
  await call.deployment.deploy('generate', '-renew');
  for (const site of podSites(call)) await site.applySecret();
  for (const pod of pods) {
    const { serialNumber } = new X509Certificate(readFileSync(pod.tls.certFile));
    assert.ok(!serials.includes(serialNumber));
    await until(
      `${pod.disk} shows the new certificate`,
      async () => (await serialShownBy(pod)) === serialNumber,
    );
  }
  assert.deepEqual(await containers(), before);
  await doctorPasses(call);
}

export async function descriptionIsChanged(call: OnCall): Promise<void> {
  await call.deployment.redescribe('config {', 'config {\nenable_response_header_hostname = true\n');
  await rollOut(call);
  for (const pod of podsOf(...call.deployment.sites))
    assert.equal((await pod.call('GET', 'sys/health')).headers['x-vault-hostname'], pod.name);
  await doctorPasses(call);
}

/** Kubernetes replaces one pod after the other. */
async function rollOut(call: OnCall): Promise<void> {
  for (const site of podSites(call)) {
    await site.apply();
    await site.kubectl('rollout', 'status', 'statefulset/vault', `--timeout=${3 * NEVER_MS}ms`);
    await call.writers.nextWrite();
  }
}

async function serialShownBy(pod: PodNode): Promise<string | undefined> {
  const target = { host: (await pod.pod()).status.podIP, port: pod.apiPort, localAddress: OUTSIDE.observer };
  const socket = connect({ ...target, ca: readFileSync(pod.tls.caFile), servername: pod.site.host });
  await once(socket, 'secureConnect');
  const serial = socket.getPeerX509Certificate()?.serialNumber;
  socket.destroy();
  return serial;
}
