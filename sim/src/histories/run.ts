/** Runs histories in one cluster, and checks each after every restore and rejoin, and every repair that did something. */

import { messageOf } from '@holdfast/api/values';
import type { View } from './access.ts';
import { Administrator } from './administrator.ts';
import { Cluster, type Outcome } from './cluster.ts';
import { judgeCredentials, judgeKeys, judgeUnattended } from './forward.ts';
import { judge, judgeLocks, type Violation } from './oracle.ts';
import { owedBy } from './owed.ts';
import {
  type Event,
  type History,
  HOME_PREFIX,
  isEvent,
  isRepair,
  isShared,
  type Repair,
  type Step,
  textOf,
} from './steps.ts';
import { survey } from './survey.ts';
import { Timeline } from './timeline.ts';

export type Result = {
  readonly history: History;
  /** The steps that ran, with the outcomes of the repairs. */
  readonly lines: readonly string[];
  readonly violation: Violation | undefined;
  /** Whether a repair changed anything. */
  readonly isRepaired: boolean;
  /** Whether the oracle demanded the data back. */
  readonly isOwed: boolean;
};

const EFFECTIVE = ['put-back', 'done'];

/** The histories have the same shared steps, and different homes. */
export async function runTogether(histories: readonly History[]): Promise<readonly Result[]> {
  const cluster = await Cluster.start();
  const isIdle = histories.every(isIdleAfterCut);
  const runs = histories.map((history) => new Run(history, cluster, isIdle));
  for (const run of runs) await run.administrator.createHome();
  for (;;) {
    let shared: Step | undefined;
    for (const run of runs) shared = await run.untilShared();
    if (shared === undefined) break;
    if (shared.kind === 'drop') for (const run of runs) await run.unlock();
    if (isEvent(shared)) await cluster.pass(shared);
    const outcomes = isRepair(shared) ? await cluster.repair(shared, '') : [];
    for (const run of runs) await run.passed(shared, outcomes);
  }
  const results: Result[] = [];
  for (const run of runs) results.push(await run.finish());
  return results;
}

function isIdleAfterCut({ steps }: History): boolean {
  const cut = steps.findIndex(({ kind }) => kind === 'fail-over' || kind === 'restore');
  return cut < 0 || steps.slice(cut).every((step) => isEvent(step) || isRepair(step));
}

class Run {
  readonly administrator: Administrator;
  readonly #history: History;
  readonly #timeline = new Timeline();
  readonly #lines: string[] = [];
  /** All histories of a cluster share its mount tables, so a change after the cut in one can be a conflict in another. */
  readonly #isClusterIdle: boolean;
  #owed: View | undefined;
  #next = 0;
  #violation: Violation | undefined;
  #isRepaired = false;
  #isOwed = false;
  #locked: readonly string[] = [];

  constructor(history: History, cluster: Cluster, isClusterIdle: boolean) {
    this.#isClusterIdle = isClusterIdle;
    this.#history = history;
    this.administrator = new Administrator(cluster, history.home);
  }

  /** Runs the history's own steps, and returns the shared one that follows them. */
  async untilShared(): Promise<Step | undefined> {
    for (;;) {
      const step = this.#history.steps[this.#next++];
      if (step === undefined || isEvent(step) || isShared(step)) return step;
      const before = this.#timeline.state;
      if (isRepair(step))
        await this.passed(step, await this.administrator.cluster.repair(step, this.#history.home));
      else if (this.#timeline.change(step)) {
        this.#lines.push(textOf(step));
        await this.administrator.make(step, before).catch((error: unknown) => {
          throw new Error(
            `seed ${this.#history.seed}: ${messageOf(error)}, after:\n${this.#lines.join('\n')}`,
          );
        });
      }
    }
  }

  async passed(step: Step, outcomes: readonly Outcome[]): Promise<void> {
    if (this.#violation !== undefined) return;
    this.#lines.push(textOf(step));
    if (isEvent(step)) await this.#happened(step);
    if (isRepair(step)) await this.#repaired(step, outcomes);
  }

  /** A lock may hide unauthorized access until it is lifted. */
  async unlock(): Promise<void> {
    while (this.#violation === undefined && this.#locked.length > 0) {
      for (const namespace of this.#locked) {
        this.#lines.push(textOf({ kind: 'unlock', namespace }));
        await this.administrator.make({ kind: 'unlock', namespace }, this.#timeline.state);
      }
      await this.#judge(false);
    }
  }

  async finish(): Promise<Result> {
    await this.unlock();
    return {
      history: this.#history,
      lines: this.#lines,
      violation: this.#violation,
      isRepaired: this.#isRepaired,
      isOwed: this.#isOwed,
    };
  }

  async #happened(event: Event): Promise<void> {
    const { administrator } = this;
    const { cluster } = administrator;
    const timeline = this.#timeline;
    timeline.pass(event);
    const isRestore = event.kind === 'restore' || event.kind === 'restore-again';
    const isDropped = event.kind === 'drop' && (await cluster.strandedSets()).length === 0;
    if (!isRestore && !isDropped && event.kind !== 'rejoin') return;
    const found = await survey(administrator, timeline);
    this.#violation = await judgeCredentials(administrator, timeline, found);
    if (isRestore && cluster.turnedOff)
      this.#violation ??= { check: 'kept', text: `the restore has turned off ${cluster.turnedOff}` };
    if (isDropped) this.#violation ??= judgeKeys(timeline, found);
    else if (event.kind !== 'restore-again')
      this.#violation ??= await judgeUnattended(administrator, timeline, found);
  }

  async #repaired(repair: Repair, outcomes: readonly Outcome[]): Promise<void> {
    const { home } = this.#history;
    // The path of a move does not say whose mount it is.
    const hasMove = this.#timeline.lost.some(({ change }) => change?.kind === 'move');
    const own = outcomes.filter(({ path }) =>
      path === 'sys/remount' ? hasMove : (HOME_PREFIX.exec(path)?.[0] ?? '') === home,
    );
    for (const { path, result, reason } of own)
      this.#lines.push(`    ${path.replace(HOME_PREFIX, '')}: ${result}${reason && ` (${reason})`}`);
    this.#timeline.repairs.push(repair);
    const isEffective = own.some(({ result }) => EFFECTIVE.includes(result));
    this.#owed = this.#isClusterIdle ? owedBy(this.#timeline) : undefined;
    const isOwed = this.#owed !== undefined;
    this.#isRepaired ||= isEffective;
    this.#isOwed ||= isOwed;
    // The last repair is always checked, in case its response is wrong.
    if (isEffective || isOwed || !this.#history.steps.slice(this.#next).some(isRepair))
      await this.#judge(true);
  }

  async #judge(withLocks: boolean): Promise<void> {
    const found = await survey(this.administrator, this.#timeline);
    this.#locked = found.locked;
    this.#violation =
      (await judgeCredentials(this.administrator, this.#timeline, found)) ??
      (await judge(this.administrator, this.#timeline, found, this.#owed)) ??
      (withLocks ? judgeLocks(this.#timeline, found) : undefined);
  }
}
