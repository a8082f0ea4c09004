/** The gauge of revived credentials. Counting reads every stranded set, so a scrape starts it and a later one has the result. */
import type { Slot } from '../../../../base/memory.ts';
import type { Core } from '../../../kernel/core.ts';
import { findRevived } from '../revived.ts';

const PAUSE_MS_MIN = 5000;
/** Counting takes about 2% of the time, and 20% while the alert fires. */
const PAUSE_FACTOR = 50;
const ALERTING_FACTOR = 4;
/** One slow count must not delay an alert, or its end. */
const PAUSE_MS_MAX = 60_000;
const UNKNOWN = -1;

const LAST: Slot<{ count: number; dueMonotonic: number }> = {
  create: () => ({ count: UNKNOWN, dueMonotonic: Number.NEGATIVE_INFINITY }),
};

/** Publishes the last count (-1 if unknown), and starts a new count in the background if one is due. */
export function gaugeRevived(core: Core, isActivePrimary: boolean): void {
  const { clock, metrics } = core.env;
  const last = core.memory.of(LAST);
  metrics.gauge('vault.replication.dr.revived_credentials', isActivePrimary ? last.count : UNKNOWN);
  const started = clock.monotonic();
  if (!isActivePrimary || started < last.dueMonotonic) return;
  last.dueMonotonic = Number.POSITIVE_INFINITY;
  void countRevived(core, last.count)
    .catch(() => (last.count > 0 ? last.count : UNKNOWN))
    .then((count) => {
      const now = clock.monotonic();
      last.count = count;
      last.dueMonotonic =
        now +
        Math.min(
          Math.max(PAUSE_MS_MIN, (now - started) * (count > 0 ? ALERTING_FACTOR : PAUSE_FACTOR)),
          PAUSE_MS_MAX,
        );
    });
}

/**
 * Counts the credentials that `revived -revoke` would revoke. While a set cannot be read, the earlier count remains, so that its
 * alert does not end.
 */
async function countRevived(core: Core, earlier: number): Promise<number> {
  if (Object((await core.replication.status())['lost_writes']).state !== 'stranded') return 0;
  const { revived, gaps } = await findRevived(core);
  const count = [...revived.values()].filter(({ shown }) => shown['needs_id'] !== true).length;
  const isUnread = gaps.length > 0 && (await core.replication.surveyStranded()).unreachable.length > 0;
  return isUnread ? Math.max(count, earlier) || UNKNOWN : count;
}
