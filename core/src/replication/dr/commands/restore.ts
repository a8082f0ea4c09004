/**
 * Restores a snapshot. Its data is staged and verified beside the current data, then one commit swaps them.
 *
 * A lineage is a cluster together with all that were replicated or restored from it. A snapshot of this lineage does not rewind
 * the history, because secondaries have seen it. The old data becomes the newest state, at a WAL index that no peer has seen.
 * Secondaries find no entry that continues their WAL and run a Merkle sync, and none can mistake the restored cluster for one
 * that lost entries. It opens no epoch: only key holders make a new primary, so a cluster that was promoted meanwhile outranks
 * this one however often it is restored. Writes that the snapshot lacks are kept as a stranded set, and the
 * revocations and keys among them are applied to the staged data (`Keep`). The root key is never rolled
 * back: the restored data is put under the current one, whichever key shares then unseal it.
 *
 * A snapshot of another lineage, or under an unknown root key, turns this server into a copy of the cluster that it was taken
 * from, with its role, its secondaries and its unseal keys. It leaves that cluster alone until it replaces it (../copy-state.ts). Its
 * startup check fences it if one of those secondaries knows more. The server keeps its own seal, and unseals itself if that can unwrap the
 * snapshot's root key.
 */

import { type Bytes, toHex, wipe } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import { badRequest, Refusal, sealedRefusal } from '../../../base/refusal.ts';
import { ASSUMED_RENEWALS_FEATURE } from '../../../model/tokens/assumed-renewal.ts';
import { deleteBatchKeys } from '../../../model/tokens/imported/batch-keys.ts';
import { ON_CALL_EXPIRY_KEY } from '../../../model/tokens/keys.ts';
import type { ArchiveFile, ArchiveRead } from '../../../storage/archive/archive.ts';
import { readState, type StateRead } from '../../../storage/archive/read.ts';
import type { BarrierControl } from '../../../storage/barrier/barrier.ts';
import { isSetReadOnly } from '../../../storage/barrier/set-keys.ts';
import { keyAfter, prefixEnd } from '../../../storage/engine/engine.ts';
import { copyInKeyOrder } from '../../../storage/ledger/copy/by-rows.ts';
import { EPOCHS_KEY, encodeEpochs } from '../../../storage/ledger/epochs.ts';
import { isExported } from '../../../storage/ledger/features.ts';
import type { Ledger } from '../../../storage/ledger/ledger.ts';
import { reencryptUnderCurrentKey } from '../../../storage/seal/restored-keys.ts';
import { readSealConfig } from '../../../storage/seal/seal-config.ts';
import { storeFirstUse } from '../../link/first-use.ts';
import { rotationOf } from '../../link/rotation.ts';
import { hasAutoSeal, sealRowsFor } from '../../skeleton/own-seal.ts';
import { putOwn } from '../../skeleton/rows.ts';
import { isEmpty } from '../../skeleton/stranded/save.ts';
import { dropStranded } from '../../skeleton/stranded/set.ts';
import { hashAt } from '../../sync/fork.ts';
import { compareHistories } from '../../sync/lineage.ts';
import { rotatedKeyIdOf, unwrapArchived } from '../archived-seal.ts';
import { noteOfCopy } from '../copy-state.ts';
import type { Keep } from '../deps.ts';
import type { Dr } from '../dr.ts';
import { RESTORED_KEYS, SHARES_ID } from '../keys/notes.ts';
import {
  hasLeftStrictMode,
  keepRekeyBackup,
  noteRestoredShares,
  wasRekeyed,
} from '../keys/restored-shares.ts';
import { KEY_TEXT } from '../keys/texts.ts';
import type { ChangeRole, RoleChangePlan } from '../plan.ts';
import type { RestoreHooks } from '../protection.ts';
import { lossesWith, type RestoreLosses, storeLosses } from '../restore-losses.ts';
import {
  type RestoreOrder,
  type UnreportedRestore,
  unreportedNote,
  unresolvedIn,
  unresolvedText,
} from '../restore-notes.ts';
import { COPY_NOTE, putRestoreLink, restoreNote } from '../restores.ts';
import { mustAllow } from '../role.ts';
import { ROSTER_KEY } from '../roster.ts';
import { ROLE_KEY } from '../rows.ts';
import { SAFETY_TEXT } from '../safety/texts.ts';
import { CLUSTER_KEY, mustHaveValidChecksumMac, type SnapshotOrigin, snapshotOriginOf } from '../snapshot.ts';
import { saveDifferences, saveStrandedEntries } from '../stranded/own-writes.ts';
import { mustHaveLostOriginal } from './replace-original.ts';

export type RestoreOptions = {
  /** The snapshot to restore, or a function that fills the staged ledger from several files. */
  readonly file: ArchiveFile | ((staged: Ledger) => Promise<ArchiveRead<StateRead>>);
  /** Accepts a snapshot whose unseal keys differ from this cluster's. */
  readonly force: boolean;
  /** Accepts a snapshot of this cluster from before a rekey, and keeps the current key shares. */
  readonly keepsKeys?: boolean;
  /** Undoes the revocations since the restore point too. */
  readonly revivesCredentials?: boolean;
  /** The cluster that the data is from has stopped for good, so this one does not become a copy of it. */
  readonly replacesOriginal?: boolean | undefined;
  readonly givenKeys?: GivenKeys | undefined;
  readonly order?: RestoreOrder | undefined;
  /** Seals the node and runs `behind` before it can be unsealed again. */
  readonly seal: (behind: () => Promise<void>) => Promise<void>;
};

/** Keys with which the caller proves that it may open the snapshot of another cluster. */
export type GivenKeys = {
  /**
   * Derives the snapshot's root key. Returns undefined for strict recovery keys, which only authorize. Refusal 400 for wrong
   * keys.
   */
  rootKeyOf(staged: Ledger, wrappedRootKeys: readonly Bytes[]): Promise<Bytes | undefined>;
  /** Makes the caller's changes to the restored data, before it replaces the current data. */
  prepare(restored: BarrierControl): Promise<void>;
};

export type Restored = {
  /** The key shares that apply now. */
  readonly shares: 'present' | 'restored' | 'of-another-cluster';
  readonly warnings: readonly string[];
  /** Warnings that matter if the restore follows a leak. They are logged too. */
  readonly risks: readonly string[];
};

/** The data of a Vault or OpenBao snapshot. `fill` makes the staged ledger complete, with its seal entries. */
export type ConvertedOptions = Pick<RestoreOptions, 'seal' | 'replacesOriginal' | 'order'> & {
  readonly fill: (staged: Ledger) => Promise<void>;
};

type Restore = RestoreOptions & { readonly hooks: RestoreHooks };

type Installed = Pick<Restored, 'shares'> & { readonly notes: readonly string[] };

/** A snapshot that was read and verified completely, beside the current data. */
type Staged = {
  readonly ledger: Ledger;
  readonly read: StateRead;
  readonly sums: Bytes;
  readonly sealedSums: Bytes;
  /** Makes it the data of this cluster. */
  readonly adopt: () => Promise<void>;
};

const RESTORING = 'the primary is restoring a snapshot';
const OTHER_KEYS =
  'the snapshot has other unseal keys than this server: it may be of another cluster. Restoring it with -force (sys/storage/raft/snapshot-force) replaces all data here, and needs the key shares or the key service that it was taken under';
const OTHER_CLUSTER =
  'the snapshot is of another cluster of this performance replication set: restore it there. With -force this server becomes a copy of that cluster, and loses its own tokens, leases and local mounts';
const REKEYED =
  'the snapshot has other unseal keys than this server: a rekey changed them. Restore with -force only if the key shares of the restore point still exist: the server stays unsealed, those shares become valid again, and the current shares stop working. To keep the current shares, use -keep-keys (keep_keys) instead';
const EARLIER_SECRETS =
  'The restore point precedes a root key rotation, so the secrets of that time are current again. If they have leaked, replace them now.';
const EARLIER_SHARES =
  'The key shares of the restore point are valid again, and they open all data, also the backups since then. If they or the root key of that time have leaked, rekey now.';
const ROTATED = 'the root key was rotated during the restore, which has changed nothing: restore again';

/** The cluster's own entries that count encryptions, under keys which the snapshot may not have. */
const ENCRYPTIONS_KEY = 'own/core/encryptions';
const OWN = 'own/';
const OWN_PER_PAGE = 500;
const OWN_BYTES_PER_PAGE = 1024 * 1024;

/** Runs one restore at a time. Reading a snapshot takes long, so that part holds no command lock. */
export class Restorer {
  readonly #dr: Dr;
  readonly #hooks: RestoreHooks;
  #isBusy = false;

  constructor(dr: Dr, hooks: RestoreHooks) {
    this.#dr = dr;
    this.#hooks = hooks;
  }

  async restore(options: RestoreOptions): Promise<Restored> {
    // The restored data would lack the marker of the export to Vault or OpenBao, so this cluster would serve beside the server
    // that it was exported to.
    if (isExported(this.#dr.deps.barrier.ledger)) throw badRequest(SAFETY_TEXT.exported);
    return this.#runExclusively(() => restore(this.#dr, { ...options, hooks: this.#hooks }));
  }

  /**
   * Restores data that was converted from a Vault or OpenBao snapshot. It has no replication role, so this cluster leaves its
   * replication set. Its secondaries keep the former data.
   */
  restoreConverted({ fill, seal, replacesOriginal, order }: ConvertedOptions): Promise<void> {
    const dr = this.#dr;
    return this.#runExclusively(() =>
      withStaged(dr, async (ledger, adopt) => {
        await fill(ledger);
        const time = dr.deps.env.clock.now();
        const unreported = unreportedNote({
          kind: 'conversion',
          time,
          head: ledger.head(),
          order,
          isCopy: !replacesOriginal,
        });
        await putOwn(ledger, [
          restoreNote(ledger, time),
          unreported,
          RESTORED_KEYS,
          ...(replacesOriginal ? [] : [noteOfCopy('converted')]),
        ]);
        mustAllow(dr.state.role(), 'restore');
        await dr.witness.onlyIfDisarmed(RESTORING, () => seal(adopt));
      }),
    );
  }

  async #runExclusively<T>(work: () => Promise<T>): Promise<T> {
    mustAllow(this.#dr.state.role(), 'restore');
    if (this.#isBusy) throw badRequest('another snapshot is being restored');
    this.#isBusy = true;
    try {
      return await work();
    } finally {
      this.#isBusy = false;
    }
  }
}

/** The refusal of another cluster's snapshot without `force`. */
export function forceRefusal(origin: Exclude<SnapshotOrigin, 'this-lineage'>): Refusal {
  return badRequest(origin === 'same-set' ? OTHER_CLUSTER : OTHER_KEYS);
}

/** The refusal of a snapshot that only a key service opens. `reason` says why this server's does not. */
export function strictRefusal(reason: string): Refusal {
  return badRequest(
    `the recovery keys of the snapshot are strict, so only its key service can open it: configure that seal on this server. The data of this server is unchanged: ${reason}`,
  );
}

/** Refusal 400 if both `force` and `keep_keys` are set. */
export function mustChooseKeys(force: boolean, keepsKeys: boolean): void {
  if (force && keepsKeys) {
    throw badRequest(
      'give either force or keep_keys: force makes the key shares of the restore point valid, and keep_keys keeps the current ones',
    );
  }
}

async function restore(dr: Dr, options: Restore): Promise<Restored> {
  let crossesRotation = false;
  let unresolved: number | undefined;
  const { shares, notes } = await withStaged(dr, async (ledger, adopt) => {
    const sha256 = (message: Bytes) => dr.deps.env.crypto.sha256(message);
    const { file } = options;
    const { taken, ...seals } = await (typeof file === 'function'
      ? file(ledger)
      : file.read((state) => readState(ledger, sha256, state)));
    const rotation = rotationOf(dr.deps.barrier);
    crossesRotation = rotation !== undefined && rotation !== (await rotatedKeyIdOf(ledger));
    unresolved = unresolvedIn(taken.own);
    return install(dr, { ledger, read: taken, adopt, ...seals }, options);
  });
  const risks = [
    ...notes,
    ...(shares === 'of-another-cluster' && unresolved !== undefined ? [unresolvedText(unresolved)] : []),
    ...(shares === 'restored' ? [EARLIER_SHARES] : []),
    ...(crossesRotation && shares !== 'of-another-cluster' ? [EARLIER_SECRETS] : []),
  ];
  for (const risk of risks) dr.log.write('warn', risk);
  const lacking = await dr.keys.lackedBy(SHARES_ID);
  const ofSecondaries = shares !== 'present' && lacking?.length ? [KEY_TEXT.restoredShares(lacking)] : [];
  return { shares, warnings: ofSecondaries, risks };
}

/** Runs `work` with an empty staged ledger, which is discarded unless `work` adopts it. */
async function withStaged<T>(
  dr: Dr,
  work: (ledger: Ledger, adopt: Staged['adopt']) => Promise<T>,
): Promise<T> {
  const { barrier } = dr.deps;
  const ledger = await barrier.ledger.stage();
  // Once the swap is attempted it may be this cluster's data, and must not be discarded. A refusal changes nothing.
  let isAdopted = false;
  const adopt = () => {
    isAdopted = true;
    return barrier.ledger.adopt(ledger).catch((error: unknown) => {
      isAdopted = !isRefused(error);
      throw error;
    });
  };
  try {
    const result = await work(ledger, adopt);
    if (!isAdopted) throw sealedRefusal();
    return result;
  } finally {
    if (!isAdopted) await barrier.ledger.discard(ledger);
  }
}

async function install(dr: Dr, staged: Staged, options: Restore): Promise<Installed> {
  const { barrier } = dr.deps;
  const origin = await snapshotOriginOf(barrier, staged.ledger, staged);
  if (origin !== 'this-lineage') {
    if (!options.force) throw forceRefusal(origin);
    await restoreAsCopy(dr, staged, options);
    return { shares: 'of-another-cluster', notes: [] };
  }
  if (options.givenKeys) throw badRequest('root_token is only for the backup of another cluster');
  const rootKey = await barrier.rootKeyOf(staged.ledger);
  if (rootKey === undefined) throw badRequest(OTHER_KEYS);
  const stagedBarrier = barrier.over(staged.ledger);
  try {
    await stagedBarrier.unseal(rootKey);
    await options.hooks.check(stagedBarrier, options.force);
    const { revivesCredentials = false } = options;
    const keep = await dr.deps.prepareKeeping?.(stagedBarrier, {
      point: staged.ledger.head(),
      revivesCredentials,
    });
    return await dr.roles.command((change) =>
      restoreInPlace(dr, change, staged, stagedBarrier, { ...options, keep }),
    );
  } finally {
    stagedBarrier.seal();
    wipe(rootKey);
  }
}

/** Which key shares apply after a restore in place. Refusal 400 when the operator has to choose. */
async function sharesAfter(
  barrier: BarrierControl,
  staged: Ledger,
  options: RestoreOptions,
): Promise<'present' | 'restored'> {
  if (
    options.keepsKeys ||
    // The snapshot's key shares were never handed out. If they became valid, a token could replace the recovery keys without a
    // quorum.
    (await readSealConfig(staged))?.unissued ||
    !(await wasRekeyed(barrier.ledger, staged)) ||
    (await barrier.read(isSetReadOnly)) ||
    (await hasLeftStrictMode(barrier.ledger, staged))
  )
    return 'present';
  if (!options.force) throw badRequest(REKEYED);
  return 'restored';
}

/** Makes the data of the snapshot the newest state of this cluster, which keeps its role and its unreplicated `own/` entries. */
async function restoreInPlace(
  dr: Dr,
  change: ChangeRole,
  staged: Staged,
  stagedBarrier: BarrierControl,
  options: Restore & { readonly keep: Keep | undefined },
): Promise<Installed> {
  const { deps, log } = dr;
  const { barrier, env } = deps;
  const { ledger } = barrier;
  const { head } = staged.read;
  mustAllow(dr.state.role(), 'restore');
  const row = dr.state.row();
  const setId = row.mode === 'primary' ? row.setId : '';
  const mine = { epochs: ledger.epochs(), head: ledger.head() };
  const { onlyTheirs } = compareHistories(mine, { epochs: staged.ledger.epochs(), head });
  if (onlyTheirs !== undefined && row.mode === 'primary') {
    throw badRequest(
      'the snapshot is of a time when another cluster of this replication set had been promoted: restored here it would make a second primary. Restore it there, or disable replication on this cluster first',
    );
  }
  let shares = await sharesAfter(barrier, staged.ledger, options);
  const askOriginal = options.replacesOriginal ? await mustHaveLostOriginal(dr) : undefined;
  let stranded: string | undefined;
  let notes: Installed['notes'] = [];
  const plan: RoleChangePlan = {
    transition: 'restore',
    reason: 'restoring a snapshot',
    async prepare() {
      // Requests have drained only now. Meanwhile the cluster may have been fenced, or rekeyed.
      mustAllow(dr.state.role(), 'restore');
      await askOriginal?.();
      shares = await sharesAfter(barrier, staged.ledger, options);
      const isRekeyed = await wasRekeyed(ledger, staged.ledger);
      const missing = await strandMissingWrites(dr, staged, setId);
      stranded = missing.isNew ? missing.id : undefined;
      await continueAfter(env, ledger, staged.ledger);
      await reencryptUnderCurrentKey(env, barrier, stagedBarrier, shares);
      await copyOwnEntries(ledger, staged.ledger);
      const time = env.clock.now();
      const unreported: UnreportedRestore = {
        kind: 'in-place',
        time,
        head,
        order: options.order,
        replacedIndex: ledger.head().index,
        stranded: missing.id,
        revivesCredentials: options.revivesCredentials,
      };
      await putOwn(staged.ledger, [restoreNote(ledger, time), RESTORED_KEYS]);
      await options.hooks.preserve(stagedBarrier);
      await dr.copyState.keepIn(stagedBarrier, options.replacesOriginal);
      // The snapshot's count of encryptions under its data key is stale, so that key is retired.
      await stagedBarrier.takeKeysOf(barrier);
      // The batch tokens since the restore point stay valid, so their expiry stays known.
      const expiry = await barrier.read((tx) => tx.get(ON_CALL_EXPIRY_KEY)).catch(() => undefined);
      if (expiry !== undefined)
        await stagedBarrier.transact(async (tx) => tx.put(ON_CALL_EXPIRY_KEY, expiry));
      // Native batch tokens stay revoked through the root key. Imported ones are older than any rotation, and have keys in the data.
      if (barrier.cipherTermMin() > 0) await stagedBarrier.transact((tx) => deleteBatchKeys(tx, env));
      for (const feature of ['plugins', ASSUMED_RENEWALS_FEATURE] as const)
        if (ledger.features().includes(feature))
          await stagedBarrier.transact((tx) => storeFirstUse(deps, tx, feature));
      if (shares === 'restored') await noteRestoredShares(env, ledger, stagedBarrier);
      else if (isRekeyed && !(await stagedBarrier.read(isSetReadOnly)))
        await keepRekeyBackup(barrier, stagedBarrier);
      const link = { ended: ledger.head(), restored: head, resumed: staged.ledger.head() };
      // These writes follow the link, so that a later restore or recovery finds them in the history.
      const kept = await options.keep?.();
      notes = kept?.warnings ?? [];
      const note = unreportedNote({ ...unreported, hasUnread: kept?.hasUnread });
      await stagedBarrier.transact((tx) => {
        tx.put(note.key, note.value);
        putRestoreLink(tx, { ...link, keptTo: staged.ledger.head().index });
        return storeLosses(tx, missing.losses);
      });
      if (stagedBarrier.rootKeyInfo().id !== barrier.rootKeyInfo().id) throw new Refusal(503, ROTATED);
      stagedBarrier.seal();
    },
    commit: () =>
      staged.adopt().catch((error: unknown) => {
        if (!isRefused(error)) stranded = undefined;
        throw error;
      }),
    async undo() {
      if (stranded === undefined) return;
      // Its writes are not lost after all. On a disk that fails, the set stays.
      await dropStranded(barrier, stranded).catch((error: unknown) =>
        log.write('warn', 'could not drop the stranded set of a restore that failed', {
          error: String(error),
        }),
      );
      await dr.stranded.recount();
    },
    async reopen() {
      const rootKey = barrier.rootKey();
      barrier.seal();
      await barrier.unseal(rootKey).finally(() => wipe(rootKey));
    },
  };
  await dr.witness.onlyIfDisarmed(RESTORING, () => change(plan));
  log.write('info', 'restored a snapshot', { index: head.index, entries: staged.read.entries });
  return { shares, notes };
}

/** Whether `error` means that the swap did not happen, as when too few nodes of a Raft cluster could store the data. */
function isRefused(error: unknown): boolean {
  return error instanceof Refusal;
}

/** Saves the acknowledged writes that the snapshot lacks as a stranded set, like those of a replaced primary. */
async function strandMissingWrites(
  dr: Dr,
  staged: Staged,
  setId: string,
): Promise<{ readonly losses: RestoreLosses; readonly id?: string; readonly isNew?: boolean }> {
  const { barrier, env } = dr.deps;
  const { ledger } = barrier;
  const { index, hash } = staged.read.head;
  const last = ledger.head();
  if (last.index === index && last.hash === hash) return { losses: await lossesWith(barrier, undefined) };
  const known = await hashAt(ledger, index);
  const fork = known === hash ? index : undefined;
  const facts = { setId, fork, assumed: Math.min(index, last.index), now: env.clock.now() };
  const { set, before } = await saveStrandedEntries(barrier, { ...facts, cause: 'restore' });
  if (isEmpty(set)) return { losses: await lossesWith(barrier, undefined) };
  dr.stranded.add(set, before);
  if (!set.complete) await saveDifferences(barrier, staged.ledger, set.id);
  dr.log.write(
    set.complete ? 'info' : 'warn',
    'the snapshot lacks some writes of this cluster; they are kept as a stranded set',
    {
      id: set.id,
      from: set.from,
      to: set.to,
      complete: set.complete,
    },
  );
  return { losses: await lossesWith(barrier, set), id: set.id, isNew: before === undefined };
}

/**
 * Moves `staged` past everything that `ledger` wrote. The hash at that index is random, so no secondary can resume streaming
 * there, and each runs a Merkle sync.
 */
async function continueAfter(env: Env, ledger: Ledger, staged: Ledger): Promise<void> {
  const epochs = ledger.epochs();
  const last = epochs.at(-1);
  if (last === undefined) throw new Refusal(503, 'this cluster has not begun to write');
  await staged.beginRepair();
  await staged.patch([{ key: EPOCHS_KEY, value: encodeEpochs(epochs) }]);
  // The replicated list of secondaries is deleted, because it may name one that was revoked since.
  if ((await staged.begin().get(ROSTER_KEY)) !== undefined)
    await staged.patch([{ key: ROSTER_KEY, value: undefined }]);
  const then = staged.head();
  await staged.settle({
    ...then,
    epoch: { counter: last.counter, id: last.id },
    index: Math.max(ledger.head().index, then.index) + 1,
    hash: toHex(env.entropy.bytes(32)),
  });
}

/** Copies the `own/` entries. Both ledgers share their key, so they are copied as ciphertext. */
async function copyOwnEntries(from: Ledger, to: Ledger): Promise<void> {
  const range = { to: prefixEnd(OWN), limit: OWN_PER_PAGE, bytesMax: OWN_BYTES_PER_PAGE };
  await copyInKeyOrder({
    async source(after, take) {
      const page = await from.begin().range({ ...range, from: after === '' ? OWN : keyAfter(after) });
      await take(page);
      return page.length > 0;
    },
    target: (page) =>
      putOwn(
        to,
        page.filter(({ key }) => key !== ENCRYPTIONS_KEY),
      ),
  });
}

/** Turns this server into a copy of the cluster that the snapshot was taken from, with that cluster's key shares. */
async function restoreAsCopy(dr: Dr, staged: Staged, options: RestoreOptions): Promise<void> {
  const { head, own, entries } = staged.read;
  // If the original still runs, two clusters with one ID in a replication set could not be told apart.
  const isMember = own.some(({ key }) => key === ROLE_KEY);
  await putOwn(
    staged.ledger,
    own.filter(({ key }) => !(isMember && key === CLUSTER_KEY)),
  );
  const time = dr.deps.env.clock.now();
  const unreported = unreportedNote({
    kind: 'foreign',
    time,
    head,
    order: options.order,
    isCopy: !options.replacesOriginal,
    unresolved: unresolvedIn(own),
  });
  await putOwn(staged.ledger, [restoreNote(staged.ledger, time), unreported, RESTORED_KEYS]);
  await putOwn(staged.ledger, [COPY_NOTE, noteOfCopy(options.replacesOriginal ? 'replaces' : 'kept')]);
  await stageSeal(dr, staged, options.givenKeys);
  mustAllow(dr.state.role(), 'restore');
  dr.log.write('warn', 'this server is replacing all its data with a snapshot of another cluster', {
    entries,
  });
  await dr.witness.onlyIfDisarmed(RESTORING, () => options.seal(staged.adopt));
  const { barrier, seal } = dr.deps;
  if (hasAutoSeal(seal)) await seal?.checkNow();
  const next = barrier.sealed() ? '; unseal with the keys that it was taken under' : '';
  dr.log.write('info', `restored a snapshot${next}`, { index: head.index, entries });
}

/**
 * Puts the snapshot's root key under this server's seal. Without it key holders have to unseal: with -recover, with -migrate
 * for the snapshot of a Shamir seal, or as usual on a server with a Shamir seal. Refusal 400 when they could not.
 */
async function stageSeal(
  { deps, state }: Dr,
  staged: Staged,
  givenKeys: GivenKeys | undefined,
): Promise<void> {
  const { barrier, seal } = deps;
  const { ledger, read } = staged;
  const signal = state.signal();
  const isStrict = (await readSealConfig(ledger))?.strict === true;
  const ownSeal = hasAutoSeal(seal) ? seal : undefined;
  if (isStrict && ownSeal === undefined) throw strictRefusal('it has a Shamir seal');
  const rootKey = await givenKeys?.rootKeyOf(ledger, read.wrappedRootKeys);
  const unwrapped = rootKey
    ? ({ kind: 'unwrapped', rootKey } as const)
    : ownSeal && (await unwrapArchived(ownSeal, ledger, read.wrappedRootKeys, signal));
  if (unwrapped?.kind !== 'unwrapped') {
    if (isStrict && unwrapped) throw strictRefusal(unwrapped.reason);
    return;
  }
  const stagedBarrier = barrier.over(ledger);
  try {
    await stagedBarrier.unseal(unwrapped.rootKey);
    mustHaveValidChecksumMac(stagedBarrier, staged);
    await putOwn(ledger, await sealRowsFor(seal, unwrapped.rootKey, signal));
    await givenKeys?.prepare(stagedBarrier);
  } finally {
    stagedBarrier.seal();
    wipe(unwrapped.rootKey);
  }
}
