/** The display names of roles and states. */

import type { DrRole } from '@holdfast/api/dr-status';
import type { ObservedCluster } from '@holdfast/api/failover';
import type { Tone } from '../components/tone.ts';
import type { DrStatus, Seal } from './facts.ts';
import type { Locked } from './screen.ts';

/** A status text with its colour. */
export type StatusLabel = { readonly text: string; readonly tone: Tone };

/** The notice after a Vault or OpenBao snapshot was restored. */
export const RESTORED = 'The snapshot is restored. Log in with a credential of its source.';

/** The warning for the promotion of a warm standby. */
export const NO_FENCING =
  'A warm standby cannot fence its source. Keep every node of the source stopped, or both clusters accept writes (split brain).';

const ROLE: Readonly<Record<DrRole | Locked['role'], string>> = {
  disabled: 'Not replicated',
  primary: 'DR primary',
  fenced: 'Fenced primary',
  secondary: 'DR secondary',
  syncing: 'DR secondary, syncing',
  idle: 'DR secondary, idle',
  replaced: 'Fenced primary, demoted',
  bootstrapping: 'Becoming a DR secondary',
  other: 'Role unknown',
};

/** Returns the display name of the cluster's role. It has no colour, because only the summary rates the health. */
export function roleText(seal: Seal, dr: DrStatus | undefined, locked?: Locked): string {
  if (!seal.initialized) return 'Not initialized';
  if (seal.sealed) return 'Sealed';
  return dr?.source ? 'Warm standby' : ROLE[(dr ?? locked)?.role ?? 'other'];
}

export type StateLabel = StatusLabel & { readonly help: string };

const STATE: Readonly<Record<string, StateLabel>> = {
  running: {
    text: 'Running',
    tone: 'neutral',
    help: 'Serves clients and replicates its writes to the secondaries.',
  },
  'stream-wals': {
    text: 'Streaming',
    tone: 'success',
    help: 'WAL entries are streamed from the primary as they are written.',
  },
  'merkle-diff': {
    text: 'Determining sync status',
    tone: 'warning',
    help: 'The clusters are comparing Merkle trees to find the differences.',
  },
  'merkle-sync': { text: 'Syncing', tone: 'warning', help: 'The differences are being fetched.' },
  bootstrapping: {
    text: 'Fetching initial data',
    tone: 'warning',
    help: "The primary's data is being fetched and verified. The current data is kept until then.",
  },
  idle: { text: 'Idle', tone: 'danger', help: 'Nothing is being replicated.' },
};

/** Unknown states show as the server names them. */
export function stateLabel(state: string): StateLabel {
  const known = Object.hasOwn(STATE, state) ? STATE[state] : undefined;
  return known ?? { text: state === '' ? 'Starting' : state, tone: 'neutral', help: '' };
}

const CONNECTION: Readonly<Record<string, StateLabel>> = {
  ready: { text: 'Connected', tone: 'success', help: '' },
  connecting: { text: 'Connecting', tone: 'warning', help: 'Connecting to the primary.' },
  idle: { text: 'Not connected', tone: 'warning', help: 'No connection to a primary is configured.' },
  transient_failure: {
    text: 'Interrupted',
    tone: 'danger',
    help: 'The primary is unreachable. This cluster keeps retrying.',
  },
  shutdown: {
    text: 'Closed',
    tone: 'danger',
    help: 'The connection is closed and is not retried. Use Recover to reconnect. It is under Manage, and restarts replication.',
  },
};

export function connectionLabel(state: string): StateLabel {
  const known = Object.hasOwn(CONNECTION, state) ? CONNECTION[state] : undefined;
  return known ?? { text: state === '' ? 'Unknown' : state, tone: 'neutral', help: '' };
}

export const CLUSTER_STATE_LABELS: Readonly<Record<ObservedCluster['state'], StatusLabel>> = {
  serving: { text: 'Primary, serving', tone: 'success' },
  standby: { text: 'DR secondary', tone: 'info' },
  replaced: { text: 'Must rejoin', tone: 'warning' },
  sealed: { text: 'Sealed', tone: 'warning' },
  unreachable: { text: 'Unreachable', tone: 'danger' },
  'out-of-service': { text: 'Primary, out of service', tone: 'danger' },
  left: { text: 'Not in the set', tone: 'neutral' },
};

/** Returns the display name of this cluster's key shares. */
export function keyName(seal: Pick<Seal, 'auto'> | undefined): string {
  return seal?.auto === undefined ? 'unseal key' : 'recovery key';
}

/** Describes what a quorum of recovery keys can do. */
export function keysPower(strict: boolean): string {
  return strict
    ? 'The recovery keys cannot decrypt the data: if the service key is lost, so are the data and all backups.'
    : 'A quorum of recovery keys can decrypt the data and its backups without the key service, so guard them like unseal keys.';
}
