/** `operator dr grace`: leases that a crash failover keeps alive for a while. */
import { utcOf } from '@holdfast/api/time';
import { exactly } from '../../../arguments.ts';
import { command } from '../../../command.ts';
import { type TreeMap, textOf } from '../../../output/tree.ts';
import { awaitWithProgress, printResponse, rowsOf, rowsTable } from './rows.ts';

const GRACE = 'sys/replication/dr/grace';

export const drGrace = command({
  name: 'operator dr grace',
  synopsis: 'Lists leases in their grace period after a failover',
  help: `
Usage: {program} operator dr grace [options]

  After an unplanned failover a lease may appear expired because its renewal
  was lost. Such a lease stays valid and renewable for at most the length of
  the outage.

      $ {program} operator dr grace

  Revoke the expired ones now:

      $ {program} operator dr grace -end
`,
  flags: { end: { kind: 'bool', usage: 'End the grace period now.' } },
  output: ['format'],
  async run(call) {
    exactly(0, call.args);
    const client = await call.connect();
    if (call.flags.end) await awaitWithProgress(call, 'Error ending the grace period', client.delete(GRACE));
    await printResponse(call, 'Error reading the grace period', client.read(GRACE), graceText);
  },
});

function graceText(data: TreeMap): readonly (string | false)[] {
  if (data.get('active') !== true) return ['No grace period is active: leases expire normally.'];
  const time = (field: string) => utcOf(textOf(data.get(field)));
  return [
    `The loss window runs from ${time('window_start')} to ${time('window_end')}.\nThe grace period ends by ${time('ends')}.`,
    rowsTable(rowsOf(data.get('leases')), {
      lease_id: 'Lease',
      expire_time: 'Expires',
      grace_until: 'Grace Until',
    }) || 'No lease is affected.',
    data.get('truncated') === true && 'The list is truncated: more leases are in the grace period.',
  ];
}
