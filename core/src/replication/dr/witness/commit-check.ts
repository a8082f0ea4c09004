/**
 * Checks with a periodic write that this node can commit. A commit carries the HA fencing token, so it also proves, without a
 * clock, that the node is still active. The row that it writes also tells the next active node when the write lease ends, and how
 * old the oldest write is that the secondary has not confirmed (the backlog).
 */
import type { Signal } from '../../../base/env.ts';
import { Fault } from '../../../base/refusal.ts';
import { orAborted } from '../../../base/scope.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { Mode } from '../role.ts';
import { readRole } from '../role-store.ts';
import type { BacklogSummary } from './backlog.ts';
import type { WitnessParts } from './parts.ts';

const CHECK_KEY = 'own/replication/dr/commit-check';
const INTERVAL_MS = 2000;
/**
 * A commit that takes longer counts as stalled. Together with the 3 s that the node's self-tests wait before they declare it
 * unfit, this exceeds the delay that a slow disk or a storage election causes.
 */
const STALL_MS = 2000;

type Row = { readonly leaseEnd?: number; readonly backlog?: BacklogSummary | undefined };

/**
 * Proves with a commit that this is the active node of a cluster whose stored mode is `mode`, and rejects otherwise. The commit
 * stores when the write lease ends, and the promise resolves with that Unix time in ms. `assuredMs` extends it: for that long no
 * other cluster can serve, even without a lease.
 */
export function proveActive(
  { deps, guard }: WitnessParts,
  mode: Mode,
  signal: Signal,
  { assuredMs = 0, backlog }: { readonly assuredMs?: number } & Pick<Row, 'backlog'> = {},
): Promise<number> {
  const committed = deps.barrier.transact(async (tx) => {
    if ((await readRole(tx)).mode !== mode) throw new Fault(`this cluster is no longer a ${mode}`);
    const before = mode === 'primary' ? await getJson<Row>(tx, CHECK_KEY) : undefined;
    const [time, leftMs] = [deps.env.clock.now(), Math.max(assuredMs, guard.lease()?.remainingMs ?? 0)];
    const leaseEnd = leftMs > 0 ? time + leftMs : (before?.leaseEnd ?? 0);
    putJson(tx, CHECK_KEY, { time, leaseEnd, backlog: backlog ?? before?.backlog });
    return leaseEnd;
  });
  return orAborted(committed, signal);
}

export class CommitCheck {
  readonly #parts: WitnessParts;
  /** Both are monotonic. */
  #dueAt = 0;
  #waitingSince: number | undefined;
  #isChecking = false;

  constructor(parts: WitnessParts) {
    this.#parts = parts;
  }

  isStalled(): boolean {
    return this.#waitingSince !== undefined && this.#now() - this.#waitingSince >= STALL_MS;
  }

  /** Records a successful commit. A check that is queued behind it may still hang. */
  committed(): void {
    this.#waitingSince = this.#isChecking ? this.#now() : undefined;
  }

  /** Returns the backlog summary that an earlier active node stored. */
  async storedBacklog(): Promise<BacklogSummary | undefined> {
    return (await this.#parts.deps.barrier.read((tx) => getJson<Row>(tx, CHECK_KEY)))?.backlog;
  }

  /** Runs the check if it is due. A failure shows in `isStalled`. */
  async runIfDue(signal: Signal, backlog: BacklogSummary | undefined): Promise<void> {
    if (this.#now() < this.#dueAt) return;
    this.#dueAt = this.#now() + INTERVAL_MS;
    this.#waitingSince ??= this.#now();
    this.#isChecking = true;
    const leaseEnd = await proveActive(this.#parts, 'primary', signal, { backlog }).catch(() => undefined);
    this.#isChecking = false;
    if (leaseEnd !== undefined) this.committed();
  }

  #now(): number {
    return this.#parts.deps.env.clock.monotonic();
  }
}
