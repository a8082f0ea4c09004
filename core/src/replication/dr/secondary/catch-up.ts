/**
 * Brings a secondary to a position from which its primary can stream. WAL entries that the primary lacks are saved as a stranded
 * set before a sync overwrites them (R14). The fork is the last WAL entry that both clusters share. The quarantine keeps other
 * entries that a Merkle sync replaces, until the primary has verified its own data.
 */

import { assert } from '../../../base/assert.ts';
import type { Signal } from '../../../base/env.ts';
import { ROOT_KEYS_KEY } from '../../../storage/barrier/barrier.ts';
import { OtherRootKey } from '../../../storage/barrier/root-keys.ts';
import type { KeyEntries } from '../../../storage/ledger/ledger.ts';
import { KEY_ENTRIES } from '../../skeleton/root-key/entries.ts';
import { putOwn } from '../../skeleton/rows.ts';
import type { Quarantine } from '../../skeleton/stranded/quarantine.ts';
import { logStranded, saveReplaced } from '../../skeleton/stranded/save.ts';
import type { StrandedSet } from '../../skeleton/stranded/set.ts';
import type { SyncClient } from '../../sync/client.ts';
import { findFork } from '../../sync/fork.ts';
import { runSync } from '../../sync/merkle-sync.ts';
import { checkSharesOver } from '../keys/lost-rekey.ts';
import { type Dialled, DrRefusal } from '../protocol/dial.ts';
import { saveStrandedEntries } from '../stranded/own-writes.ts';
import { decideCatchUp } from './decide-catch-up.ts';
import type { FollowerContext } from './follower-context.ts';
import type { PrimaryConnection } from './primary-connection.ts';

type CatchUpContext = FollowerContext & {
  readonly quarantine: Quarantine;
  readonly adoptKeys: KeyEntries['adopt'];
};

/** Resolves when the primary has agreed to stream. WAL entries may arrive at any moment from then on. */
export async function catchUp(
  context: CatchUpContext,
  { welcome, address }: Dialled,
  connection: PrimaryConnection,
  signal: Signal,
): Promise<void> {
  const { ledger } = context.barrier;
  const primary = connection.sync;
  // The role may be ending an interrupted sync right now, which can move the head.
  await ledger.endRepair();
  const plan = decideCatchUp({
    mine: { epochs: ledger.epochs(), head: ledger.head() },
    theirs: welcome,
    myClusterId: context.identity.clusterId,
    repairing: ledger.repairing(),
    mustCompare: context.divergences.needSync,
  });
  if (plan.way === 'outdated') {
    throw new DrRefusal('fenced', `the cluster at ${address} is not the latest primary of this set`);
  }
  if (plan.way === 'stranger') {
    throw new DrRefusal('set', 'the data of this cluster has no history in common with the primary');
  }
  let stranded: StrandedSet | undefined;
  if (plan.way === 'strand') {
    await checkSharesOver(context, context.link.current, primary);
    stranded = await strand(context, primary, plan.limit, plan.limit);
  }
  // An interrupted sync saved what its primary lacked. This primary may be another one, and lack more.
  if (ledger.repairing() && ledger.head().index > 0) {
    stranded = await strand(context, primary, Math.min(ledger.head().index, welcome.head.index));
  }
  if (plan.way !== 'stream') await sync(context, primary, stranded, signal);
  for (;;) {
    assert(!ledger.repairing(), 'a partially synced ledger has no position to stream from');
    if (context.keyring.isStale) await loadKeyring(context);
    const { index, hash } = ledger.head();
    const { result } = await connection.follow(index, hash);
    if (result === 'following') return;
    if (result === 'diverged') stranded = await strand(context, primary, Math.min(index, welcome.head.index));
    await sync(context, primary, stranded, signal);
  }
}

/**
 * Reloads the keyring. If a connection failed between the commit of a root key rotation and the reload, it fetches the new root
 * key again.
 */
async function loadKeyring({ barrier: { ledger }, keyring, adoptKeys }: CatchUpContext): Promise<void> {
  try {
    await keyring.reload();
  } catch (error) {
    if (!(error instanceof OtherRootKey)) throw error;
    const stored = { key: ROOT_KEYS_KEY, value: await ledger.begin().get(ROOT_KEYS_KEY) };
    await adoptKeys([stored], (own) => putOwn(ledger, own));
  }
}

/**
 * Saves the WAL entries after the fork, which is searched up to `limit`. `assumedFork` is where the epochs place it, in case
 * neither WAL reaches back far enough. Returns undefined if the primary has every entry.
 */
async function strand(
  { env, barrier, identity, log, stranded }: FollowerContext,
  primary: SyncClient,
  limit: number,
  assumedFork?: number,
): Promise<StrandedSet | undefined> {
  const { ledger } = barrier;
  const fork = await findFork(ledger, primary, limit);
  if (fork === ledger.head().index) return undefined;
  const facts = { setId: identity.setId, fork, assumed: assumedFork, now: env.clock.now() };
  const { set, before } = await saveStrandedEntries(barrier, facts);
  if (set !== before) {
    stranded.add(set, before);
    logStranded(log, set);
  }
  return set;
}

/**
 * Runs a Merkle sync. Every local entry that it replaces is saved: in `stranded` if that set is incomplete, or else in the
 * quarantine.
 */
async function sync(
  context: CatchUpContext,
  primary: SyncClient,
  stranded: StrandedSet | undefined,
  signal: Signal,
): Promise<void> {
  const { env, barrier, deps, tracker, divergences, keyring, quarantine, adoptKeys } = context;
  const { ledger } = barrier;
  // A promotion after a crash must know this primary's last head.
  await context.saveContact();
  const index = stranded === undefined ? ledger.head().index : stranded.from - 1;
  const differed = divergences.needSync && !ledger.integrity.isDamaged && !ledger.repairing();
  await runSync(
    env,
    {
      ledger,
      primary,
      progress: tracker.syncing(),
      bytesPerSecond: deps.config.syncBytesPerSecond ?? 0,
      disks: { ledger, raft: deps.raft },
      keyEntries: { keys: KEY_ENTRIES, adopt: adoptKeys },
      replaced: (entries) =>
        stranded?.complete === false
          ? saveReplaced(barrier, stranded.id, entries)
          : quarantine.keep(entries, index, differed),
    },
    signal,
  ).finally(() => ledger.endRepair());
  tracker.synced();
  divergences.repaired();
  keyring.markStale();
}
