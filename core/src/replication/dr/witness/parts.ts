/** The dependencies of automatic failover on the DR layer. */

import type { DrContext } from '../context.ts';
import type { CopyState } from '../copy-state.ts';
import type { SessionView } from '../primary/session-view.ts';
import type { RoleStore } from '../role-store.ts';
import type { WriteGuard, WriteGuardDeps } from '../safety/write-guard.ts';
import type { FailoverSettings } from './settings.ts';

export type WitnessParts = Pick<DrContext, 'deps' | 'log' | 'observer'> & {
  readonly store: RoleStore;
  readonly copyState: Pick<CopyState, 'sharesSet'>;
  readonly guard: WriteGuard;
  readonly report: WriteGuardDeps['report'];
  readonly sessions: () => readonly SessionView[];
  readonly clusterId: () => string;
  /** The stored settings, or the defaults. */
  readonly settings: () => FailoverSettings;
  /** Runs `work` under the command lock. */
  readonly command: <T>(work: () => Promise<T>) => Promise<T>;
};

/** Whether this cluster is an unfenced primary whose automatic failover is on or observing. */
export function mayBeArmed({ settings, store }: WitnessParts): boolean {
  return settings().mode !== 'off' && store.role() === 'primary';
}
