/**
 * Checks the other clusters before (`admit`) and after (`confirm`) a rekey or root key rotation, because each of them keeps the
 * old keys until it has received the change. Both steps return warnings, and in synchronous mode `admit` refuses while a
 * secondary is unreachable. `only` is set for a rotation of the root key alone, which keeps the key shares. With `probes`, a
 * secondary counts as reachable only after a fresh heartbeat.
 */
import { HEARTBEAT_MS } from '../../../base/limits.ts';
import type { RekeyGuard } from '../../../storage/seal/ceremonies.ts';
import { ROTATION_WAIT_MS } from '../../skeleton/root-key/exchange.ts';
import { REPLICATION_TEXT } from '../../skeleton/texts.ts';
import type { DrParts } from '../parts.ts';
import type { SealCondition } from '../protocol/seal-report.ts';
import { failoverIn } from '../rows.ts';
import { UnconfirmedWrite } from '../safety/write-guard.ts';
import type { Member } from './key-guard.ts';
import { ROOT_KEY_ID, SHARES_ID } from './notes.ts';
import { KEY_TEXT } from './texts.ts';

/** A link that drops packets looks connected for ten seconds. One that works carries a heartbeat within this time. */
const PROBE_MS: number = 2.5 * HEARTBEAT_MS;
const POLL_MS = 25;
/**
 * Seal conditions under which a secondary cannot wrap a new root key. It would stop replicating there, and confirm no later
 * write.
 */
const CANNOT_WRAP: readonly SealCondition[] = [
  'recovery-keys',
  'misconfigured',
  'unreachable',
  'denied',
  'key-unusable',
];

export function createRekeyGuard(dr: DrParts): RekeyGuard {
  const { guard, keys } = dr;
  const { clock, timers } = dr.deps.env;

  const isSynchronous = async () => (await guard.required(await guard.strictest())) > 0;

  async function unreachable(probes: boolean): Promise<readonly Member[]> {
    const after = probes ? clock.monotonic() : Number.NEGATIVE_INFINITY;
    const respondingSessions = () =>
      guard.following().filter(({ lastHeardMonotonic }) => lastHeardMonotonic > after);
    for (
      let waited = 0;
      waited < PROBE_MS && respondingSessions().length < guard.following().length;
      waited += POLL_MS
    ) {
      await timers.sleep(POLL_MS);
    }
    return (await keys.members()).filter(
      (member) => !respondingSessions().some(({ clusterId }) => clusterId === member.clusterId),
    );
  }

  /**
   * Waits until the secondary that is designated for automatic failover is reachable or can no longer promote itself, or the
   * write lease has lapsed.
   */
  async function awaitDesignated(): Promise<void> {
    const isDesignated = ({ clusterId }: Member) =>
      clusterId === failoverIn(dr.state.row())?.secondaryClusterId;
    const mayTakeOver = () => guard.mayWrite() && !guard.isWithinLoss(Number.POSITIVE_INFINITY);
    while (mayTakeOver() && (await unreachable(true)).some(isDesignated)) {
      dr.witness.disarm();
      await timers.sleep(POLL_MS);
    }
  }

  return {
    async admit(probes, only) {
      if (dr.state.row().mode !== 'primary') return [];
      await awaitDesignated();
      const synchronous = await isSynchronous();
      const absent = await unreachable(probes || synchronous);
      const secondaries = absent.filter(({ isSecondary }) => isSecondary).map(({ name }) => name);
      if (synchronous && secondaries.length > 0)
        throw new UnconfirmedWrite(
          503,
          (only ? KEY_TEXT.rotationRefused : KEY_TEXT.rekeyRefused)(secondaries),
        );
      const failing = guard.following().filter(({ seal }) => seal && CANNOT_WRAP.includes(seal.condition));
      if (synchronous && failing.length > 0)
        throw new UnconfirmedWrite(503, KEY_TEXT.sealHoldsUp(failing.map(({ id }) => id)));
      await guard.admit(await guard.strictest());
      return only || absent.length === 0 ? [] : [KEY_TEXT.rekeyWillLack(absent.map(({ name }) => name))];
    },
    async confirm(only) {
      const note = only ? ROOT_KEY_ID : SHARES_ID;
      // The new shares are handed out either way, with the warning below.
      await guard.awaitLossGate(dr.deps.barrier.ledger.head().index);
      await keys.awaitEverywhere(
        note,
        (await isSynchronous()) ? guard.settings.durabilityTimeoutMs : ROTATION_WAIT_MS,
      );
      const former = (await keys.members()).filter(({ isSecondary }) => !isSecondary).map(({ name }) => name);
      const lacking = (await keys.lackedBy(note)) ?? former;
      if (lacking.length === 0) return [];
      return only
        ? [REPLICATION_TEXT.lacksRootKey(KEY_TEXT.listed(lacking))]
        : [KEY_TEXT.keepOldShares(lacking)];
    },
  };
}
