/** Exports the primary through any of its nodes, and returns to it: before the export has completed, or afterwards. */
import assert from 'node:assert/strict';
import { until } from '../../../tools/cluster/node.ts';
import { decodeModern } from '../../../tools/cluster/site.ts';
import { ExportSteps } from '../../acceptance/export-steps.ts';
import type { Cluster } from '../cluster.ts';
import type { Server } from '../server.ts';
import type { Step } from '../step.ts';

export const exportData: Step = {
  name: 'export',
  obstacle: ({ hasSecondary }) => !hasSecondary && 'the former primary is down',
  async run({ primary, clients }, random) {
    const completes = random.chance(0.5);
    const server = random.pick(primary.servers);
    const token = await generateRoot(primary, server);
    const steps = await ExportSteps.read(server, token, primary);
    const path = `secret/data/${clients.constantSecret(random)}`;
    assert.match((await server.call('POST', path, { data: {} })).text, /takes no writes/);
    await server.must('GET', path);
    const { uuid } = await server.read('sys/mounts/secret', token);
    assert.notDeepEqual(await (await steps.download()).list(`logical/${uuid}/`), []);
    if (completes) {
      await steps.complete();
      for (const one of primary.servers) assert.match((await one.call('GET', path)).text, /was exported/);
    }
    await steps.cancel(completes);
    for (const one of primary.servers)
      await until(`${one.node.name} serves again`, async () => (await one.statusOf(path)) === 200);
    await server.must('POST', 'auth/token/revoke-self', {}, { token });
  },
};

/** A production deployment has no root token. */
async function generateRoot({ keys, threshold }: Cluster, server: Server): Promise<string> {
  const { nonce, otp } = await server.must('PUT', 'sys/generate-root/attempt', {});
  let encoded = '';
  for (const key of keys.slice(0, threshold))
    encoded = (await server.must('PUT', 'sys/generate-root/update', { nonce, key })).encoded_token;
  return decodeModern(encoded, otp);
}
