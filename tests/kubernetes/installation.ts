/** What must hold for a new deployment, and for the network that the other procedures rely on. */
import assert from 'node:assert/strict';
import type { PodNode } from '../../tools/cluster/production/pods.ts';
import type { OnCall } from '../production/on-call.ts';
import { podSites, podsOf, restartsOf } from './pods-of.ts';
import { doctorPasses } from './second-day.ts';

export async function isInstalled(call: OnCall): Promise<void> {
  const pods = podsOf(...call.deployment.sites);
  const [from = assert.fail()] = pods;
  for (const pod of pods) {
    assert.equal(await restartsOf(pod), 0, await pod.log());
    const ip = (await pod.pod()).status.podIP;
    if (pod !== from)
      assert.equal(await connects(from, ip), pod.site === from.site, `${from.disk} to ${pod.disk}`);
  }
  const direct = from.site.clientOf((await from.pod()).status.podIP);
  await assert.rejects(
    from.site.call('GET', 'sys/health', undefined, { ...direct, timeoutMs: 1000 }),
    /no answer/,
  );
  for (const site of podSites(call)) {
    assert.ok(await connects(from, site.host));
    await site.kubernetes.helm('test', 'vault', `--namespace=${site.name}`);
  }
  await doctorPasses(call);
}

async function connects({ site, name }: PodNode, host: string): Promise<boolean> {
  const probe = `nc -w 1 ${host} 8201 -e /bin/true; echo $?`;
  return (await site.kubectl('exec', name, '--', 'sh', '-c', probe)).trim() === '0';
}
