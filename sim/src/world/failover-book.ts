/** Tracks automatic failover: the settings that the operator wrote, the story's episodes, and the promotions found on the disks. */
import type { AutoFailoverMode } from '@holdfast/api/auto-failover';
import { type Commit, EPOCHS_KEY, type Fact } from './history.ts';
import type { Machine } from './machine.ts';
import type { Command, World } from './world.ts';

export type FailoverSettings = {
  readonly mode: AutoFailoverMode;
  readonly paused: boolean;
  readonly ttlMs: number;
  readonly delayMs: number;
  readonly maxLossMs: number;
};

/** A write of settings. Until it is acknowledged, they may be in force or not. */
export type Change = {
  readonly settings: Partial<FailoverSettings>;
  readonly begun: number;
  acknowledged: number | undefined;
};

export type Promotion = {
  /** The WAL entry that opens the epoch. */
  readonly fact: Fact;
  readonly from: Machine;
  readonly to: Machine;
  readonly isAutomatic: boolean;
};

/**
 *   one-loss     an armed pair loses only the witness, only a secondary or only a link
 *   maintenance  elections, restarts, switchovers and seals, without a fault
 *   site-loss    an armed pair loses its primary, and nothing else
 *   outage       lasting faults strike an armed pair, one after the other
 *   aftermath    those faults have stopped changing, and no client has written yet
 *   recovery     all faults have ended, and the pair is not whole yet
 *   faults       anything may happen
 */
export type Episode = {
  readonly kind: 'one-loss' | 'maintenance' | 'site-loss' | 'outage' | 'aftermath' | 'recovery' | 'faults';
  readonly what: string;
  readonly begun: number;
  readonly primary: Machine;
};

const PROMOTING: readonly string[] = ['promote', 'failover', 'switchover', 'failback', 'disable'];

export class FailoverBook {
  readonly changes: Change[] = [];
  readonly promotions: Promotion[] = [];
  readonly episodes: Episode[] = [];
  readonly #world: World;
  readonly #carriedOut = new Set<Command>();

  constructor(world: World) {
    this.#world = world;
  }

  /** The cluster that was promoted last. */
  get primary(): Machine {
    return this.promotions.at(-1)?.to ?? this.#world.machine('a');
  }

  /** The pair is `a` and `b`. */
  get secondary(): Machine {
    return this.#world.machine(this.primary.name === 'a' ? 'b' : 'a');
  }

  get episode(): Episode | undefined {
    return this.episodes.at(-1);
  }

  begin(kind: Episode['kind'], what: string): void {
    this.#world.note('story', `${kind}: ${what}`);
    this.#world.count(what);
    this.episodes.push({ kind, what, begun: this.#world.now, primary: this.primary });
  }

  /** The automatic promotion among these WAL entries. */
  automaticIn(facts: readonly Fact[]): Promotion | undefined {
    return this.promotions.find(({ fact, isAutomatic }) => isAutomatic && facts.includes(fact));
  }

  /** The values that a setting may have had at some time between `from` and `to`. */
  possible<Name extends keyof FailoverSettings>(
    name: Name,
    from: number = this.#world.now,
    to: number = this.#world.now,
  ): readonly FailoverSettings[Name][] {
    const changes = this.changes.filter(({ settings, begun }) => name in settings && begun <= to);
    const last = changes.findLastIndex(
      ({ acknowledged }) => acknowledged !== undefined && acknowledged <= from,
    );
    return changes.slice(Math.max(0, last)).flatMap(({ settings }) => settings[name] ?? []);
  }

  /** Forgets the promotions that no disk holds any more, after a disk was rolled back. */
  forgetLost(): void {
    const { machines, history } = this.#world;
    const heads = machines.flatMap(({ name }) => history.standing(name)?.head ?? []);
    const isLost = (last: Promotion | undefined) =>
      last && !heads.some((head) => history.holds(head, last.fact));
    while (isLost(this.promotions.at(-1))) this.promotions.pop();
  }

  /** Records the promotions in a commit, before the checkers see it. */
  committed({ disk, fresh }: Commit): void {
    const world = this.#world;
    const fact = fresh.find(({ record }) => record.ops.some(({ key }) => key === EPOCHS_KEY));
    if (fact === undefined) return;
    const [from, to] = [this.primary, world.machine(disk.name)];
    const command = world
      .possible(to, PROMOTING)
      .find((each) => !this.#carriedOut.has(each) && (each.reply?.kind ?? 'lost') === 'lost');
    this.promotions.push({ fact, from, to, isAutomatic: command === undefined });
    if (command !== undefined) {
      this.#carriedOut.add(command);
      return;
    }
    world.count('automatic failover');
    // The checkers derive each cluster's possible roles from the commands.
    Object.assign(world.recordCommand('auto-failover', to), { ended: world.now, acknowledged: true });
    Object.assign(world.recordCommand('follow', from), { ended: world.now, reply: { kind: 'lost' } });
    for (const { name } of world.machines) world.links.delete(name);
  }
}
