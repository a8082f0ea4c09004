/**
 * Restores the snapshot or backup of another Holdfast cluster that only its key shares open. Its files are verified and kept in a
 * scratch file, still encrypted. The cluster then reports that it is sealed, and collects the shares through sys/unseal, as for a
 * snapshot of Vault. The former data stays until the restored data is complete.
 */
import type { RequiredKeys } from '@holdfast/api/conversion-status';
import { backoffMs } from '@holdfast/api/retry';
import type { ScratchFile } from '../../backup/deps.ts';
import { ledgerOfLock, lineageMacOf } from '../../backup/lock.ts';
import { piecesOf } from '../../backup/scratch-pieces.ts';
import { type LockedRestore, unwrapLock } from '../../backup/unlock.ts';
import { assert } from '../../base/assert.ts';
import { type Bytes, wipe } from '../../base/bytes.ts';
import type { Signal } from '../../base/env.ts';
import { paceOf } from '../../base/pace.ts';
import { badRequest, Refusal } from '../../base/refusal.ts';
import { strictRefusal } from '../../replication/dr/commands/restore.ts';
import type { ArchiveFile } from '../../storage/archive/archive.ts';
import type { LineageMac } from '../../storage/archive/encryption.ts';
import type { Ledger } from '../../storage/ledger/ledger.ts';
import { fingerprint, hasFingerprint } from '../../storage/seal/seal-config.ts';
import { readSealEntries } from '../../storage/seal/seal-entries.ts';
import { quorumOf } from '../../storage/seal/sealed-root-key.ts';
import { UncheckedShares } from '../../storage/seal/unchecked-shares.ts';
import type { JobDeps } from './deps.ts';
import { Job, type KeyCollector, Stopped } from './job.ts';
import { Replacement } from './replacement.ts';
import { lockedTexts, TEXT } from './texts.ts';

/** The pauses between two attempts of the key service, ms. */
const RETRY_MS = [1000, 30_000] as const;

export function startLockedRestore(deps: JobDeps, restore: LockedRestore): Job {
  const job = new Job(deps.core.env, false, lockedTexts(restore.reason));
  void job.run(() => work(deps, job, restore));
  return job;
}

async function work(deps: JobDeps, job: Job, restore: LockedRestore): Promise<void> {
  const { files, lock, choices, reason } = restore;
  if (lock.wrappedRootKey && deps.seals?.strictRecovery) throw strictRefusal(reason);
  await using cleanup = new AsyncDisposableStack();
  const scratch = cleanup.adopt(await deps.edge.scratchFile(0), (it) => it.discard());
  const keys = cleanup.adopt(new LockKeys(deps, restore), (it) => it.close());
  const replacement = new Replacement(deps, job);
  let rootKey: Bytes | undefined;
  cleanup.defer(() => rootKey && wipe(rootKey));
  const { risks } = await replacement.run(() =>
    deps.core.replication.restore({
      ...choices,
      async file(staged) {
        await files.keepAll(keeperOf(deps, job, scratch));
        await replacement.collect(lock.config, keys);
        return replacement.withProgress(() => files.fill(staged, keys.mac()));
      },
      givenKeys: {
        rootKeyOf: (staged) => keys.rootKeyOf(staged),
        async prepare(restored) {
          rootKey = restored.rootKey();
        },
      },
      async seal(adopt) {
        if (rootKey === undefined) throw new Stopped(TEXT.rekeyed);
        await replacement.swap({ rootKey, proved: keys.proved }, adopt);
      },
    }),
  );
  job.warnings = risks;
}

/** Returns a function that verifies a file's checksums, and copies it to `scratch`. Reading the copies advances the job. */
function keeperOf({ core }: JobDeps, job: Job, scratch: ScratchFile) {
  const pace = paceOf(core.env);
  let size = 0;
  const reading = (offset: number) => {
    if (job.signal.aborted) throw job.signal.reason;
    job.advance((99 * offset) / size);
  };
  return async (file: ArchiveFile): Promise<ArchiveFile> => {
    const [from, lock] = [size, await file.lock?.()];
    const { taken: to, ...checksums } = await file.read(async (state) => {
      for await (const piece of state) {
        if (job.signal.aborted) throw job.signal.reason;
        await scratch.append([piece]);
        size += piece.length;
      }
      return size;
    });
    return {
      lock: async () => lock,
      read: async (take) => ({
        ...checksums,
        taken: await take(piecesOf(scratch, [from, to], pace, reading)),
      }),
    };
  };
}

/** Collects the key shares of a lock. A key service that has failed is asked again meanwhile. */
class LockKeys implements KeyCollector {
  /** The nonce of the restored key shares, if a quorum has submitted them. */
  proved: string | undefined;
  readonly #deps: JobDeps;
  readonly #lock: LockedRestore['lock'];
  readonly #collected: UncheckedShares;
  #quorum: readonly Bytes[] = [];
  #mac: LineageMac | undefined;

  constructor(deps: JobDeps, { lock }: LockedRestore) {
    this.#deps = deps;
    this.#lock = lock;
    this.#collected = new UncheckedShares(deps.core.env.clock);
  }

  wanted(): RequiredKeys | undefined {
    if (this.#mac !== undefined) return undefined;
    const { config, wrappedRootKey } = this.#lock;
    const [kind, progress] = [wrappedRootKey ? 'recovery' : 'unseal', this.#collected.progress()] as const;
    return { kind, shares: config.shares, threshold: config.threshold, progress };
  }

  admit(share: Bytes): void {
    const { config } = this.#lock;
    if (
      config.keyFingerprint === undefined &&
      !hasFingerprint(config, fingerprint(this.#deps.core.env.crypto, share))
    )
      throw badRequest(TEXT.foreignKey);
  }

  async submit(share: Bytes, { threshold }: RequiredKeys): Promise<'counted' | 'wrong' | 'opened'> {
    const offer = this.#collected.offer(share, threshold);
    if (offer.kind !== 'complete') return 'counted';
    this.#quorum.forEach(wipe);
    this.#quorum = offer.shares;
    const rootKey = await this.rootKeyOf(ledgerOfLock(this.#lock));
    if (rootKey === undefined) return 'wrong';
    this.#open(rootKey);
    return 'opened';
  }

  reset(): void {
    this.#collected.clear();
  }

  async opensByItself(signal: Signal): Promise<void> {
    const { env, seal } = this.#deps.core;
    for (let failures = 0; this.#mac === undefined; failures++) {
      await env.timers.sleep(backoffMs(failures, ...RETRY_MS), signal);
      const rootKey = await unwrapLock(seal, this.#lock, signal).catch((error: unknown) => {
        if (!(error instanceof Refusal)) throw error;
      });
      if (rootKey) this.#open(rootKey);
    }
  }

  mac(): LineageMac {
    assert(this.#mac !== undefined, 'the files are read only once they are open');
    return this.#mac;
  }

  /** The root key that the submitted shares yield from the seal entries in `ledger`. It may have been rotated within a file. */
  async rootKeyOf(ledger: Ledger): Promise<Bytes | undefined> {
    const entries = this.#quorum.length > 0 ? await readSealEntries(ledger) : undefined;
    const quorum = entries && quorumOf(this.#deps.core.env, entries.sealedRootKey, this.#quorum);
    this.proved = quorum && entries?.config.nonce;
    if (quorum) wipe(quorum.unsealKey);
    return quorum?.rootKey;
  }

  /** Wipes all keys. */
  close(): void {
    this.reset();
    this.#quorum.forEach(wipe);
  }

  #open(rootKey: Bytes): void {
    try {
      this.#mac = lineageMacOf(this.#deps.core.env.crypto, this.#lock, rootKey);
    } finally {
      wipe(rootKey);
    }
  }
}
