import { succeeded } from '../world/api.ts';
import type { Promotion } from '../world/failover-book.ts';
import type { Fact } from '../world/history.ts';
import type { World } from '../world/world.ts';
import type { Invariant } from './checker.ts';
import { frameIn } from './frames.ts';
import { watchKeys } from './key-facts.ts';

/** A response that told a client of a WAL entry: its own write, or the key that it has used. */
type Promised = { readonly fact: Fact; readonly answered: number; readonly isKey: boolean };

/** The position advances at least this often, and every `max_loss`/2. */
const ADVANCE_MS_MAX = 10_000;
/** A poll of the witness, and the start from the image. */
const OLD_DISK_SLACK_MS = 3000;

/** The manual excepts two rollbacks that the primary has not noticed: of the secondary to a recent image, and of the witness. */
export const R51: Invariant = {
  id: 'R51',
  sentence:
    'The acknowledged writes that an automatic failover loses lie within one `max_loss`; with 0 there are none. It loses no key that a response depends on.',
  watch(world) {
    const { failovers } = world;
    const keys = watchKeys(world);
    const promised: Promised[] = [];
    /** When each cluster started from an old disk. Undefined once it has confirmed WAL entries, and then granted the lease. */
    const rollbacks = new Map<string, { readonly time: number; hasConfirmed?: true } | undefined>();
    const check = (promotion: Promotion) => {
      const { name } = promotion.to;
      if (!world.witness.misled.has(name)) checkLoss(world, promotion, promised, rollbacks.get(name)?.time);
    };
    return {
      booted({ name }) {
        if (world.rolledBack.has(name) && !rollbacks.has(name)) rollbacks.set(name, { time: world.now });
      },
      sent(from, _to, _connection, bytes) {
        const rollback = rollbacks.get(from);
        if (rollback === undefined) return;
        const kind = frameIn(bytes)?.kind;
        if (kind === 'ack') rollback.hasConfirmed = true;
        if (kind === 'grant' && rollback.hasConfirmed) rollbacks.set(from, undefined);
      },
      sealed: keys.sealed,
      committed(commit) {
        keys.committed(commit);
        const promotion = failovers.automaticIn(commit.fresh);
        if (promotion !== undefined) check(promotion);
      },
      answered(machine, request, reply) {
        if (!succeeded(reply)) return;
        const key = keys.keyOf(machine, request, reply);
        const fact = key ?? world.operations.of(request)?.fact;
        if (fact === undefined) return;
        promised.push({ fact, answered: world.now, isKey: key !== undefined });
        const last = failovers.promotions.at(-1);
        if (last?.isAutomatic && last.from === machine) check(last);
      },
    };
  },
};

function checkLoss(
  world: World,
  { fact: opening, from, to }: Promotion,
  promised: readonly Promised[],
  rolledBackAt: number | undefined,
): void {
  const { history, failovers } = world;
  const head = history.standing(from.name)?.head;
  // What the primary's own disk has lost is not the failover's doing.
  const lost = promised.filter(
    ({ fact }) => head && history.holds(head, fact) && !history.holds(opening, fact),
  );
  const [first] = lost;
  if (first === undefined) return;
  world.count('automatic failover with a loss');
  const imageAgeMs = (rolledBackAt ?? 0) - first.fact.time;
  const advanceMs = Math.max(...failovers.possible('maxLossMs', first.fact.time, first.answered)) / 2;
  if (imageAgeMs > 0 && imageAgeMs < Math.min(advanceMs, ADVANCE_MS_MAX) + OLD_DISK_SLACK_MS) return;
  for (const { fact, answered, isKey } of lost) {
    const boundMs = isKey ? 0 : Math.max(...failovers.possible('maxLossMs', fact.time, answered));
    const spanMs = Math.max(0, fact.time - first.answered);
    if (spanMs < boundMs) continue;
    const what = isKey
      ? 'a key in use'
      : `writes of ${spanMs.toFixed(0)} ms, with a max_loss of ${boundMs} ms`;
    world.violate('R51', `${to.name} promoted itself without WAL entry ${fact.index}, and lost ${what}`);
    return;
  }
}
