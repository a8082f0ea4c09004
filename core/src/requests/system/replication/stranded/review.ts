/**
 * Reviews the stranded sets of a primary and its secondaries. The first review of a set applies what only narrows access
 * (narrow.ts). Each review then records what is left, which decides whether the set may be dropped. A background job reviews new
 * sets, so a rejoin needs no command.
 */

import { sameValue } from '../../../../base/bytes.ts';
import type { Signal } from '../../../../base/env.ts';
import { sameJson } from '../../../../base/json.ts';
import type { Slot } from '../../../../base/memory.ts';
import { Mutex } from '../../../../base/mutex.ts';
import { paceOf } from '../../../../base/pace.ts';
import { Refusal } from '../../../../base/refusal.ts';
import { orAborted } from '../../../../base/scope.ts';
import { familyOf, type KeyTable, keyMaterialPath } from '../../../../model/logical/key-table.ts';
import { isBeingDeleted, isPurgeStep, removedBy } from '../../../../model/mounts/deletions.ts';
import { type MountEntry, mountRequestPath } from '../../../../model/mounts/mount.ts';
import { isNamespaceDeleted } from '../../../../model/mounts/tombstones.ts';
import type { LocatedStrandedSet } from '../../../../replication/operations/stranded-survey.ts';
import { putReview, type Review, reviewOf } from '../../../../replication/skeleton/stranded/review.ts';
import type { StrandedSet } from '../../../../replication/skeleton/stranded/set.ts';
import { logicalKey } from '../../../../storage/barrier/namespace-view.ts';
import { type Tx, withoutWrites } from '../../../../storage/barrier/store.ts';
import { viewOf } from '../../../../storage/barrier/view.ts';
import type { Core } from '../../../kernel/core.ts';
import { mayRevoke } from '../../recovery/later-writes.ts';
import { lostWrites, type MountWrites, mountWrites } from '../put-back/lost-writes.ts';
import { type LostWrite, planOf, type WritePlan } from '../put-back/plan.ts';
import { KEYS } from '../put-back/prerequisites.ts';
import { type Finding, restrictionsIn } from '../put-back/restrictions.ts';
import { beforeCopy, type LostOp, lostChanges, viewOfOwner } from './lost-changes.ts';
import { narrowedKey, putMark, REVIVED } from './marks.ts';
import { applyRestrictions, type Narrowed } from './narrow.ts';

/** A set with its review, or with the reason why it has none. */
export type Reviewed = { readonly review: Review | undefined; readonly failure?: string };

type State = {
  readonly mutex: Mutex;
  /** The last `strandedNews` that the job has acted on. */
  news: string;
  dueMonotonic: number;
  /** The number of revocations that are not in force, by the ID of their set. */
  readonly unapplied: Map<string, number>;
  isKnown: boolean;
};

const POLL_MS = 500;
/** The pause before the job returns to a set that has a revocation left, and to one that it could not read. */
const REPEAT_MS = 60_000;
const RETRY_MS = 5000;
/** Repeated reviews of a large set take at most about 5% of the time. */
const PAUSE_FACTOR = 20;
/** The most keys, and the most revocations, that a review names. */
const NAMED_MAX = 100;
/** The secrets of a larger set are not compared, because they may not fit in memory. Such a set is dropped only on request. */
const COMPARED_MAX = 10_000;
/** Losing these is harmless: their holders log in or ask again. */
const TRANSIENT_KINDS = ['token', 'one-time-password'];
const UNKNOWN = -1;

const STATE: Slot<State> = {
  create: () => ({
    mutex: new Mutex(),
    news: '',
    dueMonotonic: Infinity,
    unapplied: new Map(),
    isKnown: true,
  }),
};

/** One round of the background job. Returns the pause before the next, ms. */
export async function reviewNewSets(core: Core, signal: Signal): Promise<number> {
  const { env, replication } = core;
  const state = core.memory.of(STATE);
  const news = await replication.strandedNews();
  if (news === state.news && env.clock.monotonic() < state.dueMonotonic) return POLL_MS;
  const begun = env.clock.monotonic();
  const { sets, unreachable } = await orAborted(replication.surveyStranded(), signal);
  let isRead = true;
  for (const { rows, ...located } of sets) {
    const stranded = {
      ...located,
      rows: (prefix: string, after: string) => orAborted(rows(prefix, after), signal),
    };
    const { failure } = await reviewed(core, stranded, ({ revocations }) => revocations.length > 0, signal);
    isRead &&= failure === undefined;
  }
  // While a set cannot be read, its count remains, so that its alert does not end.
  if (unreachable.length === 0)
    for (const id of state.unapplied.keys())
      if (!sets.some(({ set }) => set.id === id)) state.unapplied.delete(id);
  const isDone = unappliedCount(state) === 0 && (unreachable.length === 0 || news === '');
  state.news = news;
  state.isKnown = isRead;
  const now = env.clock.monotonic();
  const pauseMs = !isRead ? RETRY_MS : isDone ? Infinity : REPEAT_MS;
  state.dueMonotonic = now + Math.max(pauseMs, (now - begun) * PAUSE_FACTOR);
  return POLL_MS;
}

/**
 * Returns the review of a set. If this cluster may write what the set holds, it reviews the set unless that has a review which is
 * not `isStale`.
 */
export function reviewed(
  core: Core,
  stranded: LocatedStrandedSet,
  isStale: (review: Review) => boolean,
  signal?: Signal,
): Promise<Reviewed> {
  const { set } = stranded;
  const state = core.memory.of(STATE);
  return state.mutex.run(async () => {
    let review = await core.store.read((tx) => reviewOf(tx, set));
    try {
      if (isReviewer(core, set) && (review === undefined || isStale(review)))
        review = await reviewSet(core, stranded, review, signal);
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      core.env.log
        .named('replication')
        .write('warn', 'could not review a stranded set', { set: set.id, error: error.message });
      return { review, failure: error.message };
    }
    state.unapplied.set(set.id, review?.revocations.length ?? 0);
    return { review };
  });
}

/** Publishes the number of lost revocations that are not in force, or -1 if that is unknown. */
export function gaugeRevived(core: Core, isActivePrimary: boolean): void {
  const state = isActivePrimary ? core.memory.of(STATE) : undefined;
  const count = state === undefined ? UNKNOWN : unappliedCount(state) || (state.isKnown ? 0 : UNKNOWN);
  core.env.metrics.gauge('vault.replication.dr.revived_credentials', count);
}

function unappliedCount({ unapplied }: State): number {
  return unapplied.values().reduce((sum, count) => sum + count, 0);
}

/** Whether this cluster may write what the set holds. */
export function isReviewer(core: Core, { cause }: StrandedSet): boolean {
  const { guard, performance } = core.replication;
  return (
    core.nodeState() === 'active' &&
    guard.mayAct() &&
    (cause !== 'performance' || performance.mode() !== 'secondary')
  );
}

async function reviewSet(
  core: Core,
  stranded: LocatedStrandedSet,
  last: Review | undefined,
  signal: Signal | undefined,
): Promise<Review> {
  const { set } = stranded;
  // A restore has decided for itself what stays revoked, and the entries that a repair replaced are no writes of clients.
  const isOfRejoin = set.cause === undefined || set.cause === 'performance';
  const mark = await core.store.read((tx) => tx.get(narrowedKey(set)));
  const narrows = isOfRejoin && ((last === undefined && mark === undefined) || last?.hasFailures);
  const narrowed = narrows ? await applyRestrictions(core, beforeCopy(stranded), signal) : undefined;
  if (narrowed !== undefined) report(core, set, narrowed);
  const mounts = await mountWrites(core, stranded);
  const { noted } = await restrictionsIn(core, stranded, mounts);
  const hasLeft = set.copy?.hasLeft === true;
  const hasFailures = (narrowed?.failed.length ?? 0) > 0;
  const isDue = ({ isCredential, narrows, closedMount, action }: Finding) =>
    narrows
      ? hasLeft || hasFailures || (isCredential && !sameValue(mark, REVIVED))
      : isCredential || (closedMount?.table === 'auth' && action === 'delete');
  const revocationsIn = async (part: LocatedStrandedSet, findings: readonly Finding[]) => [
    ...findings.filter(isDue).map(describe),
    ...(await pluginsWithLostWrites(core, part)).map(
      (path) => `any among the writes of the plugin at ${path}`,
    ),
  ];
  const all = await revocationsIn(stranded, noted);
  // What a restored copy has revoked in its rehearsal is not meant for the original.
  const due = hasLeft ? stranded : beforeCopy(stranded);
  const revocations =
    due === stranded ? all : await revocationsIn(due, (await restrictionsIn(core, due)).noted);
  const { keys, gone, hasMore } = await remainder(core, stranded, mounts).catch((error: unknown) => {
    if (!(error instanceof Refusal) || error.status !== 413) throw error;
    return { keys: ['any among more writes than can be compared at once'], gone: [], hasMore: true };
  });
  // A mount that was still there at the first review got its revocations then.
  const disabled = gone.filter((uuid) => last?.disabled.includes(uuid) ?? true);
  const review = {
    keys: keys.slice(0, NAMED_MAX),
    revocations: isOfRejoin ? revocations.slice(0, NAMED_MAX) : [],
    disabled: isOfRejoin ? disabled.slice(0, NAMED_MAX) : [],
    hasFailures,
    isEmpty:
      set.complete &&
      !hasMore &&
      noted.length + all.length + disabled.length === 0 &&
      !(await underliesAnother(core, set)),
  };
  if (!sameJson(review, last))
    await core.store.transact(async (tx) => {
      putReview(tx, set, review);
      if (narrowed !== undefined && !hasFailures) putMark(tx, narrowedKey(set));
    });
  return review;
}

/** What is no write cannot be put back, so an operator needs its accessor or ID to repeat it. */
function describe({ kind, name, path, source }: Finding): string {
  return 'changes' in source ? `${kind} at ${path}` : `${kind} ${name} at ${path}`;
}

function report({ env, replication }: Core, set: StrandedSet, { applied, failed, logins }: Narrowed): void {
  const log = env.log.named('replication');
  for (const { kind, path } of applied)
    log.write('info', 'applied a lost revocation or restriction', { set: set.id, kind, path });
  if (logins > 0)
    log.write('info', 'revoked the tokens that revived credentials had obtained', {
      set: set.id,
      count: logins,
    });
  for (const { kind, path, reason } of failed)
    log.write('warn', 'could not apply a lost restriction', { set: set.id, kind, path, error: reason });
  if (applied.length + logins === 0) return;
  const { history } = set.cause === 'performance' ? replication.performanceMonitor : replication;
  const text = `Lost revocations and restrictions that were applied: ${applied.length}. Logins with revived credentials that were revoked: ${logins}.`;
  history.record('revived-revoked', 'info', text);
}

/** Compares all writes of a set with this cluster. `keys` are the paths of those with key material that it lacks. */
async function remainder(core: Core, stranded: LocatedStrandedSet, mounts: MountWrites) {
  let hasMore = false;
  const keys: string[] = [];
  const orphaned = new KeysWithoutMount(core);
  const writes = await lostWrites(core, stranded, {
    mounts,
    carriesRows: false,
    rule: ({ kind }) => kind !== 'secret' || stranded.set.operations <= COMPARED_MAX,
    sees(op, ruling) {
      orphaned.see(op);
      if (ruling.way === 'none')
        hasMore ||= ruling.rule.reason !== '' && !TRANSIENT_KINDS.includes(ruling.rule.kind);
      else if (ruling.way === 'rows')
        hasMore ||= ruling.rule.kind === 'secret' && stranded.set.operations > COMPARED_MAX;
    },
  });
  const pace = paceOf(core.env);
  for (const write of writes) {
    await pace();
    const mayHoldKey = KEYS.includes(write.how.kind) || hasKeyMaterial(write);
    if (hasMore && !mayHoldKey) continue;
    await core.store.read(async (whole) => {
      const tx = withoutWrites(whole);
      const plan = await planOf(core, tx, write);
      // A new lease that cannot be put back is the only record of a secret that may still work.
      if (plan === undefined)
        hasMore ||= write.how.kind !== 'lease' || write.changes.some(({ value, was }) => value && !was);
      const losesKey = hasKeyMaterial(write) && (await awaitsPurge(tx, write.owner.mount));
      if (plan === undefined || (!losesKey && (plan.state === 'same' || plan.state === 'done'))) return;
      hasMore = true;
      if (losesKey || (mayHoldKey && (await addsKey(tx, write, plan)))) keys.push(write.path);
    });
  }
  return { keys: [...keys, ...orphaned.names()], gone: [...orphaned.revoking], hasMore };
}

/**
 * The keys and revocations that a set has in mounts which this cluster has disabled. Their type is unknown by now, so every backend
 * is asked.
 */
class KeysWithoutMount {
  /** The UUIDs of the mounts with a write that may have ended a credential. */
  readonly revoking = new Set<string>();
  readonly #tables: readonly KeyTable[];
  /** Their names, by mount UUID and storage key. */
  readonly #mounts = new Map<string, Map<string, string>>();
  #record: LostOp['record'];
  #isPurge = false;

  constructor({ backends }: Core) {
    this.#tables = backends.map(({ keys }) => keys);
  }

  see({ owner, key, value, record }: LostOp): void {
    // The former primary has given up the keys of a mount that it disabled itself.
    if (record !== undefined && record !== this.#record) {
      for (const uuid of removedBy(record.ops)) this.#mounts.delete(uuid);
      this.#isPurge = isPurgeStep(record.ops);
    }
    this.#record = record;
    const [, table, uuid, below] =
      (owner === undefined && /^\w+\/(logical|auth)\/([^/]+)\/(.+)$/s.exec(key)) || [];
    if (uuid === undefined || below === undefined) return;
    const inMount = logicalKey(key)?.key ?? below;
    const mount = { table: table === 'auth' ? table : 'mounts' } as const;
    if (!(record && this.#isPurge) && this.#tables.some((one) => mayRevoke(mount, familyOf(one, inMount))))
      this.revoking.add(uuid);
    const path = this.#tables
      .map((table) => keyMaterialPath(table, inMount))
      .find((one) => one !== undefined);
    if (path === undefined) return;
    const names = this.#mounts.getOrInsert(uuid, new Map());
    if (value() === undefined) names.delete(below);
    else names.set(below, `${path || 'any'} of the disabled mount ${uuid}`);
  }

  names(): ReadonlySet<string> {
    return new Set(this.#mounts.values().flatMap((names) => names.values()));
  }
}

/** Whether a mount is disabled, or its namespace deleted. Its keys can still be read until its purge. */
async function awaitsPurge(tx: Tx, mount: MountEntry): Promise<boolean> {
  if (await isBeingDeleted(tx, mount)) return true;
  return mount.namespace !== undefined && isNamespaceDeleted(tx, mount.namespace.id);
}

function hasKeyMaterial({ owner, changes }: LostWrite): boolean {
  return changes.some(
    ({ key, value }) => value !== undefined && familyOf(owner.backend?.keys, key)?.material,
  );
}

/** Whether a write that this cluster lacks would bring key material. In a collection, only a new item does. */
async function addsKey(tx: Tx, write: LostWrite, { action, isKeyHere }: WritePlan): Promise<boolean> {
  const { item, owner } = write;
  if (item === undefined) return !isKeyHere && hasKeyMaterial(write);
  return (
    action === 'write' &&
    (await item.rule.find({ tx, view: viewOf(tx, owner.prefix) }, item.id)) === undefined
  );
}

/** Returns the paths of the plugins whose entries differ from the lost ones. Only a plugin can read them. */
async function pluginsWithLostWrites(core: Core, stranded: LocatedStrandedSet): Promise<readonly string[]> {
  if (!core.barrier.ledger.features().includes('plugins')) return [];
  const pace = paceOf(core.env);
  const paths = new Set<string>();
  const changes = await lostChanges(core, stranded, { wants: (op) => op.owner?.mount.plugin !== undefined });
  for (const { owner, key, value } of changes) {
    const here = await core.store.read(async (tx) => (await viewOfOwner(withoutWrites(tx), owner)).get(key));
    if (!sameValue(here, value)) paths.add(mountRequestPath(owner.mount));
    await pace();
  }
  return [...paths];
}

/** Whether the put-back of another set may need this one: a restore can undo the writes that an earlier set builds on. */
async function underliesAnother(core: Core, set: StrandedSet): Promise<boolean> {
  if (set.cause !== 'restore') return false;
  for (const { set: other } of (await core.replication.surveyStranded()).sets)
    if (other.head.index < set.head.index && !(await core.store.read((tx) => reviewOf(tx, other)))?.isEmpty)
      return true;
  return false;
}
