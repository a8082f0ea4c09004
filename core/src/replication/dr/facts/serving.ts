/**
 * Which cluster is the active primary of this replication set, as far as this one knows. Pure. A successor is a cluster that was
 * promoted in place of this one, or of its primary. The source is the Vault or OpenBao cluster that a warm standby follows.
 * `contact.sealed` means that the primary was demoted.
 */

import { HEARTBEAT_MS, RECONNECT_REFUSED_MS } from '../../../base/limits.ts';
import type { Epoch, Ledger } from '../../../storage/ledger/ledger.ts';
import { shownAddress } from '../../link/enroll/address.ts';
import { primaryAddresses } from '../../link/primary-link.ts';
import { durationText, utc } from '../../skeleton/words.ts';
import type { DrContext } from '../context.ts';
import { hasReachedEpoch } from '../fencing/threat.ts';
import type { Link, Peer, RoleRow, Succession, Successor } from '../rows.ts';
import type { SecondaryView } from '../secondary/view.ts';
import type { SourceView } from '../source/follower.ts';

/** The cluster that serves as the primary. */
export type ServingCluster = Peer & {
  readonly thisCluster: boolean;
  readonly epoch: number | undefined;
  /** Wall clock at which its epoch began, ms since 1970. */
  readonly since: number | undefined;
  /** Wall clock of the last contact, ms since 1970. Undefined for this cluster itself, and before any contact. */
  readonly heard: number | undefined;
  readonly silentMs: number | undefined;
  /** It is unreachable now, and may be down. */
  readonly silent?: boolean;
};

export type ServingFacts = {
  readonly row: RoleRow;
  readonly ledger: Pick<Ledger, 'epochs' | 'head' | 'inbox'>;
  readonly view: SecondaryView;
  readonly self: Peer;
  readonly now: number;
  readonly monotonic: number;
};

/** How long a peer's last report counts as current. After that, the peer may be hung. */
export const SILENT_MS_MAX: number = 3 * HEARTBEAT_MS;
/** A successor keeps calling the primary that it fenced. After this long without a call, it may be down. */
const SUCCESSOR_SILENT_MS_MAX: number = 3 * RECONNECT_REFUSED_MS;

/** Collects the inputs of `servingClusterOf` from the current DR state. */
export function servingFacts(dr: DrContext): ServingFacts {
  const { barrier, env } = dr.deps;
  return {
    row: dr.state.row(),
    ledger: barrier.ledger,
    view: dr.state.view(),
    self: { ...dr.self.identity(''), ...dr.self.addresses() },
    now: env.clock.now(),
    monotonic: env.clock.monotonic(),
  };
}

/** Returns the active primary, or undefined if there is none or this cluster knows of none. */
export function servingClusterOf(facts: ServingFacts): ServingCluster | undefined {
  const { row, now } = facts;
  if (facts.view.source !== undefined) return sourceOf(facts, facts.view.source);
  switch (row.mode) {
    case 'disabled':
      return undefined;
    case 'primary': {
      if (row.fence !== undefined) return successor(row.fence.epoch, row.fence.successor, now);
      const epoch = facts.ledger.epochs().at(-1);
      const own = { thisCluster: true, heard: undefined, silentMs: undefined };
      return { ...facts.self, ...own, epoch: epoch?.counter, since: epoch?.time };
    }
    case 'bootstrapping':
      return row.link && primaryOf(facts, row.link);
    case 'secondary': {
      const succession = successionOf(facts);
      if (succession !== undefined) return successor(succession.epoch, succession.peer, now);
      if (row.link === undefined)
        return successor(row.formerPrimary?.successor, row.formerPrimary?.successorPeer, now);
      // A demoted primary serves no clients, and its successor is unknown until one is promoted.
      return facts.view.contact?.sealed === true ? undefined : primaryOf(facts, row.link);
    }
  }
}

/** Returns the promotion of another secondary that this one has learned of. Undefined once this cluster has reached that epoch. */
export function successionOf({ row, ledger }: Pick<ServingFacts, 'row' | 'ledger'>): Succession | undefined {
  const succession = row.mode === 'secondary' ? row.succession : undefined;
  return succession === undefined || hasReachedEpoch(ledger.epochs(), succession.epoch)
    ? undefined
    : succession;
}

function successor(
  epoch: Epoch | undefined,
  peer: Successor | undefined,
  now: number,
): ServingCluster | undefined {
  if (epoch === undefined) return undefined;
  return {
    ...(peer ?? { clusterId: epoch.clusterId, apiAddress: '', clusterAddresses: [] }),
    thisCluster: false,
    epoch: epoch.counter,
    since: epoch.time,
    heard: peer?.heard,
    silentMs: peer === undefined ? undefined : Math.max(0, now - peer.heard),
    silent: peer === undefined || now - peer.heard > SUCCESSOR_SILENT_MS_MAX,
  };
}

function sourceOf(facts: ServingFacts, { settings, heard, serves }: SourceView): ServingCluster {
  return {
    thisCluster: false,
    clusterId: settings.clusterId,
    clusterName: settings.clusterName,
    apiAddress: heard?.node.address ?? settings.addresses[0] ?? '',
    clusterAddresses: [],
    epoch: undefined,
    since: undefined,
    heard: facts.view.contact?.time,
    silentMs: silentMs(facts),
    silent: serves !== true,
  };
}

function primaryOf(facts: ServingFacts, link: Link): ServingCluster {
  const { view } = facts;
  const clusterId = view.primaryClusterId ?? link.primaryClusterId;
  const announced = view.contact?.head.epoch;
  const epoch = facts.ledger.epochs().find(({ id }) => id === announced?.id);
  return {
    thisCluster: false,
    clusterId,
    clusterName: view.primaryClusterName ?? link.primaryClusterName,
    apiAddress: link.primaryApiAddress,
    clusterAddresses: primaryAddresses(link),
    epoch: announced?.counter,
    since: epoch?.time,
    heard: view.contact?.time,
    silentMs: silentMs(facts),
    silent: facts.row.mode === 'secondary' && !isPrimaryReachable(facts),
  };
}

/** Time since the last frame from the primary. After a restart it comes from the stored wall clock. */
export function silentMs(facts: Pick<ServingFacts, 'view' | 'now' | 'monotonic'>): number | undefined {
  const { heardMonotonic, contact } = facts.view;
  if (heardMonotonic !== undefined) return Math.max(0, facts.monotonic - heardMonotonic);
  return contact === undefined ? undefined : Math.max(0, facts.now - contact.time);
}

/** Whether the link is up and heartbeats arrive. A dead host leaves its connection open for a while. */
export function isPrimaryReachable(facts: Pick<ServingFacts, 'view' | 'now' | 'monotonic'>): boolean {
  const { connection, contact, source } = facts.view;
  if (source !== undefined) return source.serves === true;
  return connection === 'ready' && contact?.sealed === false && (silentMs(facts) ?? 0) <= SILENT_MS_MAX;
}

/** Formats a cluster for messages: `"site-b" (https://b:8200)`. */
export function clusterLabel(cluster: Peer): string {
  const { clusterName, clusterId, apiAddress, clusterAddresses } = cluster;
  const [first] = clusterAddresses;
  const address = apiAddress || (first === undefined ? '' : shownAddress(first));
  const name =
    clusterName !== undefined && clusterName !== '' ? JSON.stringify(clusterName) : `cluster ${clusterId}`;
  return address === '' ? name : `${name} (${address})`;
}

/** Describes the primary for a refusal: its name and address, since when it serves, and when it was last seen. */
export function describePrimary(serving: ServingCluster): string {
  const since = serving.since === undefined ? '' : ` since ${utc(serving.since)}`;
  const epoch = serving.epoch === undefined ? '' : `, in epoch ${serving.epoch}`;
  const heard = serving.silentMs === undefined ? '' : `; last seen ${durationText(serving.silentMs)} ago`;
  return `${clusterLabel(serving)} is the primary${since}${epoch}${heard}`;
}
