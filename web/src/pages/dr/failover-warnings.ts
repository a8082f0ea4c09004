/**
 * Builds the warnings that are shown before a failover to this cluster, from the states that the clusters of the replication set
 * report. In those states, `standby` is a DR secondary, and `left` is a cluster that has left the set. Pure.
 */
import type { ObservedCluster, Plan, WhoServes } from '@holdfast/api/failover';
import { bestFailoverTarget } from '@holdfast/api/who-serves';
import { NO_FENCING } from '../../cluster/labels.ts';
import { clusterLabel } from '../../cluster/names.ts';
import { countedText } from '../../components/time.ts';

export type FailoverWarning = {
  readonly title: string;
  readonly text: string;
  /**
   * The clause that completes "I know that" in the confirmation checkbox. It contains no number, because that could change after
   * the box is ticked.
   */
  readonly known: string;
  readonly cluster?: ObservedCluster;
};

export const ALL_STATES_UNKNOWN: FailoverWarning = {
  title: 'The state of the other clusters is unknown.',
  text: 'One of them may be an active primary, or may have newer data.',
  known: 'the other clusters could not be queried',
};

/** A DR secondary whose last contact is this much later than ours still has a working link to the primary. */
const CONTACT_LEAD_MS = 5_000;

/** Reasons why a failover to this cluster may be the wrong operation, or this the wrong cluster. */
export function failoverWarnings(
  who: WhoServes,
  now: number,
  isWarmStandby = false,
): readonly FailoverWarning[] {
  const self = who.clusters.find((cluster) => cluster.this_cluster);
  const others = who.clusters.filter((cluster) => !cluster.this_cluster);
  const serving = others.filter(({ state, serves }) => serves || state === 'serving');
  if (serving.length > 0) {
    return serving.map((cluster) => ({
      cluster,
      title: `${clusterLabel(cluster)} is running and serving clients.`,
      text: isWarmStandby
        ? NO_FENCING
        : cluster.state === 'left'
          ? 'It has left this replication set, so a failover cannot stop it: both clusters would accept writes (split brain).'
          : 'It accepts writes until it learns of the failover, and those writes are stranded.',
      known: `${clusterLabel(cluster)} is still serving`,
    }));
  }
  return others
    .filter(({ state }) => state === 'standby')
    .flatMap((cluster) => secondaryWarnings(cluster, self, now));
}

function secondaryWarnings(
  cluster: ObservedCluster,
  self: ObservedCluster | undefined,
  now: number,
): readonly FailoverWarning[] {
  const name = clusterLabel(cluster);
  const warning = (known: string, text: string, title = `${known}.`) => [{ cluster, title, text, known }];
  const lastContactMs = Date.parse(cluster.last_contact ?? '');
  if (
    now - lastContactMs < CONTACT_LEAD_MS &&
    lastContactMs - Date.parse(self?.last_contact ?? '') > CONTACT_LEAD_MS
  )
    return warning(
      `${name} is still connected to the primary`,
      'This cluster may only be cut off by a network partition.',
    );
  const epochs = (cluster.epoch ?? 0) - (self?.epoch ?? 0);
  if (epochs === 0 && cluster.last_index === null)
    return warning(
      `${name} may have newer data`,
      'It shows its last WAL entry only to a token. Compare it there.',
    );
  if (self !== undefined && bestFailoverTarget([self, cluster]) === self) return [];
  const ahead = (cluster.last_index ?? 0) - (self?.last_index ?? 0);
  const has = epochs > 0 ? 'data of a later epoch' : countedText(ahead, 'more WAL entry', 'more WAL entries');
  return warning(
    `${name} has newer data`,
    `It has ${has} than this cluster.`,
    `${name} is the better choice.`,
  );
}

/** Warnings for clusters whose state is unknown. Only the primary is expected to be unreachable. */
export function unknownStateWarnings(
  who: WhoServes,
  primaryId: string | undefined,
): readonly FailoverWarning[] {
  return who.clusters.flatMap((cluster) => {
    const isPrimary = cluster.cluster_id === primaryId;
    if (cluster.state !== 'sealed' && (cluster.state !== 'unreachable' || isPrimary)) return [];
    const known = `${clusterLabel(cluster)} ${cluster.state === 'sealed' ? 'is running but sealed' : 'could not be queried'}`;
    const text = isPrimary
      ? 'Unseal it with the same keys to avoid data loss.'
      : 'It may have newer data, or may have been promoted already.';
    return [{ cluster, title: `${known}.`, text, known }];
  });
}

/**
 * Returns the text of the checkbox with which the user acknowledges the warnings and the use of force. Undefined if there is
 * neither.
 */
export function confirmationText(
  plan: Pick<Plan, 'possible'>,
  doubts: readonly FailoverWarning[],
): string | undefined {
  const known = [
    ...doubts.map((warning) => warning.known),
    ...(plan.possible === 'force' ? ['force overrides the blockers above'] : []),
  ];
  return known.length === 0 ? undefined : `I know that ${known.join(', and that ')}`;
}
