/**
 * Reads and writes this replication set's record at the witness, each call within a deadline, and remembers the result of the
 * last call. The record says which cluster is primary, and has the claims of clusters that are about to promote themselves. A key
 * proof is a MAC that shows that its writer has a rotated root key.
 */

import { type Bytes, fromHex, toHex, utf8 } from '../../../base/bytes.ts';
import type { Signal } from '../../../base/env.ts';
import { uuid } from '../../../base/ids.ts';
import { orAborted, type Scope, withDeadline } from '../../../base/scope.ts';
import { unrenewed } from '../../link/enroll/registry.ts';
import { keyProofsOf, provesKey, rotationOf } from '../../link/rotation.ts';
import { reasonOf } from '../../skeleton/words.ts';
import { COPY_TEXT } from '../copy-state.ts';
import { hasReachedEpoch } from '../fencing/threat.ts';
import { listSecondaries } from '../known-secondaries.ts';
import type { WitnessParts } from './parts.ts';
import { probeWitness } from './probe.ts';
import { decodeRecord, encodeRecord, type WitnessRecord } from './record.ts';
import { CALL_MS_MAX, type WitnessStore } from './store.ts';
import { REASON } from './texts.ts';
import { SWAP_ATTEMPTS_MAX } from './timing.ts';
import type { WitnessView } from './view.ts';

/** The interval from a successful write to the next test write. */
const WRITE_CHECK_MS = 60_000;
/** The total deadline for all calls of the probe. */
const PROBE_MS_MAX = 15_000;
const KEY_PROOFS_MAX = 8;

/** A valid record, as read from the witness. */
export type FoundRecord = {
  readonly kind: 'ok';
  readonly record: WitnessRecord;
  readonly version: string;
  /** Identifies this write. A version alone could recur in a witness that was rebuilt. */
  readonly stamp: string;
};

type Failed = {
  readonly kind: 'unreachable' | 'missing' | 'invalid';
  readonly error: string;
  readonly version?: string;
};

export type WitnessReadResult = FoundRecord | Failed;
type Written = WitnessReadResult | { readonly kind: 'conflict'; readonly error: string };

/** Accesses the witness. Its calls reject only when their signal is aborted. */
export class WitnessClient {
  readonly #parts: WitnessParts;
  #last: WitnessReadResult | undefined;
  #lastContact: number | undefined;
  #writeError: string | undefined;
  /** When the next test write is due, monotonic. */
  #checkAt = Number.NEGATIVE_INFINITY;
  #isChecking = false;
  #reported: WitnessReadResult['kind'] = 'ok';

  constructor(parts: WitnessParts) {
    this.#parts = parts;
  }

  /** Why the last write failed. A successful read does not clear it. */
  get writeError(): string | undefined {
    return this.#writeError;
  }

  async read(signal: Signal, msMax = CALL_MS_MAX): Promise<WitnessReadResult> {
    const setId = this.#setId();
    const reading = await this.#call(signal, msMax, async (store, deadline): Promise<WitnessReadResult> => {
      const stored = await store.read(setId, deadline);
      if (stored === undefined) return { kind: 'missing', error: REASON.missing };
      const { value, version } = stored;
      const record = decodeRecord(value, setId, this.#mac);
      return record && (await this.#isCredible(record))
        ? found(record, version)
        : { kind: 'invalid', error: REASON.invalid, version };
    });
    this.#note(reading);
    return reading;
  }

  /**
   * Replaces the record by compare-and-swap, if it still has the version of `from`. After `unreachable` the write may still land,
   * but its late response is ignored.
   */
  async swap(
    from: WitnessReadResult,
    next: Omit<WitnessRecord, 'setId' | 'nonce'>,
    signal: Signal,
  ): Promise<Written> {
    const { barrier, env } = this.#parts.deps;
    if (this.#parts.copyState.sharesSet(this.#setId()))
      return { kind: 'unreachable', error: COPY_TEXT.refuses("write the original's record at the witness") };
    // A claim repeats the epoch of the record before it, for which this cluster vouches only if it has that epoch.
    const hasEpoch = barrier.ledger.epochs().some(({ id }) => id === next.epoch.id);
    const keyProofs = hasEpoch ? this.#proofsOf(statementOf(next.epoch)) : next.keyProofs;
    const claimProofs = this.#proofsOf(claimStatementOf(next));
    const record = { ...next, keyProofs, claimProofs, setId: this.#setId(), nonce: uuid(env.entropy) };
    const written = await this.#call(signal, CALL_MS_MAX, async (store, deadline) => {
      const version = await store.swap(record.setId, from.version, encodeRecord(record, this.#mac), deadline);
      return version === undefined ? undefined : found(record, version);
    });
    if (written?.kind === 'ok') this.#note(written);
    if (written !== undefined) this.#noteWrite(written.kind === 'ok' ? undefined : written.error);
    return written ?? { kind: 'conflict', error: REASON.conflict };
  }

  /** Reads and swaps, retrying after a conflict. `result` is `from` if there is no valid record, or `change` leaves it unchanged. */
  async update(signal: Signal, change: (record: WitnessRecord) => WitnessRecord | undefined) {
    for (let attempt = 1; ; attempt++) {
      const from = await this.read(signal);
      const next = from.kind === 'ok' ? change(from.record) : undefined;
      const result = next === undefined ? from : await this.swap(from, next, signal);
      if (result.kind !== 'conflict' || attempt === SWAP_ATTEMPTS_MAX) return { from, result };
    }
  }

  /** Tests compare-and-swap with the credentials of this node. Undefined if it works. */
  async probe(signal: Signal, callMsMax = PROBE_MS_MAX) {
    const { entropy, timers } = this.#parts.deps.env;
    const failure = await this.#call(signal, PROBE_MS_MAX, async (store, deadline) => {
      const error = await probeWitness(store, entropy, deadline, (call) =>
        withDeadline(timers, callMsMax, 'timed out', () => call),
      );
      return error === undefined ? undefined : { kind: 'flawed' as const, error };
    });
    if (failure?.kind !== 'flawed') this.#noteWrite(failure?.error);
    return failure;
  }

  /**
   * Starts a test write if one is due. Call it after each poll. Idle clusters with automatic failover armed only read the
   * witness, and would not notice a full witness or a withdrawn permission. So each cluster writes a record of its own in the
   * background.
   */
  checkWritesIfDue(scope: Scope): void {
    const { deps, log, settings } = this.#parts;
    if (this.#isChecking || this.#last?.kind !== 'ok' || settings().mode === 'off') return;
    if (this.#writeError === undefined && deps.env.clock.monotonic() < this.#checkAt) return;
    scope.run(
      (signal) => this.#checkWrites(signal),
      (error) =>
        log.write('warn', 'could not test a write to the witness; retrying', { error: String(error) }),
    );
  }

  view(): WitnessView | undefined {
    const store = this.#parts.deps.witness;
    if (store === undefined) return undefined;
    const last = this.#health();
    const record = this.#last?.kind === 'ok' ? this.#last.record : undefined;
    return {
      type: store.type,
      location: store.location,
      state: last?.kind ?? 'unknown',
      error: last?.kind === 'ok' ? undefined : last?.error,
      lastContact: this.#lastContact,
      holder: record?.holder,
      claim: record?.claims.at(-1)?.clusterId,
      epoch: record?.epoch.counter,
    };
  }

  readonly #mac = (message: Bytes): Bytes => this.#parts.deps.barrier.lineageMac(message);

  #proofsOf(statement: Bytes): readonly string[] | undefined {
    return keyProofsOf(this.#parts.deps.barrier, statement, KEY_PROOFS_MAX)?.map((proof) => toHex(proof));
  }

  /**
   * Whether `record` can be trusted, given that a revoked cluster has the MAC key. Once every secondary has the current root key,
   * a record needs that key too if it would fence this primary, make its write lease depend on another cluster, or replace its
   * settings. Any other record may be its own from before the rotation.
   */
  async #isCredible(record: WitnessRecord): Promise<boolean> {
    const { deps, store, clusterId } = this.#parts;
    const { barrier } = deps;
    const row = store.row();
    if (row.mode !== 'primary') return true;
    const { epoch, claims, settings } = record;
    const fences = !hasReachedEpoch(barrier.ledger.epochs(), epoch);
    const steers =
      claims.some((claim) => claim.clusterId !== clusterId()) ||
      (epoch.counter >= barrier.ledger.head().epoch.counter &&
        settings.revision > (row.autoFailover ?? settings).revision);
    if (!fences && !steers) return true;
    const rotation = rotationOf(barrier);
    const decoded = (proofs: readonly string[] = []) => proofs.flatMap((proof) => fromHex(proof) ?? []);
    const isProven =
      (!fences || provesKey(barrier, rotation, statementOf(epoch), decoded(record.keyProofs))) &&
      (!steers || provesKey(barrier, rotation, claimStatementOf(record), decoded(record.claimProofs)));
    return isProven || unrenewed(await barrier.read(listSecondaries), rotation).length > 0;
  }

  #setId(): string {
    const row = this.#parts.store.row();
    return row.mode === 'disabled' ? 'none' : row.setId;
  }

  async #call<T>(
    signal: Signal,
    msMax: number,
    work: (store: WitnessStore, deadline: Signal) => Promise<T>,
  ): Promise<T | Failed> {
    const { witness, env } = this.#parts.deps;
    if (signal.aborted) throw signal.reason;
    if (witness === undefined) return { kind: 'unreachable', error: REASON.noWitness };
    try {
      return await withDeadline(env.timers, msMax, 'timed out', (deadline) =>
        orAborted(work(witness, deadline), signal),
      );
    } catch (error) {
      if (signal.aborted) throw signal.reason;
      return { kind: 'unreachable', error: REASON.unreachable(reasonOf(error)) };
    }
  }

  async #checkWrites(signal: Signal): Promise<void> {
    const { deps, clusterId } = this.#parts;
    const name = `check-${clusterId()}`;
    this.#isChecking = true;
    const result = await this.#call(signal, 2 * CALL_MS_MAX, async (store, deadline) => {
      const stored = await store.read(name, deadline);
      return store.swap(name, stored?.version, uuid(deps.env.entropy), deadline);
    }).finally(() => {
      this.#isChecking = false;
    });
    // A conflict proves nothing, and leaves the check due.
    if (result !== undefined) this.#noteWrite(typeof result === 'string' ? undefined : result.error);
  }

  #health(): WitnessReadResult | undefined {
    const error = this.#writeError;
    return this.#last?.kind === 'ok' && error !== undefined ? { kind: 'unreachable', error } : this.#last;
  }

  #note(reading: WitnessReadResult): void {
    const { deps, settings } = this.#parts;
    this.#last = reading;
    if (reading.kind !== 'unreachable') this.#lastContact = deps.env.clock.now();
    // With the mode off nothing is written, so no write would ever clear the error.
    if (settings().mode === 'off') this.#writeError = undefined;
    this.#reportChange();
  }

  #noteWrite(error: string | undefined): void {
    this.#writeError = error && REASON.unwritable(error);
    if (error === undefined) this.#checkAt = this.#parts.deps.env.clock.monotonic() + WRITE_CHECK_MS;
    this.#reportChange();
  }

  #reportChange(): void {
    const { report, settings } = this.#parts;
    const [before, reading] = [this.#reported, this.#health()];
    if (reading === undefined) return;
    this.#reported = reading.kind;
    if (reading.kind === before || settings().mode === 'off') return;
    if (reading.kind === 'ok') report('witness-up', 'info', 'The witness is available again.');
    else report('witness-down', 'warn', `The witness is unavailable: ${reading.error}.`);
  }
}

function found(record: WitnessRecord, version: string): FoundRecord {
  return { kind: 'ok', record, version, stamp: `${version} ${record.nonce}` };
}

function statementOf({ counter, id }: WitnessRecord['epoch']): Bytes {
  return utf8(`witness epoch ${counter} ${id}`);
}

function claimStatementOf(record: Pick<WitnessRecord, 'epoch' | 'claims' | 'settings'>): Bytes {
  return utf8(`witness claims ${JSON.stringify([record.epoch.id, record.claims, record.settings])}`);
}
