/**
 * Tracks key material on a DR primary from its commit until the secondaries have it. Every commit of the barrier passes through
 * here, whether from a request, a job or a key ceremony. A commit of key material also stores a note that lists the unconfirmed
 * keys; the note is "spent" once they are confirmed. A demand is the durability that a mount requires. The loss gate holds a
 * response while an automatic failover could lose more than `max_loss` of writes.
 *
 * Invariants
 *   R34  A key counts as unconfirmed from before its commit, so any reader of the key finds it here. In synchronous mode
 *        `beforeUse` holds back every response that depends on such a key. It also does while an automatic failover could lose the key.
 */

import type { Env } from '../../../base/env.ts';
import { Wakeup } from '../../../base/wakeup.ts';
import type { Backend } from '../../../model/logical/backend.ts';
import {
  type BarrierControl,
  ROOT_KEY_ENTRIES,
  ROOT_KEYS_KEY,
  SEALED_ROOT_KEY,
} from '../../../storage/barrier/barrier.ts';
import type { Store, Tx } from '../../../storage/barrier/store.ts';
import { type TouchedKeys, TrackedTx } from '../../../storage/barrier/tracked-tx.ts';
import { readSealConfig } from '../../../storage/seal/seal-config.ts';
import { type KnownSecondary, listSecondaries } from '../known-secondaries.ts';
import type { SessionView } from '../primary/session-view.ts';
import { readRole } from '../role-store.ts';
import type { PrimaryRow, RoleRow } from '../rows.ts';
import { sessionsHolding } from '../safety/quorum.ts';
import { SEMI_SYNC_TIMEOUT_MS } from '../safety/semi-sync.ts';
import { SAFETY_TEXT } from '../safety/texts.ts';
import {
  type DurabilityDemand,
  RECONNECT_GRACE_MS,
  UnconfirmedWrite,
  type WriteGuard,
} from '../safety/write-guard.ts';
import { keyMaterialAt, mayBeKeyMaterial, type StoredKey } from './material.ts';
import {
  deleteNote,
  getNote,
  NOTES_MAX,
  noteIds,
  OVERFLOW_ID,
  putNote,
  ROOT_KEY_ID,
  SHARES_ID,
  type UnconfirmedKeyNote,
} from './notes.ts';
import { KEY_TEXT } from './texts.ts';

/** Storage keys in one note. A restored transit key may have thousands of versions. */
const KEYS_PER_NOTE_MAX = 256;
const NAMES_PER_NOTE_MAX = 16;

/** These notes stay until every secondary has their keys, and readiness has a check for each. */
const NOTES_FOR_ALL_CLUSTERS: readonly string[] = [SHARES_ID, ROOT_KEY_ID];

type Unconfirmed = {
  readonly note: UnconfirmedKeyNote;
  /** A secondary that has this WAL entry has the keys. Undefined until a commit has stored them. */
  index: number | undefined;
  /** Transactions that are about to commit keys of this note. */
  writers: number;
  /** Monotonic time of the commit, or of the start of this role. */
  since: number;
  /** Cluster ids of the secondaries that have confirmed `index`. */
  readonly holders: Set<string>;
};

type Noted = Pick<Unconfirmed, 'note'>;

/** Options of `KeyGuard.awaiting`. */
export type Coverage = {
  /** The request already waits at the loss gate, so the wrapped store does not wait there again. */
  readonly isCovered?: boolean | undefined;
  /** Whether an external system may have been changed already. If so, no write is refused for a lack of secondaries. */
  readonly hasActed?: () => boolean;
};

export type KeyGuardDeps = {
  readonly env: Env;
  readonly barrier: BarrierControl;
  readonly guard: WriteGuard;
  readonly row: () => RoleRow;
  readonly sessions: () => readonly SessionView[];
  readonly backends: () => readonly Backend[];
};

export class KeyGuard {
  readonly #deps: KeyGuardDeps;
  readonly #waiters: Wakeup;
  readonly #unconfirmed = new Map<string, Unconfirmed>();
  /** IDs of confirmed notes that are still stored. */
  readonly #spent = new Set<string>();
  /** Transactions that store the result of a change in an external system, which a refusal would lose (R59). */
  readonly #admitted = new WeakSet<Tx>();
  #noteSequence = 0;
  #sweeping = false;

  constructor(deps: KeyGuardDeps) {
    this.#deps = deps;
    this.#waiters = new Wakeup(deps.env.timers);
    deps.barrier.watchCommits((tx, writes, opensEpoch) => {
      if (!opensEpoch && deps.row().mode !== 'primary') return undefined;
      const keys: string[] = [];
      for (const [key, value] of writes) if (value !== undefined && this.#mayBeKey(key)) keys.push(key);
      return keys.length === 0 ? undefined : this.#beforeCommit(tx, keys, opensEpoch);
    });
  }

  /** Whether no key is unconfirmed. This is nearly always true, and lets a request skip the guard. */
  get isIdle(): boolean {
    return this.#unconfirmed.size === 0;
  }

  /** Reads the notes at the start of a role. A cluster that follows another one, or none, drops them. */
  async begin(): Promise<void> {
    const { barrier, env, row } = this.#deps;
    const role = row();
    const ids = await barrier.read(noteIds);
    if (role.mode !== 'primary' && (role.mode !== 'secondary' || role.link !== undefined)) {
      this.forget();
      for (const id of ids) this.#spent.add(id);
    }
    for (const id of ids.filter((each) => !this.#spent.has(each))) {
      const note = await barrier.read((tx) => getNote(tx, id));
      if (note === undefined) continue;
      const { index } = barrier.ledger.head();
      const writers = this.#unconfirmed.get(id)?.writers ?? 0;
      if (writers > 0) continue;
      this.#unconfirmed.set(id, { note, index, writers, since: env.clock.monotonic(), holders: new Set() });
    }
    this.#sweepSoon();
  }

  /** Drops all tracking from memory. The stored notes remain. */
  forget(): void {
    this.#unconfirmed.clear();
    this.#spent.clear();
  }

  /**
   * Records which secondaries now have which keys, and wakes the waiting requests. Call it when a secondary has confirmed WAL
   * entries.
   */
  wake(): void {
    if (this.isIdle) return;
    const sessions = this.#deps.sessions();
    let grown = false;
    for (const { index, holders } of this.#unconfirmed.values()) {
      const before = holders.size;
      if (index !== undefined)
        for (const { clusterId } of sessionsHolding(sessions, index)) holders.add(clusterId);
      grown ||= holders.size > before;
    }
    this.#waiters.wake();
    if (grown) this.#sweepSoon();
  }

  /**
   * After the commit of `written`: waits for the secondaries. Returns a warning, or throws UnconfirmedWrite 504 in synchronous
   * mode.
   */
  async afterWrite(written: readonly string[]): Promise<string | undefined> {
    const { guard, env } = this.#deps;
    const entries = this.#entriesCovering(written);
    if (entries.length === 0) return undefined;
    const demands = await Promise.all(entries.map(({ note }) => this.#demandsOf(note)));
    const required = await guard.required(demands.flat());
    const unconfirmed = await this.#awaitConfirmedAndLossGate(entries, required, env.clock.monotonic());
    if (unconfirmed === undefined) throw new UnconfirmedWrite(504, SAFETY_TEXT.beyondLoss);
    const lacking = await this.#shownTo(written, unconfirmed);
    if (lacking.length === 0) return undefined;
    if (required === 0) return KEY_TEXT.unprotected(namesOf(lacking));
    env.metrics.increment('vault.replication.dr.writes_unconfirmed');
    throw new UnconfirmedWrite(504, KEY_TEXT.storedUnconfirmed(namesOf(lacking), required));
  }

  /**
   * Call it before sending a response that was computed from `read`. Throws UnconfirmedWrite 503 if synchronous mode lacks a
   * confirmation.
   */
  async beforeUse(read: readonly string[], demand: DurabilityDemand): Promise<void> {
    const entries = this.#entriesCovering(read);
    if (entries.length === 0) return;
    const required = await this.#deps.guard.required([demand]);
    const lacking = await this.#awaitConfirmedAndLossGate(
      entries,
      required,
      Math.max(...entries.map(({ since }) => since)),
    );
    if (lacking === undefined) throw new UnconfirmedWrite(503, SAFETY_TEXT.keyBeyondLoss);
    if (required === 0 || lacking.length === 0) return;
    this.#deps.env.metrics.increment('vault.replication.dr.key_uses_refused');
    throw new UnconfirmedWrite(
      503,
      KEY_TEXT.notForUse(namesOf(await this.#shownTo(read, lacking)), required),
    );
  }

  /** Waits as `beforeUse` does. Returns whether each mount's key material among `keys`, or all of it, may then be used. */
  async mayBeUsed(keys?: readonly string[]): Promise<boolean> {
    for (const entry of keys === undefined ? [...this.#unconfirmed.values()] : this.#entriesCovering(keys)) {
      const required = await this.#deps.guard.required(await this.#demandsOf(entry.note));
      const lacking = await this.#awaitConfirmedAndLossGate([entry], required, entry.since);
      if (lacking === undefined || (required > 0 && lacking.length > 0)) return false;
    }
    return true;
  }

  /** Waits as a semi-synchronous write does. Returns whether a secondary has every key, or there is none that could be promoted. */
  async areReplicated(): Promise<boolean> {
    if (this.isIdle || !(await this.members()).some(({ isSecondary }) => isSecondary)) return true;
    return (
      (
        await this.#awaitConfirmedAndLossGate(
          [...this.#unconfirmed.values()],
          0,
          this.#deps.env.clock.monotonic(),
        )
      )?.length === 0
    );
  }

  /**
   * API paths of the keys among `keys`, or among all, that no secondary has confirmed. The unseal key and the root key are
   * covered by `lackedBy`.
   */
  unprotected(keys?: readonly string[]): readonly string[] {
    const entries = keys === undefined ? [...this.#unconfirmed.values()] : this.#entriesCovering(keys);
    const apart = NOTES_FOR_ALL_CLUSTERS.map((id) => this.#unconfirmed.get(id));
    return namesOf(
      entries.filter((each) => !apart.includes(each) && each.index !== undefined && each.holders.size === 0),
    );
  }

  /** Like `unprotected`, but names only the keys in the mounts of `keys`. It serves a request, which may run on a worker. */
  async unprotectedAmong(keys: readonly string[]): Promise<readonly string[]> {
    return namesOf(await this.#shownTo(keys, [{ note: { names: this.unprotected(keys) } }]));
  }

  /** The clusters that are not known to have the keys of the note `id`, by name. Undefined when nothing waits for any. */
  async lackedBy(id: string): Promise<readonly string[] | undefined> {
    const entry = this.#unconfirmed.get(id);
    if (entry?.index === undefined) return undefined;
    const members = await this.members();
    const lacking = members.filter(({ clusterId }) => !entry.holders.has(clusterId));
    // A former primary may never return. So once a secondary has the key, the note waits only for the other secondaries.
    if (entry.holders.size > 0 && !lacking.some(({ isSecondary }) => isSecondary)) return undefined;
    return lacking.map(({ name }) => name);
  }

  /** Waits, bounded, until every secondary that follows has the keys of the note `id`. */
  async awaitEverywhere(id: string, ms: number): Promise<void> {
    const have = ({ clusterId }: SessionView) => this.#unconfirmed.get(id)?.holders.has(clusterId) ?? true;
    await this.#waiters.until(() => this.#deps.guard.following().every(have), ms);
  }

  /** The other clusters that hold data of this primary. */
  async members(): Promise<readonly Member[]> {
    const row = this.#deps.row();
    return row.mode === 'primary' ? membersOf(row, await this.#deps.barrier.read(listSecondaries)) : [];
  }

  /**
   * Wraps `store` for work that applies stored data, such as a new password, to an external system: the secondaries get the data
   * first.
   */
  awaiting(store: Store, { isCovered = false, hasActed }: Coverage = {}): Store {
    return {
      read: (work) => store.read(work),
      transact: async (work, beforeEffect) => {
        const touched: TouchedKeys = { read: [], written: [] };
        const result = await store.transact((tx) => {
          if (hasActed?.()) this.#admitted.add(tx);
          return work(new TrackedTx(tx, touched));
        }, beforeEffect);
        if (!this.isIdle) await this.afterWrite(touched.written);
        if (touched.written.length > 0 && !isCovered)
          await this.#deps.guard.confirmWithinLoss(this.#deps.barrier.ledger.head().index);
        return result;
      },
    };
  }

  /** Deletes the notes whose keys are as durable as their mounts ask. */
  async sweep(): Promise<void> {
    if (this.#sweeping) return;
    this.#sweeping = true;
    try {
      for (await this.#retire(); this.#spent.size > 0; await this.#retire()) await this.#deleteSpent();
    } finally {
      this.#sweeping = false;
    }
  }

  /** After a failure the next housekeeping tries again, and reports it. */
  #sweepSoon(): void {
    this.sweep().catch(() => undefined);
  }

  async #retire(): Promise<void> {
    const { guard, row } = this.#deps;
    for (const [id, entry] of this.#unconfirmed) {
      const { index, holders, note } = entry;
      if (holders.size === 0 && !(await this.#isAlone(row()))) continue;
      const wanted = guard.wanted(await this.#demandsOf(note));
      if (holders.size < wanted) continue;
      if (index !== undefined && !guard.isWithinLoss(index)) continue;
      if (NOTES_FOR_ALL_CLUSTERS.includes(id) && holders.size > 0 && (await this.lackedBy(id)) !== undefined)
        continue;
      if (entry.writers > 0 || entry.index !== index || this.#unconfirmed.get(id) !== entry) continue;
      this.#unconfirmed.delete(id);
      this.#spent.add(id);
    }
  }

  /** Whether no other cluster could take over. A new secondary will copy everything anyway. */
  async #isAlone(row: RoleRow): Promise<boolean> {
    return row.mode === 'primary' && row.fence === undefined && (await this.members()).length === 0;
  }

  async #deleteSpent(): Promise<void> {
    const ids = [...this.#spent];
    await this.#deps.barrier.transact(async (tx) => {
      // The listing conflicts with a commit that writes one of these notes again.
      for (const id of await noteIds(tx))
        if (ids.includes(id) && !this.#unconfirmed.has(id)) deleteNote(tx, id);
    });
    for (const id of ids) this.#spent.delete(id);
  }

  async #beforeCommit(
    tx: Tx,
    keys: readonly string[],
    opensEpoch: boolean,
  ): Promise<(() => void) | undefined> {
    const { guard, backends } = this.#deps;
    // A promotion's transaction has the new role before memory does.
    const row = await readRole(tx);
    if (row.mode !== 'primary') return undefined;
    const found: StoredKey[] = [];
    for (const key of keys) {
      const material = await keyMaterialAt(tx, backends(), key);
      if (material !== undefined) found.push(material);
    }
    if (found.length === 0) return undefined;
    const sealNote = await this.#sealNoteOf(tx, keys);
    const note = noteOf(found);
    const demands = await this.#demandsOf(note);
    // A rekey is admitted by its ceremony, before that spends the key holders' shares. So is a rotation.
    if (!opensEpoch && sealNote === undefined && !this.#admitted.has(tx)) await guard.admit(demands);
    const isSynchronous = guard.wanted(demands, true) > 0;
    const members = membersOf(row, await listSecondaries(tx));
    // No note is needed if no other cluster could take over. A former primary counts as such a cluster, except for the keyring
    // that the promotion itself writes.
    if (!isSynchronous && !members.some(({ isSecondary }) => isSecondary || !opensEpoch)) return undefined;
    // The key list of a note never changes, so it names all root key entries: the next rekey may write more of them than this
    // one.
    if (sealNote !== undefined)
      return this.#note(tx, sealNote, {
        names: [sealNote === SHARES_ID ? 'sys/rekey' : 'sys/rotate/root'],
        keys: ROOT_KEY_ENTRIES,
      });
    if (this.#unconfirmed.size >= NOTES_MAX)
      return this.#note(tx, OVERFLOW_ID, { names: [KEY_TEXT.further] });
    // The head grows with each note, so no ID from an earlier process is reused.
    return this.#note(tx, `${this.#deps.barrier.ledger.head().index}-${this.#noteSequence++}`, note);
  }

  /**
   * Returns the ID of the note for a rekey or a root key rotation, or undefined if `keys` belong to neither. A rotation also
   * writes the sealed root key, but keeps the key shares.
   */
  async #sealNoteOf(tx: Tx, keys: readonly string[]): Promise<string | undefined> {
    if (!keys.includes(ROOT_KEYS_KEY)) return keys.includes(SEALED_ROOT_KEY) ? SHARES_ID : undefined;
    const [before, after] = [
      await readSealConfig(this.#deps.barrier.ledger),
      await readSealConfig({ begin: () => tx }),
    ];
    return before?.nonce === after?.nonce ? ROOT_KEY_ID : SHARES_ID;
  }

  /** Stores the note and tracks it at once. Returns a function that ends the attempt, committed or not. */
  #note(tx: Tx, id: string, note: UnconfirmedKeyNote): () => void {
    const { clock } = this.#deps.env;
    const entry = this.#unconfirmed.getOrInsertComputed(id, () => ({
      note,
      index: undefined,
      writers: 0,
      since: 0,
      holders: new Set(),
    }));
    entry.writers += 1;
    entry.since = clock.monotonic();
    putNote(tx, id, note);
    tx.afterCommit(({ index }) => {
      entry.index = Math.max(entry.index ?? 0, index);
      entry.since = clock.monotonic();
      entry.holders.clear();
    });
    return () => {
      entry.writers -= 1;
      if (entry.writers === 0 && entry.index === undefined) this.#unconfirmed.delete(id);
      this.wake();
    };
  }

  /**
   * Like `#awaitConfirmations`, but returns undefined if the loss gate stays closed. A write that synchronous mode refuses never waits at the
   * gate, so it does not disarm the pair.
   */
  async #awaitConfirmedAndLossGate(
    entries: readonly Unconfirmed[],
    required: number,
    from: number,
  ): Promise<Unconfirmed[] | undefined> {
    const refused = required > 0 ? await this.#awaitConfirmations(entries, required, from) : [];
    if (refused.length > 0) return refused;
    return (await this.#surviveFailover(entries))
      ? this.#awaitConfirmations(entries, required, from)
      : undefined;
  }

  /** Key material passes the loss gate of automatic failover as if `max_loss` were 0. */
  #surviveFailover(entries: readonly Unconfirmed[]): Promise<boolean> {
    return this.#deps.guard.awaitLossGate(this.#lastIndexOf(entries));
  }

  /** A secondary that has this WAL entry has every key of `entries` that a request may have seen. */
  #lastIndexOf(entries: readonly Unconfirmed[]): number {
    const head = this.#deps.barrier.ledger.head().index;
    return Math.max(0, ...entries.map(({ writers, index = 0 }) => (writers > 0 ? head : index)));
  }

  /** Waits for confirmations, and returns the entries that still lack secondaries. `from` is when the wait began. */
  async #awaitConfirmations(
    entries: readonly Unconfirmed[],
    required: number,
    from: number,
  ): Promise<Unconfirmed[]> {
    const { guard, env } = this.#deps;
    const wanted = Math.max(required, 1);
    const lacks = ({ writers, index, holders }: Unconfirmed) =>
      writers > 0 || (index !== undefined && holders.size < wanted);
    if (required > 0) {
      const graceMs = from + RECONNECT_GRACE_MS - env.clock.monotonic();
      const ms = guard.following().length >= required ? guard.settings.durabilityTimeoutMs : graceMs;
      await this.#waiters.until(() => !entries.some(lacks), ms);
    } else if (guard.semiSync.isAwaiting && entries.some(lacks)) {
      await this.#waiters.until(
        () => entries.every(({ writers }) => writers === 0),
        SEMI_SYNC_TIMEOUT_MS / 4,
      );
      await guard.semiSync.wait(this.#lastIndexOf(entries));
    }
    return entries.filter(lacks);
  }

  /**
   * `entries` as a request that has touched `keys` may see them: with only the names in the same mounts. A note may span
   * namespaces, and one without a list of its keys matches every request.
   */
  async #shownTo(keys: readonly string[], entries: readonly Noted[]): Promise<readonly Noted[]> {
    if (namesOf(entries).length === 0) return entries;
    const { barrier, backends } = this.#deps;
    const own = new Set<string>();
    await barrier.read(async (tx) => {
      for (const key of new Set(keys.filter((one) => this.#mayBeKey(one)))) {
        const material = await keyMaterialAt(tx, backends(), key);
        if (material !== undefined) own.add(material.demand?.path ?? material.name);
      }
    });
    const shown = (name: string) =>
      [...own].some((path) => name.startsWith(path)) ? name : KEY_TEXT.further;
    return entries.map(({ note }) => ({ note: { names: note.names.map(shown) } }));
  }

  #entriesCovering(keys: readonly string[]): Unconfirmed[] {
    const candidates = new Set(keys.filter((key) => this.#mayBeKey(key)));
    if (candidates.size === 0) return [];
    return [...this.#unconfirmed.values()].filter(
      ({ note }) => note.keys?.some((key) => candidates.has(key)) ?? true,
    );
  }

  #mayBeKey(key: string): boolean {
    return mayBeKeyMaterial(this.#deps.backends(), key);
  }

  async #demandsOf({ demands }: UnconfirmedKeyNote): Promise<readonly DurabilityDemand[]> {
    return demands ?? this.#deps.guard.strictest();
  }
}

/** Another cluster that holds this primary's data. */
export type Member = {
  readonly clusterId: string;
  readonly name: string;
  /** False for the primary that this cluster replaced, until that one follows it. */
  readonly isSecondary: boolean;
};

function membersOf({ announceTo }: PrimaryRow, known: readonly KnownSecondary[]): readonly Member[] {
  const members = new Map<string, Member>();
  if (announceTo !== undefined) {
    const { primaryClusterId: clusterId, primaryClusterName } = announceTo;
    members.set(clusterId, {
      clusterId,
      name: primaryClusterName || 'the former primary',
      isSecondary: false,
    });
  }
  for (const { id, usedBy } of known) {
    if (usedBy !== undefined) members.set(usedBy, { clusterId: usedBy, name: id, isSecondary: true });
  }
  return [...members.values()];
}

function noteOf(found: readonly StoredKey[]): UnconfirmedKeyNote {
  const demands = new Map(found.map(({ demand }) => [demand?.path, demand]));
  return {
    names: [...new Set(found.map(({ name }) => name))].slice(0, NAMES_PER_NOTE_MAX),
    ...(found.length <= KEYS_PER_NOTE_MAX && { keys: found.map(({ key }) => key) }),
    ...(!demands.has(undefined) && { demands: [...demands.values()].filter((each) => each !== undefined) }),
  };
}

function namesOf(entries: readonly Noted[]): readonly string[] {
  return [...new Set(entries.flatMap(({ note }) => note.names))];
}
