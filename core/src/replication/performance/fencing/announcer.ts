/**
 * Tells the former primary of a promotion, with the credentials that this cluster had there as a secondary. It goes on for as
 * long as the role runs: a fenced primary that is reset to an old disk has forgotten its fence, and a DR secondary of it may
 * never have had it. The answer names the newest epoch known there, so of two promoted secondaries the older one is fenced.
 */
import { messageOf } from '@holdfast/api/values';
import type { Signal } from '../../../base/env.ts';
import { ANNOUNCE_MS, ANNOUNCEMENTS_MAX, RECONNECT_MS_MAX } from '../../../base/limits.ts';
import type { Scope } from '../../../base/scope.ts';
import { dial } from '../../link/dial.ts';
import { expectFrame } from '../../link/frames/channel.ts';
import { PERFORMANCE_ALPN } from '../../link/network.ts';
import { addressesOf, type PrimaryLink } from '../../link/primary-link.ts';
import type { PerformanceDeps } from '../deps.ts';
import { CODEC, type Frame } from '../frames.ts';
import type { Fencer, Standing } from './fencer.ts';

export type AnnouncerParts = {
  readonly deps: PerformanceDeps;
  readonly fencer: Fencer;
  readonly link: PrimaryLink;
  /** True while the former primary follows this cluster. */
  readonly isFollowing?: () => boolean;
  /** Gets this cluster's standing after each answer. */
  readonly answered?: (standing: Standing) => void;
};

export class Announcer {
  readonly #parts: AnnouncerParts;
  /** By address. An attempt may hang in a network partition, and the next must still beat the peer's startup check. */
  readonly #attempts = new Map<string, number>();
  #hasAnswered = false;

  constructor(parts: AnnouncerParts) {
    this.#parts = parts;
  }

  start(scope: Scope): void {
    const { deps, link, isFollowing } = this.#parts;
    const failed = (error: unknown) =>
      deps.env.log
        .named('replication')
        .write('debug', 'the former performance primary was not reached', { error: messageOf(error) });
    scope.run(async (signal) => {
      for (;;) {
        for (const address of isFollowing?.() ? [] : addressesOf(link))
          scope.run(() => this.#attempt(address, signal), failed);
        await deps.env.timers.sleep(this.#hasAnswered ? RECONNECT_MS_MAX : ANNOUNCE_MS, signal);
      }
    }, failed);
  }

  async #attempt(address: string, signal: Signal): Promise<void> {
    const { deps, fencer, link, answered } = this.#parts;
    if ((this.#attempts.get(address) ?? 0) >= ANNOUNCEMENTS_MAX) return;
    const count = (change: number) =>
      this.#attempts.set(address, (this.#attempts.get(address) ?? 0) + change);
    const hello = async (): Promise<Frame> => {
      const { claim } = (await fencer.standing()).report;
      return { kind: 'announce', secondaryId: link.secondaryId, claim };
    };
    const welcomeIn = (response: Frame | undefined) => expectFrame(response, 'epoch-report').claim;
    count(1);
    try {
      const protocol = { alpn: PERFORMANCE_ALPN, codec: CODEC, hello, welcomeIn };
      const { channel, welcome: claim } = await dial(deps.env, deps.network, link, protocol, signal, [
        address,
      ]);
      channel.close();
      this.#hasAnswered = true;
      const standing = await fencer.learn(claim);
      answered?.(standing);
    } finally {
      count(-1);
    }
  }
}
