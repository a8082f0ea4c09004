/** Probes all addresses in parallel, and decides how long to wait for them. */
import type { Address } from '../address.ts';
import { choose } from './choose.ts';
import { highestOf, type SeenEpochs } from './epochs.ts';
import { type Probe, type ProbeSettings, probe } from './probe.ts';

const SURVEY_MS_MAX = 5000;
/** Once one address serves, the others have this long to report a higher epoch. TCP repeats a lost SYN after 1 s. */
const HIGHER_EPOCH_WAIT_MS = 2000;
/**
 * The shorter wait when the serving cluster holds an exclusive write lease, which rules out a higher epoch. It is still long
 * enough to reveal addresses of another replication set.
 */
const HIGHER_EPOCH_WAIT_UNDER_LEASE_MS = 250;
/** Until one address serves, unsealed nodes are probed again at this interval: an election or a promotion may be about to end. */
const ROUND_PAUSE_MS = 200;
const ROUNDS_MAX = 15;

/** Returns one probe for each address, and records their epochs in `seen`. */
export function survey(
  addresses: readonly Address[],
  settings: ProbeSettings,
  seen: SeenEpochs,
): Promise<readonly Probe[]> {
  const { timeoutMs, pause } = settings.transport;
  const ended = new AbortController();
  const served = new AbortController();
  const end = (): void => ended.abort();
  // A signal for each waiter: Node warns of more than ten listeners on one.
  const until = (...events: AbortController[]) => AbortSignal.any(events.map(({ signal }) => signal));
  const endAfter = (ms: number): void => void pause(ms, until(ended)).then(end, end);

  const probeOnce = async (address: Address): Promise<Probe> => {
    const found = await probe(settings, address, until(ended));
    if (found.kind !== 'open') return found;
    seen.note(found.setId, highestOf([found.epoch, found.fencedBy]));
    if (choose([found], seen).kind === 'serving') {
      served.abort();
      endAfter(found.holdsExclusiveLease ? HIGHER_EPOCH_WAIT_UNDER_LEASE_MS : HIGHER_EPOCH_WAIT_MS);
    }
    return found;
  };

  const probeUntilSettled = async (address: Address): Promise<Probe> => {
    let found = await probeOnce(address);
    const settled = until(ended, served);
    for (let round = 1; round < ROUNDS_MAX && found.kind === 'open'; round += 1) {
      await pause(ROUND_PAUSE_MS, settled).catch(() => undefined);
      if (settled.aborted) break;
      const next = await probeOnce(address);
      // A probe that was cut short may know less than the one before.
      if (!ended.signal.aborted || next.problem === undefined) found = next;
    }
    return found;
  };

  endAfter(Math.min(SURVEY_MS_MAX, timeoutMs));
  return Promise.all(addresses.map(probeUntilSettled)).finally(end);
}
