/**
 * Decides, at the promotion of a warm standby, whether its source (the Vault or OpenBao cluster) was written to after the last
 * applied snapshot. Pure.
 *
 * An unchanged Raft index rules out writes. A changed one does not prove a client write, because elections and the source's
 * housekeeping advance it too. Those leave the converted data unchanged, which tells the two cases apart. An expired lease counts
 * as a write.
 */
import { assert } from '../../../base/assert.ts';
import { durationText, utc } from '../../skeleton/words.ts';
import type { SourceView } from './follower.ts';
import type { AppliedSnapshot, SourceEnd } from './rows.ts';

/** A source that was not observed for longer than this may have been partitioned rather than stopped. */
const UNSEEN_MS_MAX = 2000;
/** Clients that were writing a moment ago count as stopped after this long without a write. */
const QUIET_MS_MIN = 1000;

/**
 * Returns what the promotion records about the source: the last applied snapshot, whether later writes exist, and a summary for
 * the operator.
 */
export function sourceEndOf(source: SourceView, now: number): SourceEnd {
  const { applied, unapplied, nodes } = source;
  assert(applied !== undefined, 'a warm standby has a snapshot');
  const { requested, raftIndex, lockedNamespaces, closed } = applied;
  const [writtenAfter, text] = assessLaterWrites(applied, source, now);
  const dropped = unapplied === undefined ? '' : ` The newer snapshot of ${utc(unapplied)} was not applied.`;
  const checked = nodes === undefined ? '' : ` The source was checked at ${nodes.watched.join(', ')}.`;
  const summary = `The data is that of the snapshot of ${utc(requested)}, at Raft index ${raftIndex}.${dropped} ${text}${checked}`;
  return { requested, raftIndex, lockedNamespaces, ...(closed && { closed }), writtenAfter, summary };
}

/**
 * Only a planned switchover (`cutOver`) watches the source's Raft index, so without one the result is `unknown`. `isBusy` means
 * that its last two snapshots had different data.
 */
function assessLaterWrites(
  { requested, raftIndex }: AppliedSnapshot,
  { cutOver, nodes }: SourceView,
  now: number,
): readonly [SourceEnd['writtenAfter'], string] {
  const unknown = 'Whether the source was written to after it is unknown';
  if (cutOver?.last === undefined || cutOver.last.time < requested)
    return ['unknown', `${unknown}. Later writes, revocations and rotations are missing.`];
  const { last, isBusy, stoppedSince } = cutOver;
  if (last.index > raftIndex) {
    const moved = `its Raft index reached ${last.index}`;
    return isBusy
      ? [
          'yes',
          `The source was written to after it: its data was still changing, and ${moved}. Those writes are missing.`,
        ]
      : ['unknown', `${unknown}: ${moved}, which its own housekeeping may have caused.`];
  }
  if (stoppedSince !== undefined && nodes?.mayHideQuorum)
    return ['unknown', `${unknown}: most of its nodes could not be checked, and may still serve.`];
  const unseenMs = (stoppedSince ?? now) - last.time;
  if (unseenMs > UNSEEN_MS_MAX || (isBusy && last.time - requested < QUIET_MS_MIN))
    return ['unknown', `${unknown}: its Raft index was last read at ${utc(last.time)}.`];
  const until =
    stoppedSince === undefined
      ? 'the promotion. It still serves, and later writes do not arrive here'
      : 'it was found stopped';
  return [
    'no',
    `Nothing was written after it: the source's Raft index was unchanged ${durationText(unseenMs)} before ${until}.`,
  ];
}
