/**
 * Rekey rules for performance replication. All clusters of the replication set use the same key shares, so only the primary may
 * rekey, and it warns about secondaries that do not have the new shares yet.
 */
import { badRequest } from '../../base/refusal.ts';
import type { RekeyGuard } from '../../storage/seal/ceremonies.ts';
import { ROTATION_WAIT_MS } from '../skeleton/root-key/exchange.ts';
import { REPLICATION_TEXT } from '../skeleton/texts.ts';
import type { PerformanceRoleMachine } from './role-machine.ts';
import { PERFORMANCE_TEXT } from './texts.ts';

/**
 * Extends DR's rekey guard with the rules of performance replication. `admit` runs before a rekey and `confirm` after it, and
 * both return warnings. `only` is set if just the root key is rotated, and the shares stay the same.
 */
export function guardRekey(roles: PerformanceRoleMachine, drGuard: RekeyGuard): RekeyGuard {
  const warnings = async (text: (ids: string) => string): Promise<readonly string[]> => {
    const ids = (await roles.primary()?.server.drain(ROTATION_WAIT_MS)) ?? [];
    return ids.length === 0 ? [] : [text(ids.map((id) => `"${id}"`).join(', '))];
  };
  return {
    mustAllow() {
      const { mode } = roles.row();
      if (mode === 'secondary' || mode === 'bootstrapping')
        throw badRequest(PERFORMANCE_TEXT.rekeyOnSecondary);
    },
    admit: async (probes, only) => [
      ...(await drGuard.admit(probes, only)),
      ...(only ? [] : await warnings(PERFORMANCE_TEXT.rekeyWillLack)),
    ],
    confirm: async (only) => [
      ...(await drGuard.confirm(only)),
      ...(await warnings(only ? REPLICATION_TEXT.lacksRootKey : PERFORMANCE_TEXT.keepOldShares)),
    ],
  };
}
