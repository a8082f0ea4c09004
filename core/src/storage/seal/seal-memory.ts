/**
 * The in-memory seal state of a process. It outlives the `Vault` instances of a cluster node, which are replaced at each
 * step-down.
 */
import type { Bytes } from '../../base/bytes.ts';
import type { Env } from '../../base/env.ts';
import { SealChecks } from './seal-checks.ts';
import type { SealHealth } from './seal-health.ts';
import type { SealedShares } from './sealed-shares.ts';

/** A quorum's consent to store the root key under other seals. A restart forgets it, and the storage is then unchanged. */
export type MigrationApproval = {
  /** The seals that were enabled when it was given, as `targetOf` names them. */
  readonly target: string;
  /**
   * Set for a migration from strict recovery keys, which cannot decrypt the root key, to Shamir: the entries that make the same
   * shares unseal keys.
   */
  readonly unsealing?: SealedShares;
};

/**
 * Reports the health of the auto seals as metrics. `fullyWrapped` means that the root key is stored under the current key of every
 * enabled seal, and `recovered` that the node was unsealed with recovery keys.
 */
class SealGauges {
  /** A statsd collector keeps a gauge's last value, so a seal that was removed reports no problem from then on. */
  readonly #names = new Set<string>();
  /** A process that has only had a Shamir seal reports none of these metrics. */
  #hasReported = false;

  report({ metrics, clock }: Env, health: SealHealth): void {
    const auto = health.kind === 'auto' ? health : undefined;
    const enabled = auto?.backends.filter(({ disabled }) => !disabled) ?? [];
    if (auto === undefined && !this.#hasReported) return;
    this.#hasReported = true;
    for (const { name } of enabled) this.#names.add(name);
    for (const name of this.#names) {
      const { healthy, unhealthySince } = enabled.find((each) => each.name === name) ?? { healthy: true };
      if (healthy === undefined) continue;
      const labels = { seal_wrapper_name: name };
      metrics.gauge('vault.seal.healthy', Number(healthy), labels);
      metrics.gauge('vault.seal.unreachable.time', unhealthySince ? clock.now() - unhealthySince : 0, labels);
    }
    const canUnseal = auto === undefined || auto.canUnseal;
    if (canUnseal !== undefined) metrics.gauge('vault.seal.can_unseal', Number(canUnseal));
    metrics.gauge('vault.seal.fully_wrapped', Number(auto?.fullyWrapped ?? true));
    metrics.gauge('vault.seal.recovered', Number(auto?.recovered ?? false));
  }
}

export class SealMemory {
  readonly checks: SealChecks = new SealChecks();
  readonly gauges: SealGauges = new SealGauges();
  /** Whether an operator has sealed the node, which then does not unseal by itself. */
  sealedByOperator = false;
  /** Recovery keys decrypted the root key, and no seal has done so since. */
  recovered = false;
  /** Submitted to this standby node during a restore. They unseal it once the data is replaced. */
  readonly restoreShares: Bytes[] = [];
  /** The encrypted public key of the shares, derived from the last quorum, if the seal configuration lacks it. */
  sealingKey: string | undefined;
  approval: MigrationApproval | undefined;
  /** When this process committed a migration, ms since 1970. */
  migratedAt: number | undefined;
}
