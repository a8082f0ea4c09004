/**
 * Finds the key of the files that a restore reads. A cluster has that of its own lineage. The files of another cluster open with
 * a root key that this one holds, with the keys in the request, or with its key service. Otherwise the restore waits for key
 * holders (`convert/restore/locked.ts`).
 */
import { type Bytes, wipe } from '../base/bytes.ts';
import type { Signal } from '../base/env.ts';
import { badRequest, Refusal } from '../base/refusal.ts';
import { createScope } from '../base/scope.ts';
import {
  forceRefusal,
  type Restored,
  type RestoreOptions,
  strictRefusal,
} from '../replication/dr/commands/restore.ts';
import { hasAutoSeal, type OwnSeal } from '../replication/skeleton/own-seal.ts';
import type { ArchiveFile, ArchiveRead } from '../storage/archive/archive.ts';
import type { LineageMac } from '../storage/archive/encryption.ts';
import type { StateRead } from '../storage/archive/read.ts';
import type { Ledger } from '../storage/ledger/ledger.ts';
import type { BackupDeps } from './deps.ts';
import { lineageOf } from './file-name.ts';
import { type Lock, ledgerOfLock, lineageMacOf } from './lock.ts';

/** The files of a restore: a snapshot, or a full backup with incremental ones. */
export type RestoreFiles = {
  /** The locks that may open them, first the one of the restored time. None for the files of an earlier release. */
  readonly locks: readonly Lock[];
  /** Passes each file to `keep`. From then on, `fill` reads what that has returned. */
  keepAll(keep: (file: ArchiveFile) => Promise<ArchiveFile>): Promise<void>;
  fill(staged: Ledger, mac: LineageMac): Promise<ArchiveRead<StateRead>>;
};

type Choices = Omit<RestoreOptions, 'file' | 'seal'>;

/** A restore that needs the key shares of `lock`. `reason` says why this server's auto seal has not opened it. */
export type LockedRestore = {
  readonly files: RestoreFiles;
  readonly lock: Lock;
  readonly choices: Choices;
  readonly reason: string;
};

export type RestoreHost = Pick<RestoreOptions, 'seal'> & {
  /** Resolves once the files are verified, and the cluster asks for the key shares. */
  awaitKeys(restore: LockedRestore): Promise<unknown>;
};

type Deps = Pick<BackupDeps, 'env' | 'barrier' | 'seal' | 'replication'>;

/** Restores `files`. Returns undefined if the restore continues in the background, once key holders have opened them. */
export async function restoreFiles(
  deps: Deps,
  files: RestoreFiles,
  choices: Choices,
  host: RestoreHost,
): Promise<Restored | undefined> {
  const { env, barrier, seal, replication } = deps;
  const restore = (mac: LineageMac) =>
    replication.restore({ ...choices, seal: host.seal, file: (staged) => files.fill(staged, mac) });
  const [first] = files.locks;
  if (first === undefined || first.lineage === lineageOf(barrier))
    return restore((message) => barrier.lineageMac(message));
  const reasons = new Set<string>();
  for (const lock of files.locks) {
    const rootKey = await rootKeyFor(deps, lock, choices).catch((error: unknown) => {
      if (!(error instanceof Refusal) || !choices.force) throw error;
      reasons.add(error.message);
    });
    if (!rootKey) continue;
    const mac = lineageMacOf(env.crypto, lock, rootKey);
    wipe(rootKey);
    return restore(mac);
  }
  const reason = [...reasons].join('; ');
  if (first.config.strict) throw strictRefusal(hasAutoSeal(seal) ? reason : 'it has a Shamir seal');
  if (choices.givenKeys) throw badRequest(reason);
  await host.awaitKeys({ files, lock: first, choices, reason });
  return undefined;
}

/** Unwraps the root key of `lock` with this server's auto seal. Undefined if either has none, and Refusal 503 if it fails. */
export async function unwrapLock(seal: OwnSeal, lock: Lock, signal: Signal): Promise<Bytes | undefined> {
  return lock.wrappedRootKey && hasAutoSeal(seal) ? seal.unwrapFrom(ledgerOfLock(lock), signal) : undefined;
}

async function rootKeyFor({ barrier, seal }: Deps, lock: Lock, choices: Choices): Promise<Bytes | undefined> {
  const ledger = ledgerOfLock(lock);
  const held = await barrier.rootKeyOf(ledger);
  if (!choices.force) {
    if (held) wipe(held);
    throw forceRefusal(held ? 'same-set' : 'unknown-key');
  }
  return (
    held ??
    (await choices.givenKeys?.rootKeyOf(ledger, lock.wrappedRootKey ? [lock.wrappedRootKey] : [])) ??
    unwrapLock(seal, lock, createScope().signal)
  );
}
