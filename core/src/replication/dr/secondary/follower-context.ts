/**
 * The dependencies of the follower, the task that connects a DR secondary to its primary, and the state that its successive
 * connections share.
 */

import type { Identity } from '../../link/identity.ts';
import type { DrParts } from '../parts.ts';
import type { ReportedSuccessor } from '../protocol/handshake.ts';
import type { SecondarySide } from '../witness/secondary-side.ts';
import type { Divergences } from './divergences.ts';
import type { KeyringReloader } from './keyring-reloader.ts';
import type { Redial } from './redial.ts';
import type { StoredLink } from './stored-link.ts';
import type { SecondaryTracker } from './tracker.ts';

export type FollowerDeps = Omit<DrParts, 'witness'> &
  Pick<DrParts['deps'], 'env' | 'barrier'> & {
    readonly identity: Identity;
    /** Records the state of the connection and the lag, for the status. */
    readonly tracker: SecondaryTracker;
    readonly witness: Pick<SecondarySide, 'onPong' | 'report' | 'disarm'>;
    /** Stores the last known state of the primary, from `tracker`. */
    readonly saveContact: () => Promise<void>;
    /** Called when the primary is fenced and names its successor. */
    readonly succeeded: (by: ReportedSuccessor) => void;
  };

export type FollowerContext = FollowerDeps & {
  readonly link: StoredLink;
  readonly keyring: KeyringReloader;
  readonly redial: Redial;
  readonly divergences: Divergences;
};
