/** The findings about DR replication: the link, the epoch, the lag, the Merkle roots, and the versions at both ends. */
import { EPOCH, EQUALITY, LAG, LINK, LOST_WRITES, VERSION, WAY_BACK, WRITES } from '@holdfast/api/checks';
import { AFTER_EXPORT, DETACH_COPY } from '@holdfast/api/conditions/shared-advice';
import type { Check } from '@holdfast/api/failover';
import type { ServingCluster } from '../../dr/facts/serving.ts';
import { durationText, utc, walEntries } from '../../skeleton/words.ts';
import { type Protection, protectionText } from '../facts/protection.ts';
import { nameAndAddressOf, OR_BATCH_TOKEN } from '../facts/words.ts';

export type PeerVersion = {
  readonly role: 'primary' | 'secondary';
  readonly id: string;
  readonly software: string;
  readonly apiLevel?: string | undefined;
  /** The last contact, if it is unreachable now. */
  readonly unreachableSince: string | undefined;
};

type Versions = { peer: PeerVersion; version: string };
type LinkLoss = {
  primary: string;
  contact: { time: number; silentMs: number; address: string } | undefined;
  error: string | undefined;
  refused: keyof typeof LINK_REMEDIES | undefined;
  now: number;
};
/** `ageMs` is the time since this cluster last had every write. */
type Lag = { records: number; ageMs: number | undefined };

export const UPGRADE = 'Finish the upgrade: first the secondaries, then the primary.';
const FOLLOW = 'Run "holdfast operator dr follow" on this cluster.';
const CHOOSE =
  'With several DR secondaries, choose the one with the highest WAL index: "holdfast operator dr serving".';
const COMPARED = 'Merkle roots are compared automatically once this cluster has caught up.';
const REJECTED =
  'The primary is up but rejects this cluster. Run "holdfast operator dr follow" with a new activation token.';
const UNREACHABLE =
  'If the primary is lost, run "holdfast operator dr failover". Otherwise repair the route to its cluster port.';
/** The remedy for each kind of refusal by the primary. */
const LINK_REMEDIES = {
  busy: 'The primary is up but cannot serve this cluster now. Remove the cause that the error names.',
  rejected: REJECTED,
  revoked: REJECTED,
  replaced: UNREACHABLE,
};

export const REPLICATION_FINDINGS = {
  exported: WRITES.stop(() => ({
    reason: 'The data was exported to Vault or OpenBao, so no cluster of this set serves clients.',
    remedy: AFTER_EXPORT,
  })),
  'no-way-back': WAY_BACK.warn(({ failures }: { failures: readonly string[] }) => ({
    reason: `The primary does not reach this cluster (${failures.join('; ') || 'it has no cluster address'}). A switchover would fail, and so would the rejoin after a failover.`,
    remedy:
      'Open the cluster port to the other site. Behind a load balancer, set site_addr to it, and route it to the active node also on a DR secondary.',
  })),
  'writes-blocked': WRITES.stop(
    ({ blockage, isOnProbation }: { blockage: string; isOnProbation: boolean }) => ({
      reason: blockage,
      remedy: isOnProbation
        ? 'Wait, or reconnect the secondaries.'
        : 'Reconnect the secondaries. If none was promoted, "holdfast operator dr safety -suspend" resumes writes without them.',
    }),
  ),
  'safety-suspended': WRITES.warn(() => ({
    reason: 'A suspension lets this primary write without its secondaries.',
    remedy: 'It ends when they have caught up.',
  })),
  unprotected: LINK.warn((protection: Protection) => {
    const { known, connected } = protection;
    const absent =
      connected > 0 && connected < known ? ` Not connected: ${known - connected} of ${known}.` : '';
    return {
      reason: protectionText(protection) + absent,
      remedy:
        known === 0
          ? 'Add a DR secondary, or rejoin a former one with "holdfast operator dr follow".'
          : 'Run "holdfast operator dr status" on each secondary, and revoke those that are permanently lost.',
    };
  }),
  'stranded-writes': LOST_WRITES.warn(({ summary }: { summary: string }) => ({
    reason: summary,
    remedy: `List the writes with "holdfast operator dr put-back", and put them back with -all or by path. If you leave any out, delete the set with "stranded -drop ID" (with -dr-token on a DR secondary) on the cluster that keeps it. ${OR_BATCH_TOKEN}`,
  })),

  'no-primary': LINK.warn(() => ({
    reason: 'This cluster does not follow an active primary.',
    remedy: FOLLOW,
  })),
  'primary-demoted': LINK.warn(() => ({
    reason: 'The primary was demoted.',
    remedy: 'Promote a DR secondary, then run "holdfast operator dr follow" on the others.',
  })),
  'link-lost': LINK.warn(({ primary, contact, error, refused, now }: LinkLoss) => {
    const last = contact
      ? `Last contact with ${primary} was at ${utc(contact.time, now)}, ${durationText(contact.silentMs)} ago, from ${contact.address}.`
      : `No contact with ${primary} yet.`;
    return {
      reason: error === undefined ? last : `${last} Last error: ${error}.`,
      remedy: refused ? LINK_REMEDIES[refused] : UNREACHABLE,
    };
  }),
  'fenced-copy': EPOCH.stop(({ original }: { original: string }) => ({
    reason: `This cluster is a restored copy, and was fenced because ${original} served.`,
    remedy: DETACH_COPY,
  })),
  'entries-lost': EPOCH.stop(() => ({
    reason: 'Another cluster holds WAL entries that this one has lost.',
    remedy: FOLLOW,
  })),
  replaced: EPOCH.stop((successor: ServingCluster) => ({
    reason: `${nameAndAddressOf(successor)} took over in epoch ${successor.epoch}, and its writes are missing here.`,
    remedy: FOLLOW,
  })),
  'older-epoch': EPOCH.warn(
    ({ primary, mine, theirs }: { primary: string; mine: number; theirs: number }) => ({
      reason: `The data is of epoch ${mine}, and ${primary} writes in epoch ${theirs}.`,
      remedy: 'Wait until this cluster has caught up.',
    }),
  ),
  syncing: LAG.stop(() => ({
    reason: 'The data is incomplete until the synchronization ends.',
    remedy: 'Wait for it, or choose another DR secondary.',
  })),
  'lag-unknown': LAG.warn(({ hasContact }: { hasContact: boolean }) => ({
    reason: `The lag is unknown: ${hasContact ? "this cluster lacks its primary's epoch" : 'no primary has reported its last WAL index'}.`,
    remedy: FOLLOW,
  })),
  'lag-unknown-since': LAG.warn(({ records, ageMs, since, now }: Lag & { since: number; now: number }) => {
    const least = records === 0 ? '' : ` At least ${walEntries(records)} did not arrive.`;
    return {
      reason: `The lag is unknown since ${utc(since, now)}.${least} ${mayBeMissing(ageMs)}`,
      remedy: CHOOSE,
    };
  }),
  behind: LAG.warn(({ records, ageMs, isConnected }: Lag & { isConnected: boolean }) => ({
    reason: `This cluster is ${walEntries(records)} behind the last known WAL index. ${mayBeMissing(ageMs)}`,
    remedy: isConnected ? 'Check the network bandwidth and the disk of this host.' : CHOOSE,
  })),
  'never-compared': EQUALITY.warn(() => ({
    reason: 'The data has not been verified against a primary yet.',
    remedy: COMPARED,
  })),
  'comparison-old': EQUALITY.warn(({ time, index, now }: { time: number; index: number; now: number }) => ({
    reason: `The Merkle roots of both clusters matched at ${utc(time, now)}, at index ${index}.`,
    remedy: COMPARED,
  })),

  'secondary-too-old': VERSION.stop(({ peer, version, types }: Versions & { types: readonly string[] }) => ({
    subject: peer.id,
    reason: `${peerRuns(peer)}, which ${cannotServe(types)} After a promotion those requests would fail.`,
    remedy: `Upgrade the secondary to ${version}. It has all the data.`,
  })),
  'too-old': VERSION.stop(({ version, types }: { version: string; types: readonly string[] }) => ({
    reason: `This cluster runs ${version}, which ${cannotServe(types)} After a promotion those requests would fail.`,
    remedy: 'Upgrade this cluster. It has all the data.',
  })),
  'versions-differ': VERSION.warn(({ peer, version }: Versions) => ({
    subject: peer.id,
    reason: `${peerRuns(peer)}, and this cluster runs ${version}.`,
    remedy: UPGRADE,
  })),
  'api-levels-differ': VERSION.warn(
    ({ peer, apiLevel }: { peer: PeerVersion; apiLevel: string | undefined }) => ({
      subject: peer.id,
      reason: `The ${peer.role} reported the Vault API level ${peer.apiLevel}, and this cluster reports ${apiLevel}. A failover would change the fields that Terraform sends.`,
      remedy: 'Set the same vault_api_level on all nodes of both clusters.',
    }),
  ),
  /** The primary lacks mount `types`, or has a newer `format`. `compared` is the check of both versions. */
  'abilities-differ': VERSION.warn(
    ({
      compared,
      types,
      format,
    }: {
      compared: Check;
      types: readonly string[];
      format: number | undefined;
    }) => {
      const lacks = types.length === 0 ? '' : ` The primary ${cannotServe(types)}`;
      const stores =
        format === undefined
          ? ''
          : ` The primary may store entries in format ${format}, which this cluster cannot read: see its readiness.`;
      return { reason: compared.reason + lacks + stores, remedy: UPGRADE };
    },
  ),
  'versions-unread': VERSION.warn(() => ({
    reason: 'What the secondaries can serve is unknown: a read failed.',
    remedy: 'Try again.',
  })),
};

function mayBeMissing(ageMs: number | undefined): string {
  return `${ageMs === undefined ? 'Later writes' : `Writes of the last ${durationText(ageMs)}`} may be missing.`;
}

function peerRuns({ role, software, unreachableSince }: PeerVersion): string {
  return unreachableSince === undefined
    ? `The ${role} runs ${software}`
    : `At the last contact, ${unreachableSince}, the ${role} ran ${software}`;
}

function cannotServe(types: readonly string[]): string {
  return `cannot serve the mounts of type ${types.join(', ')}.`;
}
