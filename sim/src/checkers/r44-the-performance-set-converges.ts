import { primaryOf } from '../actors/performance/commands.ts';
import { secondaries } from '../actors/performance/operator.ts';
import { regionsApart } from '../actors/performance/settle.ts';
import { describeReply, succeeded } from '../world/api.ts';
import type { Fact } from '../world/history.ts';
import type { Machine } from '../world/machine.ts';
import { differenceOf, type PerformanceSet } from '../world/performance-set.ts';
import type { SetInvariant } from './checker.ts';

/** docs/formats/frames.md */
const DR_PONG = 12;
const POLLS_MAX = 15;
const POLL_MS = 1000;

/** The liveness phase enforces the deadline for the links to resume (actors/performance/settle.ts). */
export const R44: SetInvariant = {
  id: 'R44',
  sentence:
    "When the faults end, every performance secondary reaches the primary's data under its filter, byte for byte and without a wipe.",
  watch(set) {
    const { environment } = set;
    const violate = (text: string | undefined) => text && environment.violate('R44', text);
    /** By connection. A DR secondary must be advertised between any two heartbeats that its primary answers. */
    const drLinks = new Map<number, { readonly from: string; readonly to: string; isOmitted: boolean }>();
    return {
      sent(from, to, connection, frame) {
        if (frame[0] !== DR_PONG) return;
        if (drLinks.get(connection)?.isOmitted) violate(`${from} does not advertise its DR secondary ${to}`);
        drLinks.set(connection, { from, to, isOmitted: false });
      },
      performanceSent({ from, frame }) {
        if (frame.kind !== 'pong') return;
        for (const link of drLinks.values()) {
          const { address } = set.machine(link.to);
          if (link.from === from && !frame.addresses.some((each) => each.includes(address)))
            link.isOmitted = true;
        }
      },
      committed({ disk, fresh, current }) {
        const machine = set.machine(disk.name);
        if (current) for (const fact of fresh) violate(needlessDeletion(set, machine, fact));
      },
      async phaseEnded(phase) {
        if (phase === 'safety') return;
        let problem = await problemOf(set);
        for (let looks = 1; problem !== undefined && looks < POLLS_MAX; looks++) {
          await environment.scheduler.sleep(POLL_MS);
          problem = await problemOf(set);
        }
        violate(problem);
      },
    };
  },
};

/** A secondary deletes an entry of a mount that it always gets, although the primary has it. */
function needlessDeletion(set: PerformanceSet, machine: Machine, { record }: Fact): string | undefined {
  const deleted = record.ops.filter(({ key, value }) => value === undefined && set.mountOf(key) === 'all');
  if (deleted.length === 0 || set.modeOn(machine) !== 'secondary') return undefined;
  const followed = set.factOf(set.progressOn(machine)?.position?.hash ?? '');
  if (followed === undefined) return undefined;
  const region = set.regionOf({ name: followed.origin });
  const kept = deleted.find(
    ({ key }) => set.versionsAt(region, followed.hash, key).at(-1)?.value !== undefined,
  );
  return kept && `${machine.name} deletes ${kept.key}, which ${followed.origin} has`;
}

async function problemOf(set: PerformanceSet): Promise<string | undefined> {
  const primary = primaryOf(set);
  const apart = await regionsApart(set, primary);
  if (primary === undefined || apart.length > 0) return `${apart.join(' and ')} follow no primary`;
  for (const machine of secondaries(set, primary)) {
    const expected = set.dataOn(primary);
    for (const key of expected.keys()) {
      const mount = set.mountOf(key);
      if (mount && set.withheldSince(primary, set.regionOf(machine), mount)) expected.delete(key);
    }
    const key = differenceOf(expected, set.dataOn(machine), () => true);
    if (key !== undefined) return `${machine.name} differs from ${primary.name} in ${key}`;
    // A wipe would have deleted the token.
    const reply = await machine.call('read', 'all/always/old', { token: machine.rootTokens[0] });
    if (!succeeded(reply))
      return `${machine.name} does not serve its own root token: ${describeReply(reply)}`;
  }
  return undefined;
}
