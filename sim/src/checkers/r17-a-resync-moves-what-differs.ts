import { RowKeys } from '@holdfast/core/storage/ledger/layout/rows';
import type { World } from '../world/world.ts';
import type { Invariant } from './checker.ts';
import { frameIn } from './frames.ts';

const ENTRIES = 19;
/** What a resynchronization may send twice because it was written again meanwhile, in entries. */
const SLACK_ENTRIES = 8;

export const R17: Invariant = {
  id: 'R17',
  sentence: 'A resync transfers only what differs, and never starts when the WAL would suffice.',
  watch: (world) => {
    /** By machine: the entries received since its repair began that it already had. */
    const needless = new Map<string, number>();
    const begun = new Map<string, number>();
    return {
      delivered(from, to, _connection, frame) {
        if (frame[0] !== ENTRIES) return;
        const standings = world.history.standings(to);
        const target = standings.at(-1);
        const answer = frameIn(frame);
        if (target === undefined || answer?.kind !== 'entries-answer') return;
        const rows = new RowKeys(target.generation);
        const { disk } = world.machine(to);
        let known = 0;
        for (const { key, value } of answer.entries) {
          const stored = disk.rows.get(rows.dataRow(key));
          if (stored !== undefined && Buffer.compare(stored, value) === 0) known += 1;
        }
        const total = (needless.get(to) ?? 0) + known;
        needless.set(to, total);
        const written = world.history.facts.length - (begun.get(to) ?? 0);
        if (total > SLACK_ENTRIES + 4 * written) {
          world.violate('R17', `${from} sent ${to} ${total} entries that it had already`);
        }
      },
      committed({ disk, before, after, current }) {
        if (!current || before?.repairing === true || !after.repairing) return;
        needless.set(disk.name, 0);
        begun.set(disk.name, world.history.facts.length);
        checkNeed(world, disk.name);
      },
    };
  },
};

/** Checks that a Merkle sync is needed. It is not if the primary's WAL reaches back to this cluster's position. */
function checkNeed(world: World, name: string): void {
  const { faults } = world.scenario;
  const link = world.links.get(name);
  const damaged =
    faults['corrupt-frame'] !== undefined || world.damaged.size > 0 || world.rolledBack.size > 0;
  if (link === undefined || damaged || world.mixed()) return;
  const mine = world.history.standing(name);
  const theirs = world.history.standing(link.primary.name);
  const fact = world.history.records.get(mine?.head.hash ?? '');
  if (mine === undefined || theirs === undefined || theirs.repairing || fact === undefined) return;
  if (link.primary.vault?.core.replication.drMode() !== 'primary' || world.changesRole(link.primary, 5000))
    return;
  // The WAL may have been truncated since the primary reported its oldest index.
  if (!world.history.holds(theirs.head, fact) || fact.index <= theirs.oldest + 50) return;
  world.violate('R17', `${name} compares with ${link.primary.name}, whose log reaches back to it`);
}
