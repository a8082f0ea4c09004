/**
 * The restore test of a backup: a real restore of the destination's files into a scratch server, which is isolated and temporary.
 * `proof` is the result of the test. The archiver writes the backup's files, and its `tip` is the newest backed-up WAL position.
 */
import type { RestoreTestResult } from '@holdfast/api/backup';
import { messageOf } from '@holdfast/api/values';
import { backupThrottle } from '../base/budget.ts';
import { wipe } from '../base/bytes.ts';
import type { Signal } from '../base/env.ts';
import { badRequest, Fault, Refusal } from '../base/refusal.ts';
import { rfc3339 } from '../base/time.ts';
import { unwrapArchived } from '../replication/dr/archived-seal.ts';
import { canWrap, isStrict } from '../replication/skeleton/own-seal.ts';
import type { StateRead } from '../storage/archive/read.ts';
import type { Ledger } from '../storage/ledger/ledger.ts';
import type { Archiver, Progress } from './archiver.ts';
import type { RestorePlan } from './catalog.ts';
import type { BackupDeps } from './deps.ts';
import { fillLedger, type ReadListener } from './fill.ts';
import { mustServe, withScratch } from './scratch.ts';

type RestoreTest = {
  readonly moment: number | undefined;
  readonly signal: Signal;
  readonly progress: Progress;
  readonly onRead: ReadListener;
};

/** The restore's share of the progress. The rest is reading the rows back from the disk. */
const SHARE_OF_RESTORE = 0.85;

/** Brings the backup up to date, and chooses the files for `moment` or for the newest state of this cluster. */
export async function planRestoreTest(archiver: Archiver, moment: number | undefined): Promise<RestorePlan> {
  await archiver.refreshCatalog();
  await archiver.incrementalBackup(moment !== undefined);
  const { catalog, tip } = archiver;
  return moment === undefined && tip !== undefined ? catalog.planTo(tip) : catalog.planFor(moment);
}

/**
 * Runs a restore test. A failure is returned as a result that did not pass. `isDamaged` means that the files are at fault, and
 * not the connection or this host.
 */
export async function runRestoreTest(
  deps: BackupDeps,
  archiver: Archiver,
  { moment, signal, progress, onRead }: RestoreTest,
): Promise<{ readonly proof: RestoreTestResult; readonly isDamaged: boolean }> {
  const { env, barrier } = deps;
  const begun = env.clock.monotonic();
  let found = { restored_to: '', files: 0, index: 0, entries: 0, root: '', expected_root: '' };
  const outcome = (passed: boolean, error: string): RestoreTestResult => {
    const duration_ms = Math.round(env.clock.monotonic() - begun);
    return { time: rfc3339(env.clock.now()), passed, error, ...found, duration_ms };
  };
  try {
    const plan = await planRestoreTest(archiver, moment);
    found = { ...found, restored_to: rfc3339(plan.restoredTo), files: 1 + plan.incrementals.length };
    const source = { destination: await archiver.destination(), plan, onRead };
    const throttle = backupThrottle(env, barrier.ledger, signal);
    const pause = (workMs: number) => throttle.pause(workMs);
    await withScratch(deps, { bytes: plan.bytes, signal, pause }, async ({ ledger, open }) => {
      const { taken } = await fillLedger(deps, source, ledger, (bytes) =>
        progress((SHARE_OF_RESTORE * bytes) / plan.bytes),
      );
      const { root } = await ledger.verify();
      found = {
        ...found,
        index: taken.head.index,
        entries: taken.entries,
        root,
        expected_root: taken.head.root,
      };
      if (root !== taken.head.root)
        throw new Fault("checksum mismatch: the Merkle root of the restored data differs from the cluster's");
      if (isStrict(deps.seal)) await mustUnwrap(deps, ledger, taken, signal);
      await mustServe(deps, await open());
    });
    return { proof: outcome(true, ''), isDamaged: false };
  } catch (error) {
    if (signal.aborted) throw signal.reason;
    return {
      proof: outcome(false, messageOf(error)),
      isDamaged: error instanceof Refusal && error.status === 400,
    };
  }
}

/**
 * Checks that the key service can decrypt the backup: strict recovery keys cannot decrypt the root key, so nothing else opens it
 * on a new server. Throws Refusal 400 if the service works, but not on these files.
 */
async function mustUnwrap(
  { seal }: BackupDeps,
  ledger: Ledger,
  read: StateRead,
  signal: Signal,
): Promise<void> {
  const unwrapped = await unwrapArchived(seal, ledger, read.wrappedRootKeys, signal);
  if (unwrapped.kind === 'unwrapped') return wipe(unwrapped.rootKey);
  const reason = `the key service does not open the backup, and its recovery keys are strict: ${unwrapped.reason}`;
  throw (await canWrap(seal, signal)) ? badRequest(reason) : new Fault(reason);
}
