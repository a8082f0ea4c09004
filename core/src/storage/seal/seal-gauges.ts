/**
 * Reports the health of the auto seals as metrics. `fullyWrapped` means that the root key is stored under the current key of
 * every enabled seal, and `recovered` that the node was unsealed with recovery keys.
 */
import type { Env } from '../../base/env.ts';
import type { SealHealth } from './seal-health.ts';

export class SealGauges {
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
