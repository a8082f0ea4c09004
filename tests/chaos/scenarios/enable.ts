/** Enables a DR secondary while its status is polled: every request gets a response, and the responses are consistent (R9). */

import { activate } from '../../../tools/cluster/builder.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { assertNoComplaints, checkEqual } from '../check.ts';
import type { Scenario } from '../scenario.ts';
import { Wire } from '../wire.ts';

const MODES: ReadonlySet<string> = new Set(['disabled', 'bootstrapping', 'secondary']);

export const watchedEnableScenario: Scenario = {
  name: 'watched-enable',
  covers: 'R9 R14',
  about: 'status and health of a cluster are asked without a pause while it becomes a standby',
  rounds: 6,
  async run(world, rounds) {
    const a = await world.addSite('a');
    await a.site.mountSecrets();
    const complaints: string[] = [];
    let answers = 0;
    for (let round = 0; round < rounds; round++) {
      const b = await world.addSite(`b${round}`);
      const token = await a.site.activationToken(`b${round}`);
      const wire = new Wire({ address: b.clients.address, caFile: b.site.node.tls.caFile });
      const stop = world.inBackground(async () => {
        const status = await wire.call('GET', 'sys/replication/dr/status', '');
        if (status.status !== 200 || !MODES.has(status.json.data.mode))
          complaints.push(`status: ${status.status} ${status.text.slice(0, 100)}`);
        const health = await wire.call('GET', 'sys/health', '');
        if (![200, 472].includes(health.status)) complaints.push(`health: ${health.status}`);
        const seal = await wire.call('GET', 'sys/seal-status', '');
        if (seal.status !== 200 || seal.json.sealed !== false)
          complaints.push(`seal-status: ${seal.status} ${seal.text.slice(0, 100)}`);
        const leader = await wire.call('GET', 'sys/leader', '');
        if (leader.status !== 200) complaints.push(`leader: ${leader.status}`);
        answers += 4;
      });
      await activate(a.site, b.site, token);
      await settled(a.site, b.site);
      await stop();
      wire.close();
      await checkEqual(world, a.site, b.site);
      world.tally.cycles += 1;
      await b.site.node.stop('SIGKILL');
    }
    assertNoComplaints(complaints);
    return `${answers} answers while standbys were enabled, none of them out of place`;
  },
};
