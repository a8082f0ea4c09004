/** What a rekey needs of the other clusters. Each opens with the old shares until it has the rekey. */
import { HEARTBEAT_MS } from '../../../base/limits.ts';
import type { RekeyGuard } from '../../../storage/seal/ceremonies.ts';
import type { DrParts } from '../parts.ts';
import { failoverIn } from '../rows.ts';
import { Uncovered } from '../safety/write-guard.ts';
import { BRIEF_WAIT_MS, type Member } from './key-guard.ts';
import { KEY_TEXT } from './texts.ts';

/** A link that drops packets looks connected for ten seconds. One that works carries a heartbeat within this time. */
const PROBE_MS: number = 2.5 * HEARTBEAT_MS;
const LOOK_MS = 25;

export function createRekeyGuard(dr: DrParts): RekeyGuard {
  const { guard, keys } = dr;
  const { clock, timers } = dr.deps.env;

  const isSynchronous = async () => (await guard.required(await guard.strictest())) > 0;

  async function unreachable(probes: boolean): Promise<readonly Member[]> {
    const after = probes ? clock.monotonic() : Number.NEGATIVE_INFINITY;
    const heard = () => guard.following().filter(({ lastHeardMonotonic }) => lastHeardMonotonic > after);
    for (let waited = 0; waited < PROBE_MS && heard().length < guard.following().length; waited += LOOK_MS) {
      await timers.sleep(LOOK_MS);
    }
    return (await keys.members()).filter(
      (member) => !heard().some(({ clusterId }) => clusterId === member.clusterId),
    );
  }

  /** Until the secondary that may promote itself is heard, or may no longer, or the write lease has lapsed. */
  async function awaitDesignated(): Promise<void> {
    const isDesignated = ({ clusterId }: Member) =>
      clusterId === failoverIn(dr.state.row())?.secondaryClusterId;
    const mayTakeOver = () => guard.mayWrite() && !guard.isWithinLoss(Number.POSITIVE_INFINITY);
    while (mayTakeOver() && (await unreachable(true)).some(isDesignated)) await timers.sleep(LOOK_MS);
  }

  return {
    async admit(probes) {
      if (dr.state.row().mode !== 'primary') return [];
      await awaitDesignated();
      const synchronous = await isSynchronous();
      const absent = await unreachable(probes || synchronous);
      const secondaries = absent.filter(({ isSecondary }) => isSecondary).map(({ name }) => name);
      if (synchronous && secondaries.length > 0) throw new Uncovered(503, KEY_TEXT.rekeyRefused(secondaries));
      await guard.admit(await guard.strictest());
      return absent.length === 0 ? [] : [KEY_TEXT.rekeyWillLack(absent.map(({ name }) => name))];
    },
    async confirm() {
      // The new shares are handed out either way, with the warning below.
      await guard.awaitLossGate(dr.deps.barrier.ledger.head().index);
      await keys.awaitShares((await isSynchronous()) ? guard.settings.durabilityTimeoutMs : BRIEF_WAIT_MS);
      const former = (await keys.members()).filter(({ isSecondary }) => !isSecondary).map(({ name }) => name);
      const lacking = (await keys.sharesLackedBy()) ?? former;
      return lacking.length === 0 ? [] : [KEY_TEXT.keepOldShares(lacking)];
    },
  };
}
