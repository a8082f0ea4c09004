/**
 * What a restore in place keeps of the live data: auditing, backups and key versions always, and revocations unless the operator
 * wants the credentials back.
 *
 * Invariant: all of it is written to the restored data before the commit that swaps it in. So no request, no start after a crash
 * and no secondary ever sees that data without it, and a failure leaves the cluster as it was.
 */

import { Memory } from '../../../../base/memory.ts';
import { paceOf } from '../../../../base/pace.ts';
import { badRequest, Fault, Refusal } from '../../../../base/refusal.ts';
import { createScope, withDeadline } from '../../../../base/scope.ts';
import type { MountEntry } from '../../../../model/mounts/mount.ts';
import type { Keep, KeepOptions } from '../../../../replication/dr/deps.ts';
import { storeFirstUse } from '../../../../replication/link/first-use.ts';
import type { BarrierControl } from '../../../../storage/barrier/barrier.ts';
import { isSetReadOnly, READ_ONLY_KEY } from '../../../../storage/barrier/set-keys.ts';
import { type ReadTx, type Tx, withoutWrites } from '../../../../storage/barrier/store.ts';
import type { Feature } from '../../../../storage/ledger/features.ts';
import type { Core } from '../../../kernel/core.ts';
import { readsOf } from '../../recovery/comparison.ts';
import { LaterWrites, trackingKeyOf } from '../../recovery/later-writes.ts';
import { differingKeys } from './differences.ts';
import { HISTORY_UNREAD, keepInMounts, mountsWithRules } from './mounts.ts';
import { keepOversight } from './oversight.ts';
import type { Restoring } from './restoring.ts';
import { keepNarrowedSets, keepRevocations } from './revocations.ts';

/** A backup destination that does not respond delays a restore only this long. */
const HISTORY_MS_MAX = 30_000;

const REVIVE = '-revive-credentials (revive_credentials)';
const KEPT = `Credentials that were revoked or replaced after the restore point stay so. To undo those revocations too, restore to the same point again with ${REVIVE}.`;
const STRANDED_UNREAD =
  'A stranded set could not be read. If it has revocations in a mount that this restore brought back, apply them with "holdfast operator dr put-back".';
const REVIVED =
  'Credentials that were revoked or replaced after the restore point work again. Revoke those that must not.';

/**
 * Reads the history since the restore point while the cluster still serves. Returns the step that runs once requests have
 * drained.
 */
export async function prepareKeeping(
  core: Core,
  restored: BarrierControl,
  { point, revivesCredentials }: KeepOptions,
): Promise<Keep> {
  const pace = paceOf(core.env);
  const past = readsOf(restored);
  const mounts = await mountsWithRules(core, past, pace);
  const readHistory = historyReader(core, point, past, mounts);
  const earlier = await readHistory();
  const warnings = new Set<string>();
  const lostRevocations = revivesCredentials
    ? undefined
    : await readLostRevocations(core, point, past, mounts).catch((error: unknown) => {
        if (!(error instanceof Refusal || error instanceof Fault)) throw error;
        warnings.add(STRANDED_UNREAD);
        return undefined;
      });
  return async () => {
    const restoring: Restoring = {
      core,
      staged: coreOver(core, restored),
      past,
      live: readsOrElse(readsOf(core.store), past),
      differing: await differingKeys(core.barrier.ledger, restored.ledger, pace),
      history: earlier && (await readHistory()),
      lostRevocations,
      revives: revivesCredentials,
      pace,
      warn: (text) => warnings.add(text),
    };
    // A performance secondary serves the restored shared data until it has compared it with its primary's.
    const isReadOnly = await restored.read(isSetReadOnly);
    if (isReadOnly) await restored.transact(async (tx) => tx.delete(READ_ONLY_KEY));
    await keepOversight(restoring);
    await keepNarrowedSets(restoring);
    const before = restored.ledger.head().index;
    try {
      if (!revivesCredentials) await keepRevocations(restoring);
      const hasRevoked = restored.ledger.head().index > before;
      if ((await keepInMounts(restoring, mounts)) || hasRevoked) warnings.add(KEPT);
    } catch (error) {
      if (!(error instanceof Refusal) || revivesCredentials) throw error;
      throw badRequest(
        `nothing was restored, because a later revocation could not be kept: ${error.message}. To restore without the later revocations, use ${REVIVE}`,
      );
    }
    if (isReadOnly) await restored.transact(async (tx) => restored.followSet(tx));
    if (revivesCredentials) warnings.add(REVIVED);
    return {
      warnings: [...warnings],
      hasUnread: warnings.has(STRANDED_UNREAD) || warnings.has(HISTORY_UNREAD),
    };
  };
}

/** A rejoin could apply no lost revocation to a mount that was disabled by then, so the restore that brings it back does. */
async function readLostRevocations(
  core: Core,
  snapshot: KeepOptions['point'],
  past: Tx,
  mounts: readonly MountEntry[],
): Promise<Restoring['lostRevocations']> {
  const pace = paceOf(core.env);
  const live = new Set((await mountsWithRules(core, readsOf(core.store), pace)).map(trackingKeyOf));
  const gone = mounts.filter((mount) => !live.has(trackingKeyOf(mount)));
  if (gone.length === 0) return undefined;
  return withDeadline(core.env.timers, HISTORY_MS_MAX, 'a stranded set was not read in time', () =>
    new LaterWrites({ core, snapshot, past, pace }, gone).readLostRevocations(),
  );
}

/**
 * Returns a function that reads the history up to the present. Its result is undefined if a part is gone, unreadable or too large,
 * or takes too long. The live data then stands in for it.
 */
function historyReader(core: Core, snapshot: KeepOptions['point'], past: Tx, mounts: readonly MountEntry[]) {
  const yieldSlice = paceOf(core.env);
  let isAbandoned = false;
  const pace = async () => {
    if (isAbandoned) throw new Refusal(503, 'the restore no longer waits for the history');
    await yieldSlice();
  };
  const history = new LaterWrites({ core, snapshot, past, pace }, mounts);
  return async (): Promise<LaterWrites | undefined> => {
    const waiting = createScope();
    const reading = history.readWal().catch((error: unknown) => {
      if (error instanceof Refusal || error instanceof Fault) return false;
      throw error;
    });
    const timeout = core.env.timers.sleep(HISTORY_MS_MAX, waiting.signal);
    isAbandoned = !(await Promise.race([reading, timeout]).finally(() => waiting.end()));
    return isAbandoned ? undefined : history;
  };
}

/**
 * Returns the node as it would be with the restored data. What is written there comes from the live data, so every node and
 * secondary has already been admitted with its features.
 */
function coreOver(core: Core, restored: BarrierControl): Core {
  const use = (tx: Tx, feature: Feature) => storeFirstUse(core, tx, feature);
  const versionGate = derived(core.replication.versionGate, { use, useIfSupported: use });
  return derived(core, {
    store: restored,
    barrier: restored,
    memory: new Memory(),
    replication: derived(core.replication, { versionGate }),
  });
}

/** Unlike a spread, it evaluates no getter, and keeps the methods of a class. */
function derived<T extends object>(base: T, changes: Partial<T>): T {
  return new Proxy(base, {
    get(target, name) {
      const value: unknown = Reflect.get(name in changes ? changes : target, name);
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
}

/** A restore is also the remedy for damaged data, so an entry that cannot be read counts as unchanged. */
function readsOrElse(live: ReadTx, past: ReadTx): Tx {
  const read = <T>(work: (tx: ReadTx) => Promise<T>) =>
    work(live).catch((error: unknown) => {
      if (!(error instanceof Fault)) throw error;
      return work(past);
    });
  return withoutWrites({
    get: (key) => read((tx) => tx.get(key)),
    parsed: (key, parse) => read((tx) => tx.parsed(key, parse)),
    list: (prefix, page) => read((tx) => tx.list(prefix, page)),
    scan: (prefix, limit, after) => read((tx) => tx.scan(prefix, limit, after)),
  });
}
