/** `operator dr safety`: the write lease and synchronous mode of a primary. */
import type {
  AnyStatus,
  DurabilityStatus,
  SuspensionStatus,
  WriteLeaseStatus,
} from '@holdfast/api/dr-status';
import { OVERRIDES } from '@holdfast/api/overrides';
import { utcOf } from '@holdfast/api/time';
import { exactly } from '../../../arguments.ts';
import { command } from '../../../command.ts';
import { Failure } from '../../../failure.ts';
import { durationText } from '../../../flags/duration.ts';
import { columns } from '../../../output/table.ts';
import { textsOf } from '../../../output/tree.ts';
import { toPlain } from './responses.ts';
import { printResponse, rowsOf, rowsTable } from './rows.ts';

const SAFETY = 'sys/replication/dr/safety';

export const drSafety = command({
  name: 'operator dr safety',
  synopsis: 'Shows or suspends the write lease and synchronous mode',
  help: `
Usage: {program} operator dr safety [options] [MOUNT...]

  With a write lease or synchronous replication, a primary refuses writes
  while its secondaries are unreachable. By default it continues without
  them. Show the mode of replication, and the state of both options:

      $ {program} operator dr safety

  Accept writes without the secondaries until they have caught up. To avoid
  split brain, first make sure that none of them was promoted:

      $ {program} operator dr safety -suspend

  Suspend only for the given mounts, and keep all others synchronous:

      $ {program} operator dr safety -suspend secret/ auth/userpass/
`,
  flags: {
    resume: { kind: 'bool', usage: 'End a suspension now.' },
    suspend: { kind: 'bool', usage: OVERRIDES.suspend },
  },
  output: ['format'],
  async run(call) {
    const { resume, suspend } = call.flags;
    if (!suspend) exactly(0, call.args);
    if (resume && suspend) throw new Failure(1, 'Specify either -suspend or -resume');
    const client = await call.connect();
    const answer =
      resume || suspend
        ? client.write(
            `${SAFETY}/${resume ? 'resume' : 'suspend'}`,
            call.args.length > 0 ? { mounts: call.args } : null,
          )
        : client.read(SAFETY);
    await printResponse(call, 'Error with the write lease and synchronous mode', answer, (data) => [
      columns(safetyRows(toPlain<AnyStatus>(data))) ||
        'Neither a write lease nor synchronous mode is enabled.',
      textsOf(data.get('suspended_mounts')).length > 0 &&
        `The suspension covers only ${textsOf(data.get('suspended_mounts')).join(', ')}`,
      rowsTable(rowsOf(data.get('mounts')), { path: 'Mount', durability: 'Durability' }),
    ]);
  },
});

/** Returns table rows for the mode of replication, the write lease and a suspension, as far as `status` reports them. */
export function safetyRows(status: AnyStatus): [string, string][] {
  const { write_lease, durability, safety_suspended, promotion_wait_ms: waitMs = 0 } = status;
  const rows: [string, string][] = [];
  if (status.durability_mode) rows.push(['Replication', status.durability_mode.summary]);
  if (write_lease) rows.push(['Write Lease', leaseText(write_lease)]);
  if (durability) rows.push(['Synchronous Mode', durabilityText(durability)]);
  if (safety_suspended) rows.push(['Suspended', suspensionText(safety_suspended)]);
  if (waitMs > 0)
    rows.push(['Write Lease', `granted: a promotion waits ${Math.ceil(waitMs / 1000)}s for it to expire`]);
  return rows;
}

function leaseText(lease: WriteLeaseStatus): string {
  const { state } = lease;
  if (state === 'unneeded') return 'unneeded: no secondary could be promoted';
  // Only a witness keeps the lease held without any grant.
  const by = lease.granted_by.join(', ') || (state === 'held' ? 'the witness' : 'no secondary');
  const terms = `${lease.require_secondaries} required, ttl ${durationText(lease.ttl_ms)}`;
  const refused = lease.stop_reads ? 'reads and writes' : 'writes';
  return `${state === 'lapsed' ? `LAPSED, ${refused} are refused` : state}: granted by ${by} (${terms})`;
}

function durabilityText(durability: DurabilityStatus): string {
  const { state } = durability;
  const following = durability.following.join(', ') || 'no secondary';
  const terms = `${durability.required_secondaries} required, default ${durability.default}`;
  return `${state === 'blocked' ? 'BLOCKED, synchronous writes are refused' : state}: followed by ${following} (${terms})`;
}

function suspensionText(suspension: SuspensionStatus): string {
  if (suspension.lease_only)
    return `the write lease, by a promotion without the witness at ${utcOf(suspension.time)}, until the witness or the former primary confirms it`;
  const by = suspension.reason === 'promotion' ? 'the promotion' : 'an operator';
  return `${suspension.partial ? 'for selected mounts ' : ''}by ${by} at ${utcOf(suspension.time)}, until the secondaries have caught up`;
}
