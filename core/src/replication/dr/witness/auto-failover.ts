/**
 * Automatic failover as the rest of the node sees it. It outlives the DR roles, which run either the primary's side or the
 * secondary's. The two coordinate through one record at the witness, where a secondary writes a claim before it promotes itself.
 * "The pair" is the primary and its designated secondary, the one that may promote itself. To disarm it is to rule out such a
 * takeover, and `isFree` means that this has succeeded. DESIGN.md has the rules.
 */
import type { Signal } from '../../../base/env.ts';
import { badRequest, sealedRefusal } from '../../../base/refusal.ts';
import { createScope, type Scope } from '../../../base/scope.ts';
import type { KnownSecondary } from '../known-secondaries.ts';
import type { LeaseWitness } from '../safety/lease-witness.ts';
import { TEXT } from '../texts.ts';
import { WitnessClient } from './client.ts';
import { configureAutoFailover, mustBeOffOrSuspended } from './configure.ts';
import { mayBeArmed, type WitnessParts } from './parts.ts';
import { PrimarySide } from './primary-side.ts';
import { type PromotionRequest, WitnessedPromotion } from './promotion.ts';
import type { WitnessRecord } from './record.ts';
import type { RenewerDeps } from './renewer.ts';
import { SecondarySide } from './secondary-side.ts';
import type { SettingsChange } from './settings.ts';
import { REASON, WITNESS_TEXT } from './texts.ts';
import { leaseMsMax } from './timing.ts';
import type { FailoverView, WitnessView } from './view.ts';

const SEALING = 'an operator is sealing the primary';

export class AutoFailover {
  readonly #parts: WitnessParts;
  readonly #client: WitnessClient;
  #side: PrimarySide | SecondarySide | undefined;

  constructor(parts: WitnessParts) {
    this.#parts = parts;
    this.#client = new WitnessClient(parts);
  }

  /** Creates the primary's side for a role that is starting. It ends with `scope`. */
  asPrimary(scope: Scope, fence: RenewerDeps['fence']): PrimarySide {
    this.#side = new PrimarySide(this.#parts, this.#client, scope, fence);
    return this.#side;
  }

  /** Creates the secondary's side. `lastContact` is the Unix time in ms of an earlier role's last contact with the primary. */
  asSecondary(scope: Scope, lastContact: number | undefined): SecondarySide {
    this.#side = new SecondarySide(this.#parts, this.#client, scope, lastContact);
    return this.#side;
  }

  /**
   * Returns the primary's side, through which the witness renews the write lease. Undefined unless the role of a primary is
   * running.
   */
  forLease(): LeaseWitness | undefined {
    return this.#primary();
  }

  /** Changes the settings. A Refusal gives the cause, and leaves them unchanged. */
  configure(change: SettingsChange): Promise<void> {
    return this.#parts.command(async () => {
      const role = this.#parts.store.role();
      if (role === 'warm-standby') throw badRequest(WITNESS_TEXT.warmStandby);
      if (role !== 'primary') throw badRequest(role === 'fenced' ? TEXT.fenced : TEXT.notPrimary);
      const side = this.#primary();
      if (side === undefined) throw sealedRefusal();
      await configureAutoFailover(this.#parts, side, change);
    });
  }

  view(): FailoverView {
    const settings = this.#parts.settings();
    const side = this.#primary() ?? this.#secondary();
    const reason = settings.mode === 'off' ? REASON.off : side ? side.whyNotArmed() : REASON.notRunning;
    const session = this.#primary()?.sessionOf(settings.secondaryClusterId);
    return {
      settings,
      armed: reason === undefined,
      reason: reason ?? '',
      cooldownUntil:
        settings.cooldownUntil > this.#parts.deps.env.clock.now() ? settings.cooldownUntil : undefined,
      isDesignated: this.#secondary()?.isDesignated() === true,
      witness: this.#client.view(),
      secondaryWitnessError: (session?.connected && session.failover?.witnessError) || undefined,
    };
  }

  /**
   * Whether this primary cannot serve clients, and is deliberately letting its write lease lapse so that the secondary takes
   * over.
   */
  awaitsTakeover(): boolean {
    return this.#primary()?.awaitsTakeover() === true;
  }

  /** On a secondary: whether the primary reports that it cannot serve. */
  isPrimaryUnfit(): boolean {
    return this.#secondary()?.isPrimaryUnfit() === true;
  }

  /** Reads the witness once, within a deadline. */
  async checkWitness(signal: Signal): Promise<WitnessView | undefined> {
    await this.#client.read(signal);
    return this.#client.view();
  }

  /** How long a manual promotion waits after its claim, unless the primary was demoted. */
  promotionWaitMs(): number {
    const { mode, ttlMs } = this.#parts.settings();
    return mode === 'on' ? leaseMsMax({ ttlMs }) : 0;
  }

  /** Creates the witness's part of a promotion. Call it under the command lock. */
  promotion(request: PromotionRequest): WitnessedPromotion {
    return new WitnessedPromotion(this.#parts, this.#client, this.#secondary(), request);
  }

  /** Runs a command that the secondary must not mistake for an outage. If the pair cannot be disarmed, it warns and continues. */
  whileDisarmed<T>(what: string, work: () => Promise<T>): Promise<T> {
    const side = this.#armable();
    if (side === undefined) return work();
    return side.whileDisarmed(what, (isFree) => {
      if (!isFree) this.#reportStillArmed(what);
      return work();
    });
  }

  /** Disarms before a write that a failover must not lose, and that cannot fail after its commit. The pair arms again when it can. */
  disarm(): void {
    this.#armable()?.disarm();
  }

  /** Checks the target before a switchover. If there is a third cluster, the target can serve only once it has written the record. */
  checkSuccessor({ id, usedBy = '' }: KnownSecondary): void {
    const side = this.#parts.settings().mode === 'on' ? this.#primary() : undefined;
    const error = side?.sessionOf(usedBy)?.failover?.witnessError;
    if (error && side?.grantors().some((clusterId) => clusterId !== usedBy))
      throw badRequest(WITNESS_TEXT.noWitnessAt(id, error));
  }

  /** Runs a command that leaves the replication set or replaces the data. Refusal 503 while the secondary may take over. */
  onlyIfDisarmed<T>(what: string, work: () => Promise<T>): Promise<T> {
    const side = this.#armable();
    if (side === undefined) return work();
    return side.whileDisarmed(what, async (isFree) => {
      if (!isFree || !(await side.confirmLease())) mustBeOffOrSuspended(this.#parts);
      return work();
    });
  }

  /** Disarms, then runs `seal`: an emergency seal must not cause the secondary to take over. Every wait is bounded. */
  async sealing(seal: () => Promise<void>): Promise<void> {
    const { settings, deps } = this.#parts;
    if (!mayBeArmed(this.#parts)) return seal();
    const announce = async () => settings().mode === 'on' && (await deps.leadership?.announceSeal()) === true;
    const sealAfter = (isDisarmed: boolean) => {
      if (!isDisarmed) this.#reportStillArmed(SEALING);
      return seal();
    };
    const side = this.#primary();
    if (side === undefined || deps.leadership?.isCertain() === false)
      return sealAfter((await this.#markSealing()) || (await announce()));
    return side.whileDisarmed(SEALING, async (isFree) =>
      sealAfter(isFree || (this.#client.view()?.state === 'ok' && (await this.#markSealing()))),
    );
  }

  /** Disarms on the active node when another node announces its seal. Returns whether a takeover is ruled out. */
  disarmForSeal(): boolean {
    return !mayBeArmed(this.#parts) || this.#primary()?.disarmForSeal() === true;
  }

  /**
   * Marks the record for a node that cannot renew, whose seal may leave the cluster without an active node. Returns false if the
   * secondary may still take over.
   */
  async #markSealing(): Promise<boolean> {
    const isOwn = ({ holder }: WitnessRecord) => holder === this.#parts.deps.identity()?.clusterId;
    const { from, result } = await this.#client.update(createScope().signal, (record) =>
      isOwn(record) ? { ...record, sealing: true } : undefined,
    );
    if (result === from) return from.kind !== 'unreachable';
    return result.kind === 'ok' && result.record.claims.length === 0;
  }

  /** Reports that disarming failed. Only the active node can write to the replication history, so any other node logs it. */
  #reportStillArmed(what: string): void {
    const { settings, report, log } = this.#parts;
    if (settings().mode !== 'on') return;
    if (this.#primary() === undefined) log.write('error', WITNESS_TEXT.stillArmed(what));
    else report('auto-failover-still-armed', 'error', WITNESS_TEXT.stillArmed(what));
  }

  #armable(): PrimarySide | undefined {
    return mayBeArmed(this.#parts) ? this.#primary() : undefined;
  }

  #primary(): PrimarySide | undefined {
    return this.#side instanceof PrimarySide && !this.#side.signal.aborted ? this.#side : undefined;
  }

  #secondary(): SecondarySide | undefined {
    return this.#side instanceof SecondarySide && !this.#side.signal.aborted ? this.#side : undefined;
  }
}
