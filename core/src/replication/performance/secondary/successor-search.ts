/**
 * A primary that its DR secondary has replaced may keep running, and may never learn of it. So a connected secondary keeps
 * dialling the addresses of its primary's DR secondaries. They accept no connection until one is promoted.
 */
import type { Signal } from '../../../base/env.ts';
import { HEARTBEAT_MS } from '../../../base/limits.ts';
import type { PerformanceDeps } from '../deps.ts';
import { compareEpochs } from '../rows.ts';
import { connect, type FollowedPosition, type Member } from './connect.ts';
import type { PerformanceReceiver } from './receiver.ts';

const SEARCH_MS: number = 2 * HEARTBEAT_MS;

/** Resolves with the address of a cluster that has replaced the primary of `session`. */
export async function findSuccessor(
  deps: PerformanceDeps,
  member: () => Member,
  followed: FollowedPosition,
  session: PerformanceReceiver,
  signal: Signal,
): Promise<string> {
  const current = session.connected.welcome;
  for (;;) {
    await deps.env.timers.sleep(SEARCH_MS, signal);
    const addresses = session.successors;
    if (addresses.length === 0) continue;
    const found = await connect(deps, member(), followed, signal, { addresses }).catch(() => undefined);
    if (found === undefined) continue;
    found.channel.close();
    const { epoch, head } = found.welcome;
    if ((compareEpochs(epoch, current.epoch) || compareEpochs(head.epoch, current.head.epoch)) > 0)
      return found.address;
  }
}
