/** The key shares belong to the replication set. Only its primary changes them, and it names the secondaries that lack them. */
import { badRequest } from '../../base/refusal.ts';
import type { RekeyGuard } from '../../storage/seal/ceremonies.ts';
import type { PerformanceRoleMachine } from './role-machine.ts';
import { PERFORMANCE_TEXT } from './texts.ts';

/** How long a rekey waits for the connected secondaries, ms. */
const CONFIRM_MS_MAX = 2000;

/** `ofDr` with the rules of performance replication. */
export function guardRekey(roles: PerformanceRoleMachine, ofDr: RekeyGuard): RekeyGuard {
  const warnings = async (text: (ids: string) => string): Promise<readonly string[]> => {
    const ids = (await roles.primary()?.server.drain(CONFIRM_MS_MAX)) ?? [];
    return ids.length === 0 ? [] : [text(ids.map((id) => `"${id}"`).join(', '))];
  };
  return {
    mustAllow() {
      const { mode } = roles.row();
      if (mode === 'secondary' || mode === 'bootstrapping')
        throw badRequest(PERFORMANCE_TEXT.rekeyOnSecondary);
    },
    admit: async (probes) => [
      ...(await ofDr.admit(probes)),
      ...(await warnings(PERFORMANCE_TEXT.rekeyWillLack)),
    ],
    confirm: async () => [...(await ofDr.confirm()), ...(await warnings(PERFORMANCE_TEXT.keepOldShares))],
  };
}
