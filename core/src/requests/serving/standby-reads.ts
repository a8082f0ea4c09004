/**
 * Lets a standby node serve reads. It runs a serving scope (audit devices, caches and mount instances) while its cluster serves
 * clients, and checks for each request that the data here is as new as the active node's.
 *
 * Before each read, a catch-up brings the node up to date with the storage. It reads the head of the WAL and the DR role row
 * together, because that row is in no WAL entry. After a change of a role or of a keyring, requests go to the active node until
 * the next `refresh` has loaded it.
 */

import { type Bytes, EMPTY, equalConstantTime } from '../../base/bytes.ts';
import type { Outside } from '../../base/outside.ts';
import { NotActive } from '../../base/refusal.ts';
import { CAUSES } from '../../model/ha/fitness.ts';
import type { Follower } from '../../model/ha/state.ts';
import { StoredNotes } from '../../replication/dr/keys/stored-notes.ts';
import { ROLE_KEY as DR_ROLE_KEY } from '../../replication/dr/rows.ts';
import { loadProgress } from '../../replication/performance/rows.ts';
import { isExported } from '../../storage/ledger/features.ts';
import type { ReadSource } from '../kernel/consistency/standby-read.ts';
import { type Core, roleState } from '../kernel/core.ts';
import type { RateLimits } from '../kernel/quotas/rate-limits.ts';
import type { Gate } from '../kernel/routing/gate.ts';
import { CatchUps } from './catch-ups.ts';
import { loadEpochs } from './epochs.ts';
import type { RequestWorkers } from './request-workers.ts';
import { LOADED_KEYS, ServingScope } from './serving-scope.ts';

export type StandbyDeps = {
  readonly core: Core;
  readonly gate: Gate;
  readonly rateLimits: RateLimits;
  readonly outside: Outside;
  readonly workers?: RequestWorkers | undefined;
};

/** What a refresh began with. `changes` counts the changes of LOADED_KEYS, and `replacements` those of all data. */
type Loaded = { readonly drRole: Bytes; readonly changes: number; readonly replacements: number };

type Serving = {
  readonly kind: 'serving';
  readonly scope: ServingScope;
  readonly notes: StoredNotes;
  readonly replacements: number;
};

type State = { readonly kind: 'idle' } | Serving | { readonly kind: 'closed' };

export class StandbyReads implements ReadSource {
  readonly #deps: StandbyDeps;
  readonly #follower: Follower;
  readonly #catchUps: CatchUps<Bytes>;
  readonly #unwatch: readonly (() => void)[];
  #state: State = { kind: 'idle' };
  /** Undefined before the first refresh, and after a failure. */
  #loaded: Loaded | undefined;
  #changes = 0;
  #replacements = 0;
  #isPartial = false;
  /** The last logged reason why this node serves no reads; '' after it logged that it does. */
  #logged: string | undefined;

  constructor(deps: StandbyDeps, follower: Follower) {
    const { env, barrier } = deps.core;
    this.#deps = deps;
    this.#follower = follower;
    this.#catchUps = new CatchUps(env, () => this.#readStorage());
    this.#unwatch = [
      barrier.ledger.onChange((keys) => this.#changed(keys)),
      barrier.ledger.onReplace(() => {
        this.#replacements += 1;
      }),
    ];
  }

  /** Whether clients should be sent here. */
  isServing(): boolean {
    return this.#obstacle() === undefined;
  }

  scope(): ServingScope | undefined {
    return this.#state.kind === 'serving' ? this.#state.scope : undefined;
  }

  /** Brings this node up to date for `reads` requests. Throws NotActive if the active node must serve them instead. */
  async catchUp(reads = 1): Promise<void> {
    const drRole = await this.#catchUps.join(reads).catch((failure: unknown) => {
      this.#loaded = undefined;
      throw failure;
    });
    const current = this.#current();
    if (current === undefined || !equalConstantTime(drRole, current.loaded.drRole)) throw new NotActive();
    await current.scope.edge.current();
  }

  /**
   * Catches up, so that the CORS rules and UI headers are current. After a failure the requests go to the active node, which
   * applies its own.
   */
  async refreshHeaders(): Promise<void> {
    if (this.isServing()) await this.catchUp().catch(() => undefined);
  }

  /**
   * Throws NotActive if one of the storage keys in `read` may hold key material that the DR secondaries have not confirmed, or if
   * this node no longer serves reads.
   */
  async confirm(read: readonly string[]): Promise<void> {
    const notes = this.#current()?.notes;
    if (notes === undefined || (read.length > 0 && (await notes.mayBeUnconfirmed(read))))
      throw new NotActive();
  }

  /** Runs `reload`, which loads the keyrings and the roles, then starts or stops the serving scope. One call at a time. */
  async refresh(reload: () => Promise<void>): Promise<void> {
    const drRole = await this.#catchUps.join().catch(() => undefined);
    const loaded = drRole && { drRole, changes: this.#changes, replacements: this.#replacements };
    try {
      await reload();
      if (loaded !== undefined) await this.#review(loaded);
      this.#loaded = loaded;
    } catch (failure) {
      this.#loaded = undefined;
      throw failure;
    } finally {
      this.#logChange();
    }
  }

  /** Stops serving reads for good. The caller must already have blocked new requests with the gate. */
  async close(): Promise<void> {
    for (const unwatch of this.#unwatch) unwatch();
    await this.#leave({ kind: 'closed' });
  }

  /** Catches up with the storage, and returns the stored form of the DR role row. */
  async #readStorage(): Promise<Bytes> {
    const { clock, metrics } = this.#deps.core.env;
    const begun = clock.monotonic();
    const [drRole = EMPTY] = await this.#follower.catchUp([DR_ROLE_KEY]);
    metrics.sample('vault.ha.standby.catch_up', clock.monotonic() - begun);
    return drRole;
  }

  #changed(keys: readonly string[]): void {
    if (keys.some((key) => LOADED_KEYS.has(key))) this.#changes += 1;
    if (this.#state.kind !== 'serving') return;
    const { scope, notes } = this.#state;
    if (this.#deps.core.replication.drMode() === 'primary') notes.changed(keys);
    scope.recheckMounts(keys);
  }

  /** Undefined unless this node serves, and its memory is as new as the WAL that it has followed. */
  #current(): (Serving & { readonly loaded: Loaded }) | undefined {
    const [state, loaded] = [this.#state, this.#loaded];
    if (state.kind !== 'serving' || loaded === undefined || !this.isServing()) return undefined;
    if (loaded.changes !== this.#changes || state.replacements !== this.#replacements) return undefined;
    return { ...state, loaded };
  }

  #servesForMs(): number {
    if (this.#current() === undefined) return 0;
    const isDrPrimary = this.#deps.core.replication.drMode() === 'primary';
    return isDrPrimary ? this.#follower.readGrantMs() : Number.POSITIVE_INFINITY;
  }

  #obstacle(): string | undefined {
    const { barrier, replication, ha, conversions, fitness } = this.#deps.core;
    if (conversions?.isPending()) return 'a snapshot is being restored';
    if (isExported(barrier.ledger)) return 'the data was exported';
    if (this.#loaded === undefined || ha.database.isUnreachable())
      return 'it cannot catch up with the storage';
    if (this.#state.kind !== 'serving' || roleState(replication) !== 'active')
      return 'the cluster is a DR secondary, or fenced';
    if (fitness?.causes().includes('audit')) return CAUSES.audit.reason;
    if (this.#isPartial) return 'the cluster is resynchronizing with its performance primary';
    if (replication.drMode() !== 'primary') return undefined;
    if (replication.isOutOfService('of a standby node')) return 'the write lease has lapsed';
    return this.#follower.readGrantMs() > 0
      ? undefined
      : 'the active node has not confirmed that the cluster may serve';
  }

  async #review({ replacements }: Loaded): Promise<void> {
    const { core, gate } = this.#deps;
    const before = this.#state;
    if (before.kind === 'closed') return;
    const isWanted = roleState(core.replication) === 'active';
    const isRight = before.kind === 'serving' ? isWanted && before.replacements === replacements : !isWanted;
    if (!isRight) await gate.exclusively(() => this.#restart(isWanted, replacements));
    const state = this.#state;
    if (state.kind !== 'serving') return;
    if (core.replication.drMode() === 'primary') state.notes.reload();
    this.#isPartial =
      core.replication.performance.mode() === 'secondary' && (await core.store.read(loadProgress)).partial;
    await state.scope.mounts.sweep();
  }

  async #restart(isWanted: boolean, replacements: number): Promise<void> {
    const { core, gate, rateLimits, outside, workers } = this.#deps;
    if (this.#state.kind === 'closed') return;
    await this.#leave({ kind: 'idle' });
    if (!isWanted) return;
    const scope = await ServingScope.start({
      core,
      rateLimits,
      outside,
      caching: 'caught-up',
      epochs: await loadEpochs(core, 'standby'),
      mayWrite: () => false,
      reachStore: (own) => own,
    });
    this.#state = { kind: 'serving', scope, notes: new StoredNotes(core.store, core.backends), replacements };
    workers?.serve({ core, gate, rateLimits, scope, standby: this, servesForMs: () => this.#servesForMs() });
  }

  async #leave(next: State): Promise<void> {
    const scope = this.scope();
    this.#state = next;
    await scope?.end();
  }

  #logChange(): void {
    const reason = this.#obstacle() ?? '';
    if (this.#state.kind === 'closed' || reason === this.#logged) return;
    this.#logged = reason;
    const log = this.#deps.core.env.log.named('core');
    if (reason === '') log.write('info', 'this node is a performance standby and serves reads');
    else log.write('info', 'this standby node forwards reads', { reason });
  }
}
