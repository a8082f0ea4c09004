/**
 * Announces a promoted DR cluster's epoch to its former primary, which fences itself before it responds (R8). The response may
 * instead show a threat: evidence that this cluster is the outdated one, and must fence itself. Such evidence counts only with a
 * lineage proof, a MAC that shows that the peer has the replication set's keys. `link` holds the addresses and credentials for
 * calling the former primary.
 */

import type { Env, Signal } from '../../../base/env.ts';
import { ANNOUNCE_MS, RECONNECT_REFUSED_MS } from '../../../base/limits.ts';
import type { BarrierControl } from '../../../storage/barrier/barrier.ts';
import type { Reading } from '../../../storage/ledger/ledger.ts';
import { withAnyCredentials } from '../../link/dial.ts';
import { ENROLL_TEXT } from '../../link/enroll/texts.ts';
import type { Identity } from '../../link/identity.ts';
import type { Connection, ReplicationNetwork } from '../../link/network.ts';
import { rotationOf } from '../../link/rotation.ts';
import type { Announcement } from '../../skeleton/announcer.ts';
import { type Dialled, DrRefusal, dialPrimary, greetOver, isUnknownLink } from '../protocol/dial.ts';
import { helloOf } from '../protocol/greeting.ts';
import type { Hello } from '../protocol/handshake.ts';
import { hasLineageProof, withLineageProof } from '../protocol/lineage-proof.ts';
import type { Link, Peer } from '../rows.ts';
import { type Threat, threatOf } from './threat.ts';

export type AnnounceDeps = {
  readonly env: Env;
  readonly network: ReplicationNetwork;
  readonly barrier: BarrierControl;
  readonly identity: Identity;
  readonly link: Link;
  /**
   * Returns a threat if the mere fact that the peer responds is one, as for a restored copy whose original still runs. Otherwise
   * the two histories are compared.
   */
  readonly threat?: () => Threat | undefined;
  /** Called when the other side has the newer epoch. */
  readonly fence: (threat: Threat, from: Peer) => Promise<void>;
};

/** Creates the announcement, which the caller repeats at intervals. It ends if this cluster turns out to have the older epoch. */
export function announcementOf(deps: AnnounceDeps): Announcement {
  const { env, network, link } = deps;
  const log = env.log.named('replication');
  let isOutranked = false;
  return {
    link,
    isDue: () => !isOutranked,
    async announceTo(address, signal) {
      try {
        const dialled = await withAnyCredentials(
          link,
          (one) => dialPrimary(env, network, one, helloFrom(deps), signal, [address]),
          isUnknownLink,
        );
        const outcome = await checkResponse(deps, dialled);
        if (outcome === 'fenced') isOutranked = true;
        return { isConfirmed: false, intervalMs: outcome === 'ignored' ? RECONNECT_REFUSED_MS : ANNOUNCE_MS };
      } catch (error) {
        if (!(error instanceof DrRefusal)) throw error;
        // It is reachable, and is fenced already or rejects the announcement. The next attempt is not urgent.
        log.write('debug', 'the old primary refused the connection', { reason: error.message });
        return { isConfirmed: error.code === 'fenced', intervalMs: RECONNECT_REFUSED_MS };
      }
    },
    confirmed: () =>
      log.write('info', 'the old primary knows of the promotion and has stopped acknowledging writes'),
  };
}

/** Announces to a former primary that has called its own old address and reached this cluster. */
export async function announceToCaller(
  deps: AnnounceDeps,
  connection: Connection,
  signal: Signal,
): Promise<void> {
  const { env, link } = deps;
  const { remoteAddress } = connection;
  try {
    await checkResponse(deps, await greetOver(env, link, helloFrom(deps), connection, remoteAddress, signal));
  } catch (error) {
    // A refusal is how it reports that it is fenced.
    if (!(error instanceof DrRefusal)) throw error;
  }
}

function helloFrom({ env, barrier, identity, link }: AnnounceDeps): Hello {
  return withLineageProof(barrier, helloOf(env, identity, link.secondaryId, 'announce', barrier.ledger));
}

/**
 * Fences this cluster if the peer's welcome (its handshake response) shows a threat. Returns `ignored` if the peer lacks the
 * current root key, so that its report does not count.
 */
async function checkResponse(
  deps: AnnounceDeps,
  { channel, welcome }: Dialled,
): Promise<'fenced' | 'ignored' | undefined> {
  const { env, barrier, identity } = deps;
  channel.close();
  const threat =
    deps.threat?.() ??
    threatOf(historyOf(barrier.ledger), identity.clusterId, { ...welcome, announces: true });
  if (threat === undefined) return undefined;
  if (!hasLineageProof(barrier, welcome)) {
    const text =
      'the former primary reports another primary, but has not proved that it shares the keys of this cluster';
    env.log.named('replication').write('warn', text);
    return undefined;
  }
  if (!hasLineageProof(barrier, welcome, rotationOf(barrier))) {
    env.log.named('replication').write('warn', ENROLL_TEXT.outdatedNews, { reported_by: welcome.apiAddress });
    return 'ignored';
  }
  await deps.fence(threat, welcome);
  return 'fenced';
}

function historyOf(ledger: Reading) {
  return { epochs: ledger.epochs(), head: ledger.head() };
}
