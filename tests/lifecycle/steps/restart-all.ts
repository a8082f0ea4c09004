/** All nodes of a cluster stop cleanly, together or one by one, and start again. */
import assert from 'node:assert/strict';
import type { Step } from '../step.ts';

const POLICY = 'sys/policies/acl/expiring';

export const restartAll: Step = {
  name: 'restart-all',
  onRelease: true,
  async run(deployment, random) {
    const server = () => deployment.primary.servers[0] ?? assert.fail('the primary has no node');
    const { status, text } = await server().insist('POST', POLICY, { policy: '#', ttl: '24h' });
    // A secondary that is down blocks the first use.
    assert.ok(status === 204 || text.includes('cannot use the feature'), text);
    await deployment.onSome(random, async (cluster, own) => {
      if (own.chance(0.7)) await cluster.stop();
      else for (const one of cluster.servers) await one.stop();
      await cluster.resume();
    });
    if (status !== 204) return;
    const headers = { 'content-type': 'application/merge-patch+json' };
    await server().must('PATCH', POLICY, { policy: '# patched' }, { headers });
    assert.ok((await server().must('GET', POLICY)).data.expiration);
  },
};
