/**
 * Announces a promoted performance cluster's epoch to its former primary, and to that cluster's DR secondaries, which may never
 * have received the fence. The response names the newest epoch known there, so of two promoted secondaries the older one is
 * fenced.
 */

import { RECONNECT_MS_MAX } from '../../../base/limits.ts';
import type { Scope } from '../../../base/scope.ts';
import { dial, withAnyCredentials } from '../../link/dial.ts';
import { expectFrame } from '../../link/frames/channel.ts';
import { PERFORMANCE_ALPN } from '../../link/network.ts';
import type { PrimaryLink } from '../../link/primary-link.ts';
import { provesKey, rotationOf } from '../../link/rotation.ts';
import { announce } from '../../skeleton/announcer.ts';
import type { PerformanceDeps } from '../deps.ts';
import { CODEC, type Frame } from '../protocol/frames.ts';
import type { FencingState, SharedDataFencer } from './fencer.ts';

type Parts = {
  readonly deps: PerformanceDeps;
  readonly fencer: SharedDataFencer;
  readonly link: PrimaryLink;
  /** True while the former primary follows this cluster. */
  readonly isFollowing?: () => boolean;
  /** Receives this cluster's fencing state after each response. */
  readonly answered?: (fencingState: FencingState) => void;
};

/**
 * Keeps dialling the former primary, with the address and credentials in `link`, until `scope` ends. Each side sends a `claim`:
 * the newest epoch that it knows, with a MAC.
 */
export function announceEpoch(scope: Scope, { deps, fencer, link, isFollowing, answered }: Parts): void {
  const hello = async (): Promise<Frame> => {
    const { claim } = (await fencer.fencingState()).report;
    return { kind: 'announce', secondaryId: link.secondaryId, claim };
  };
  const welcomeIn = (response: Frame | undefined) => expectFrame(response, 'epoch-report');
  const protocol = { alpn: PERFORMANCE_ALPN, codec: CODEC, hello, welcomeIn };
  announce(deps.env, scope, {
    link,
    isDue: () => !isFollowing?.(),
    async announceTo(address, signal) {
      const { channel, welcome } = await withAnyCredentials(link, (one) =>
        dial(deps.env, deps.network, one, protocol, signal, [address]),
      );
      channel.close();
      // A former primary cannot be revoked, so ignore its claim unless it proves that it has the current root key.
      const { claim, keyProofs } = welcome;
      if (!provesKey(deps.barrier, rotationOf(deps.barrier), claim.proof, keyProofs))
        return { isConfirmed: true, intervalMs: RECONNECT_MS_MAX };
      const fencingState = await fencer.learn(welcome.claim);
      answered?.(fencingState);
      return { isConfirmed: true, intervalMs: RECONNECT_MS_MAX };
    },
  });
}
