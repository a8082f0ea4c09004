/**
 * Notifies a former primary of a promotion (invariant R8), with the credentials that this cluster had there as a secondary. It
 * continues for as long as the role runs, because a fenced primary that is reset to an old disk has forgotten its fence.
 *
 * Invariant: no attempt waits for another. One may hang in a network partition or at a load balancer, and the former primary must
 * still be reached before its startup check times out.
 */
import type { Env, Signal } from '../../base/env.ts';
import { ANNOUNCE_MS, ANNOUNCEMENTS_MAX, RECONNECT_MS_MAX } from '../../base/limits.ts';
import type { Scope } from '../../base/scope.ts';
import { addressesOf, type PrimaryLink } from '../link/primary-link.ts';

export interface Announcement {
  readonly link: PrimaryLink;
  /** No address is dialled while this is false. */
  isDue(): boolean;
  /** Exchanges epochs with the peer at `address`, and applies the fencing rules of its kind. Throws if there is no response. */
  announceTo(address: string, signal: Signal): Promise<AnnounceResult>;
  /** The former primary has confirmed it for the first time. */
  confirmed?(): void;
}

/** The result of one attempt. `intervalMs` is the time between attempts at this address, for as long as it responds. */
type AnnounceResult = { readonly isConfirmed: boolean; readonly intervalMs: number };

/** Dials every address of the former primary repeatedly, until `scope` ends. */
export function announce(env: Env, scope: Scope, announcement: Announcement): void {
  const log = env.log.named('replication');
  const failed = (error: unknown) =>
    log.write('debug', 'the old primary was not reached', { error: String(error) });
  let isConfirmed = false;
  for (const address of addressesOf(announcement.link)) {
    let running = 0;
    let last: AnnounceResult | undefined;
    const attempt = async (signal: Signal) => {
      running += 1;
      try {
        last = await announcement.announceTo(address, signal);
        if (last.isConfirmed && !isConfirmed) announcement.confirmed?.();
        isConfirmed ||= last.isConfirmed;
      } catch (error) {
        last = undefined;
        throw error;
      } finally {
        running -= 1;
      }
    };
    scope.run(async (signal) => {
      for (;;) {
        if (running < ANNOUNCEMENTS_MAX && announcement.isDue()) scope.run(attempt, failed);
        await env.timers.sleep(last?.intervalMs ?? (isConfirmed ? RECONNECT_MS_MAX : ANNOUNCE_MS), signal);
      }
    }, failed);
  }
}
