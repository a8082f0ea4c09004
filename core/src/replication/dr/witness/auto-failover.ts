/** Automatic failover as the rest of the node sees it. It outlasts the roles, each of which runs one side. DESIGN.md has the rules. */
import type { Signal } from '../../../base/env.ts';
import { badRequest, sealedRefusal } from '../../../base/refusal.ts';
import { createScope, type Scope } from '../../../base/scope.ts';
import type { LeaseWitness } from '../safety/lease-witness.ts';
import { CLOCK_RATE_MAX } from '../safety/settings.ts';
import { TEXT } from '../texts.ts';
import { WitnessClient } from './client.ts';
import { configure, mustBeUnbound } from './configure.ts';
import type { WitnessParts } from './parts.ts';
import { PrimarySide } from './primary-side.ts';
import { type PromotionRequest, WitnessedPromotion } from './promotion.ts';
import type { RenewerDeps } from './renewer.ts';
import { SecondarySide } from './secondary-side.ts';
import type { SettingsChange } from './settings.ts';
import { REASON, WITNESS_TEXT } from './texts.ts';
import type { FailoverView, WitnessView } from './view.ts';

export class AutoFailover {
  readonly #parts: WitnessParts;
  readonly #client: WitnessClient;
  #side: PrimarySide | SecondarySide | undefined;

  constructor(parts: WitnessParts) {
    this.#parts = parts;
    this.#client = new WitnessClient(parts);
  }

  /** The side of a role that is starting. It ends with `scope`. */
  asPrimary(scope: Scope, fence: RenewerDeps['fence']): PrimarySide {
    this.#side = new PrimarySide(this.#parts, this.#client, scope, fence);
    return this.#side;
  }

  asSecondary(scope: Scope): SecondarySide {
    this.#side = new SecondarySide(this.#parts, this.#client, scope);
    return this.#side;
  }

  /** Undefined unless the role of a primary is running. */
  forLease(): LeaseWitness | undefined {
    return this.#primary();
  }

  /** Refusal with the cause, and then the settings are unchanged. */
  configure(change: SettingsChange): Promise<void> {
    return this.#parts.command(async () => {
      const role = this.#parts.store.role();
      if (role === 'warm-standby') throw badRequest(WITNESS_TEXT.warmStandby);
      if (role !== 'primary') throw badRequest(role === 'fenced' ? TEXT.fenced : TEXT.notPrimary);
      const side = this.#primary();
      if (side === undefined) throw sealedRefusal();
      await configure(this.#parts, side, change);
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

  /** One bounded read. */
  async checkWitness(signal: Signal): Promise<WitnessView | undefined> {
    await this.#client.read(signal);
    return this.#client.view();
  }

  /** How long a manual promotion waits after its claim, unless the primary was demoted. */
  promotionWaitMs(): number {
    const { mode, ttlMs } = this.#parts.settings();
    return mode === 'on' ? Math.ceil(ttlMs * CLOCK_RATE_MAX) : 0;
  }

  /** Call it under the command lock. */
  promotion(request: PromotionRequest): WitnessedPromotion {
    return new WitnessedPromotion(this.#parts, this.#client, this.#secondary(), request);
  }

  /** For a command that the secondary must not take for an outage. If the pair cannot be disarmed, it warns and goes on. */
  whileDisarmed<T>(what: string, work: () => Promise<T>): Promise<T> {
    const side = this.#armable();
    if (side === undefined) return work();
    return side.whileDisarmed(what, (isFree) => {
      if (!isFree && this.#parts.settings().mode === 'on')
        this.#parts.report('auto-failover-still-armed', 'error', WITNESS_TEXT.stillArmed(what));
      return work();
    });
  }

  /** For a command that leaves the replication set, or replaces the data. Refusal 503 while the secondary may take over. */
  onlyIfDisarmed<T>(what: string, work: () => Promise<T>): Promise<T> {
    const side = this.#armable();
    if (side === undefined) return work();
    return side.whileDisarmed(what, (isFree) => {
      if (!isFree || !this.#parts.guard.mayWrite()) mustBeUnbound(this.#parts);
      return work();
    });
  }

  /** An emergency seal must not open the secondary. Every wait is bounded. */
  async sealing(seal: () => Promise<void>): Promise<void> {
    if (this.#primary() === undefined && this.#mayBeArmed()) await this.#voidPermit();
    return this.whileDisarmed('an operator is sealing the primary', seal);
  }

  /** On a standby node, which may be the last one that could take over. An active node that lives just arms again. */
  async #voidPermit(): Promise<void> {
    const { signal } = createScope();
    const from = await this.#client.read(signal);
    if (from.kind === 'ok' && from.record.holder === this.#parts.deps.identity()?.clusterId)
      await this.#client.swap(from, from.record, signal);
  }

  #mayBeArmed(): boolean {
    return this.#parts.settings().mode !== 'off' && this.#parts.store.role() === 'primary';
  }

  #armable(): PrimarySide | undefined {
    return this.#mayBeArmed() ? this.#primary() : undefined;
  }

  #primary(): PrimarySide | undefined {
    return this.#side instanceof PrimarySide && !this.#side.signal.aborted ? this.#side : undefined;
  }

  #secondary(): SecondarySide | undefined {
    return this.#side instanceof SecondarySide && !this.#side.signal.aborted ? this.#side : undefined;
  }
}
