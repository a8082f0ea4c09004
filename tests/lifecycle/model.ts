/**
 * The model of the clients' data. A holding is a secret, key or credential that a client has. It has several possible states only
 * while an outcome is unknown, as after a write without a response. The next read decides, and from then on that state is the
 * only correct one.
 */
import assert from 'node:assert/strict';

/** The state of a holding that the cluster does not know. */
export const ABSENT = 'absent';
export const VALID = 'valid';
export const REVOKED = 'revoked';

export type Holding =
  | { readonly kind: 'secret'; readonly name: string; readonly mount: string }
  | { readonly kind: 'token'; readonly name: string; readonly token: string }
  | { readonly kind: 'ciphertext'; readonly name: string; readonly ciphertext: string }
  | { readonly kind: 'certificate'; readonly name: string; readonly pem: string };

/** The states in a snapshot, a backup or a disconnected secondary. What it does not list is absent there. */
export type Checkpoint = Map<Holding, readonly string[]>;

export class Model {
  readonly #states: Checkpoint = new Map();
  /** Holdings that were not read since their states changed. */
  readonly #unread = new Set<Holding>();
  /** States that a stranded set may contain. */
  readonly #past: Checkpoint = new Map();
  readonly #rolledBack = new Set<Holding>();
  /** What a put-back has to recover from the last loss. */
  readonly #owed = new Map<Holding, string>();
  /** The revocations that the last failover has lost, each as the state that it gave. */
  #lostRevocations = new Map<Holding, string>();
  /** Checkpoints since the last loss. The WAL reaches back to them. */
  readonly #recent = new Set<Checkpoint>();
  #mayBeIncomplete = false;
  /** Checkpoints of the current step. */
  #open: Checkpoint[] = [];

  all(): readonly Holding[] {
    return [...this.#states.keys()];
  }

  unread(): readonly Holding[] {
    return [...this.#unread];
  }

  statesOf(holding: Holding): readonly string[] {
    return this.#states.get(holding) ?? [ABSENT];
  }

  /** A secret of the initial data, whose value is its name. Only samples and the final check read it. */
  startWith(holding: Holding): void {
    this.#states.set(holding, [holding.name]);
  }

  /** Records an acknowledged write. */
  wrote(holding: Holding, state: string): void {
    this.#allow(holding, [state]);
    this.#past.set(holding, [...(this.#past.get(holding) ?? []), state]);
    this.#owed.delete(holding);
  }

  /** Ends a step, with the new secrets that were written while it ran. A checkpoint of that step may have any of them. */
  wroteMeanwhile(writes: ReadonlyMap<Holding, 'acknowledged' | 'unknown'>, mayBeStranded: boolean): void {
    for (const [holding, outcome] of writes) {
      const either = [holding.name, ABSENT];
      this.wrote(holding, holding.name);
      if (outcome === 'unknown' || mayBeStranded) this.#allow(holding, either);
      if (mayBeStranded) this.#rolledBack.add(holding);
      if (mayBeStranded && outcome === 'acknowledged') this.#owed.set(holding, holding.name);
      for (const checkpoint of this.#open) checkpoint.set(holding, either);
    }
    this.#open = [];
  }

  /** Fails unless `holding` may be in `state`. */
  saw(holding: Holding, state: string, where: string): void {
    const states = this.statesOf(holding);
    assert.ok(
      states.includes(state),
      `${where}: ${holding.kind} ${holding.name} is ${state}, not ${states.join(' or ')}`,
    );
    this.#states.set(holding, [state]);
    this.#unread.delete(holding);
  }

  checkpoint(): Checkpoint {
    const checkpoint = new Map(this.#states);
    this.#open.push(checkpoint);
    this.#recent.add(checkpoint);
    return checkpoint;
  }

  /** A restore or a failover has lost all that came after `checkpoint`. */
  rollBack(checkpoint: Checkpoint): void {
    this.#mayBeIncomplete = !this.#recent.has(checkpoint);
    this.#recent.clear();
    this.#owed.clear();
    for (const [holding, states] of this.#states) {
      const earlier = checkpoint.get(holding) ?? [ABSENT];
      if (`${earlier}` === `${states}`) continue;
      const [lost = ABSENT] = states;
      // The writes of several losses conflict with each other, and an operator has to choose.
      if (!this.#rolledBack.has(holding) && isRecoverable(holding, lost)) this.#owed.set(holding, lost);
      this.#rolledBack.add(holding);
      this.#allow(holding, earlier);
    }
  }

  /** A failover has lost all that came after `checkpoint`, and the former primary is down. */
  failOver(checkpoint: Checkpoint): void {
    const revocations = this.#states.entries().flatMap(([holding, states]) => {
      const ended = holding.kind === 'token' ? ABSENT : REVOKED;
      return `${states}` === ended && `${checkpoint.get(holding)}` !== ended
        ? [[holding, ended] as const]
        : [];
    });
    this.#lostRevocations = new Map(revocations);
    this.rollBack(checkpoint);
  }

  /** The former primary has rejoined, so its lost revocations apply. Returns the holdings that this ends. */
  rejoin(): readonly Holding[] {
    const revived = [...this.#lostRevocations].filter(([holding]) => this.statesOf(holding).includes(VALID));
    for (const [holding, ended] of revived)
      this.#allow(holding, [...new Set(this.statesOf(holding).map((now) => (now === VALID ? ended : now)))]);
    return revived.map(([holding]) => holding);
  }

  /** A restore in place, which keeps revocations and key versions. A put-back of everything then adds only the new secrets. */
  restore(checkpoint: Checkpoint): void {
    const before = new Map(this.#states);
    this.rollBack(checkpoint);
    for (const [holding, present] of before) {
      const earlier = this.statesOf(holding);
      const kept = earlier.flatMap((then) => present.flatMap((now) => this.#kept(holding, then, now)));
      if (`${kept}` !== `${earlier}`) this.#allow(holding, [...new Set(kept)]);
      if (holding.kind === 'secret' && `${earlier}` !== ABSENT) this.#owed.delete(holding);
    }
  }

  /** The states after a restore. If an earlier loss took the holding away, the history may still have its key or revocation. */
  #kept(holding: Holding, then: string, now: string): readonly string[] {
    if (holding.kind === 'token') return [now === ABSENT ? ABSENT : then];
    if (holding.kind === 'ciphertext') return now === ABSENT ? [then, holding.name] : [now];
    if (holding.kind === 'secret' || then !== VALID) return [then];
    if (now === REVOKED) return [REVOKED];
    return this.#past.get(holding)?.includes(REVOKED) ? [VALID, REVOKED] : [VALID];
  }

  /**
   * All stranded sets were put back. An incomplete set excuses a missing write only if the last
   * loss went back beyond an earlier one.
   */
  putBack(isComplete: boolean): void {
    for (const holding of this.#rolledBack) {
      const owed = isComplete || !this.#mayBeIncomplete ? this.#owed.get(holding) : undefined;
      const present = this.statesOf(holding);
      const past = (this.#past.get(holding) ?? []).filter(
        (state) => state !== VALID || (holding.kind !== 'token' && !present.includes(REVOKED)),
      );
      this.#allow(holding, owed === undefined ? [...new Set([...present, ...past])] : [owed]);
    }
    this.#owed.clear();
  }

  #allow(holding: Holding, states: readonly string[]): void {
    this.#states.set(holding, states);
    this.#unread.add(holding);
  }
}

/** A token is never put back, but its revocation is. A deletion that a restore undid is repeated only on request. */
function isRecoverable({ kind }: Holding, lost: string): boolean {
  return kind === 'token' ? lost === ABSENT : lost !== ABSENT;
}
