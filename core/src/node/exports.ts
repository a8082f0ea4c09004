/**
 * Runs one export to Vault or OpenBao (the target) at a time. After a completed export this cluster stops serving, so that the
 * two do not both rotate and revoke credentials. The code of `convert/export` is loaded on first use.
 */
import type { ExportStatus } from '@holdfast/api/export-status';
import { wipe } from '../base/bytes.ts';
import { Mutex } from '../base/mutex.ts';
import { badRequest } from '../base/refusal.ts';
import type { ExportDeps } from '../convert/export/deps.ts';
import type { ExportJob } from '../convert/export/job.ts';
import { SAFETY_TEXT } from '../replication/dr/safety/texts.ts';
import type { ExportControl, ExportRequest, ExportSteps } from '../requests/kernel/exports.ts';
import { isExported } from '../storage/ledger/features.ts';

const BUSY =
  'another export is in progress: wait for it, or cancel it with "holdfast operator export -cancel"';
const UNKNOWN_NONCE =
  'no export with this nonce is in progress: it has ended, or the active node has changed';
const NEEDS_FORCE =
  'the export has completed. If this cluster served again, it would rotate and revoke beside the target. Stop the target for good, then cancel with -force';

const NONE = { nonce: '', target_address: '', progress: 0, required: 0, dry_run: false, items: 0 };

export class Exports implements ExportControl {
  readonly #deps: () => ExportDeps;
  readonly #changes = new Mutex();
  /** The latest job. */
  #job: ExportJob | undefined;

  /** `deps` is a function, because the core is built later. */
  constructor(deps: () => ExportDeps) {
    this.#deps = deps;
  }

  prepare(request: ExportRequest): Promise<void> {
    return this.#changes
      .run(async () => {
        if (this.#isExported()) throw badRequest(SAFETY_TEXT.exported);
        if (this.#job?.isInUse()) throw badRequest(BUSY);
        await this.#job?.cancel();
        const { ExportJob } = await import('../convert/export/job.ts');
        this.#job = await ExportJob.prepare(this.#deps(), request);
      })
      .finally(() => request.targetKeys.forEach(wipe));
  }

  status(operator: string): ExportStatus {
    const exported = this.#isExported();
    if (this.#job !== undefined) return { ...this.#job.status(operator), exported };
    if (exported) return { ...NONE, state: 'completed', message: SAFETY_TEXT.exported, exported };
    return { ...NONE, state: 'none', message: 'no export is in progress', exported };
  }

  /** Returns the export in progress that has this nonce. Refusal 400 if there is none. */
  byNonce(nonce: string): ExportSteps {
    if (!this.#job?.hasNonce(nonce)) throw badRequest(UNKNOWN_NONCE);
    return this.#job;
  }

  /** Cancels the export. After a completed one it needs `force`, and makes this cluster serve again. */
  cancel(force: boolean): Promise<void> {
    return this.#changes.run(async () => {
      await this.#job?.cancel();
      if (!this.#isExported()) return;
      if (!force) throw badRequest(NEEDS_FORCE);
      const { serveAgain } = await import('../convert/export/hold.ts');
      await serveAgain(this.#deps());
      this.#job = undefined;
    });
  }

  roleEnded(): void {
    this.#job?.roleEnded();
  }

  #isExported(): boolean {
    return isExported(this.#deps().core.barrier.ledger);
  }
}
