/**
 * Runs one conversion at a time: a restore or dry run of a Vault or OpenBao snapshot, or the restore of locked files. The code in `convert/` is loaded on first
 * use. A job needs key shares of the snapshot's cluster: a restore gets them through sys/unseal, and a dry run through `submit`.
 * A stored marker tells the other nodes that a restore is pending (pending-restore.ts).
 */
import { type ConversionStatus, hasEnded } from '@holdfast/api/conversion-status';
import type { LockedRestore } from '../backup/unlock.ts';
import type { Bytes } from '../base/bytes.ts';
import { badRequest, sealedRefusal } from '../base/refusal.ts';
import type { JobDeps } from '../convert/restore/deps.ts';
import type { Job } from '../convert/restore/job.ts';
import type { ConversionControl, ConversionRequest } from '../requests/kernel/conversions.ts';
import { ForActiveNode } from '../requests/kernel/response/leadership-loss.ts';
import type { RestoreMarker } from '../storage/seal/restore-marker.ts';
import { fingerprint, hasFingerprint, readSealConfig } from '../storage/seal/seal-config.ts';
import { checkShareLength } from '../storage/seal/share-text.ts';
import type { PendingRestore } from './pending-restore.ts';

const BUSY =
  'another snapshot is being read: wait for it, or cancel it with "operator raft snapshot restore -cancel"';
const NO_SUCH_RUN =
  'no dry run or restore with this ID is in progress: it has ended, or the active node has changed';

export class Conversions implements ConversionControl {
  readonly pending: PendingRestore;
  readonly #deps: () => Omit<JobDeps, 'pending'>;
  /** The latest job. */
  #job: Job | undefined;

  /** `deps` is a function, because the core is built later. */
  constructor(pending: PendingRestore, deps: () => Omit<JobDeps, 'pending'>) {
    this.pending = pending;
    this.#deps = deps;
  }

  /** Starts a job. Refusal 400 while another one is running. */
  async start(request: ConversionRequest | LockedRestore): Promise<ConversionStatus> {
    const deps = { ...this.#deps(), pending: this.pending };
    const begin =
      'lock' in request
        ? await import('../convert/restore/locked.ts').then((m) => () => m.startLockedRestore(deps, request))
        : await import('../convert/restore/start.ts').then((m) => () => m.startJob(deps, request));
    const before = this.#job?.status();
    // The operator who began the dry run may have left it at the prompt.
    if (before?.dry_run && before.state === 'awaiting-keys') await this.#job?.cancel();
    if (this.#running() !== undefined) throw badRequest(BUSY);
    if (deps.core.nodeState() !== 'active') throw sealedRefusal();
    this.#job = begin();
    return this.#job.started();
  }

  async submit(id: string, share: Bytes): Promise<ConversionStatus> {
    const job = this.#running();
    if (job?.id !== id || !job.isDryRun) throw badRequest(NO_SUCH_RUN);
    await job.submit(share);
    return job.status();
  }

  /**
   * Returns the status of the current job, or the stored outcome of the last one. Throws `ForActiveNode` if another node runs the
   * restore.
   */
  async status(): Promise<ConversionStatus | undefined> {
    if (this.pending.isElsewhere()) throw new ForActiveNode();
    if (this.#job?.hasBegun()) return this.#job.status();
    const { readOutcome } = await import('../convert/restore/outcome.ts');
    return readOutcome(this.#deps().core.store, this.pending.marker());
  }

  async cancel(id: string): Promise<void> {
    if (this.pending.isElsewhere()) throw new ForActiveNode();
    const job = this.#running();
    if (id !== '' && id !== job?.id) throw badRequest(NO_SUCH_RUN);
    if (job !== undefined) await job.cancel();
    else if (this.pending.marker() !== undefined) await this.pending.end(undefined);
  }

  /**
   * Stops the job because the node is being sealed or steps down. A job that is installing the converted data keeps running,
   * because it seals the node itself.
   */
  async stop(): Promise<void> {
    if (this.#job?.status().state === 'installing') return;
    await this.#job?.abandon();
    this.#job = undefined;
    this.pending.forget();
  }

  /**
   * Drops the last job when the cluster becomes a DR secondary. An earlier dry run or restore would hide the report of a warm
   * standby.
   */
  forgetEarlier(): void {
    if (this.#running()?.isDryRun === false) return;
    // Not awaited: a role change must not wait for a dry run to clean up.
    void this.#running()?.abandon();
    this.#job = undefined;
    this.pending.forgetNotice();
  }

  isPending(): boolean {
    return this.pending.isPending();
  }

  isPendingElsewhere(): boolean {
    return this.pending.isElsewhere();
  }

  marker(): RestoreMarker | undefined {
    return this.#restore()?.marker() ?? this.pending.marker();
  }

  /** Refreshes the marker of a restore that another node runs. */
  catchUp(): Promise<void> {
    return this.pending.catchUp();
  }

  /** Offers a key share from sys/unseal to a pending restore. Returns undefined if the ordinary unseal should handle it. */
  async unseal(share: Bytes | 'reset'): Promise<readonly string[] | undefined> {
    if (this.marker() === undefined) return undefined;
    if (share !== 'reset') checkShareLength(share, 'invalid key: ');
    await this.pending.catchUp();
    const job = this.#restore();
    if (job !== undefined) return job.submit(share);
    if (this.pending.isElsewhere()) {
      this.pending.keep(share);
      if (this.pending.marker()?.state === 'awaiting-keys') throw new ForActiveNode();
      return [];
    }
    if (share === 'reset' || (await this.#mayBeOwn(share))) return undefined;
    if (this.pending.isBehind()) {
      this.pending.keep(share);
      return [];
    }
    const marker = this.pending.marker();
    if (marker === undefined) return undefined;
    // The key holder would mistake "unsealed" for the success of the restore.
    throw badRequest(`this is not a key of the stored data: ${marker.message}`);
  }

  async #mayBeOwn(share: Bytes): Promise<boolean> {
    const { env, barrier } = this.#deps().core;
    const config = await readSealConfig(barrier.ledger);
    if (config === undefined) return true;
    return config.keyFingerprint === undefined
      ? hasFingerprint(config, fingerprint(env.crypto, share))
      : barrier.sealed();
  }

  #running(): Job | undefined {
    return this.#job && !hasEnded(this.#job.status()) ? this.#job : undefined;
  }

  #restore(): Job | undefined {
    const job = this.#running();
    return job?.hasBegun() && !job.isDryRun ? job : undefined;
  }
}
