/**
 * Messages about key material that the secondaries lack, and about a lost rekey: one that a former primary has and the new
 * primary lacks.
 */
import { utc } from '../../skeleton/words.ts';
import type { ShareConflict } from './share-conflict.ts';

const LOST_REKEY = 'holdfast operator dr lost-rekey';
const NAMES_SHOWN_MAX = 8;
const REMEDY = 'Reconnect the secondaries, or continue without them: "holdfast operator dr safety -suspend"';
const STATUS = '"holdfast operator dr status"';

function listed(names: readonly string[]): string {
  const more = names.length - NAMES_SHOWN_MAX;
  return names.slice(0, NAMES_SHOWN_MAX).join(', ') + (more > 0 ? ` and ${more} more` : '');
}

function keepUntil(clusters: readonly string[]): string {
  return `keep the old shares until ${listed(clusters)} ${clusters.length === 1 ? 'has' : 'have'} this rekey`;
}

export const KEY_TEXT = {
  further: 'further keys',
  listed,
  keepUntil,
  unprotected: (names: readonly string[]) =>
    `No DR secondary has confirmed the new key material of ${listed(names)}. A failover now would lose it, and what depends on it. ${STATUS} names it until a secondary has it.`,
  storedUnconfirmed: (names: readonly string[], wanted: number) =>
    `durability remote:${wanted} was not reached for the key material of ${listed(names)}. This cluster has stored it, and does not use it until the secondaries have it`,
  notForUse: (names: readonly string[], wanted: number) =>
    `the key material of ${listed(names)} has not reached durability remote:${wanted}: a failover could lose it, so it is not used yet. ${REMEDY}`,
  rekeyRefused: (secondaries: readonly string[]) =>
    `synchronous mode allows no rekey while a secondary is unreachable: ${listed(secondaries)}. The current shares stay valid. Revoke a secondary that is permanently lost. ${REMEDY}`,
  rotationRefused: (secondaries: readonly string[]) =>
    `synchronous mode allows no root key rotation while a secondary is unreachable: ${listed(secondaries)}. Revoke a secondary that is lost or no longer trusted. ${REMEDY}`,
  sealHoldsUp: (secondaries: readonly string[]) =>
    `synchronous mode allows no new root key while the seal of a secondary fails: ${listed(secondaries)}. It could confirm no further write. Repair its key service first`,
  rekeyWillLack: (clusters: readonly string[]) =>
    `Not reachable now: ${listed(clusters)}. A cluster without the rekey opens only with the old shares, so ${keepUntil(clusters)}.`,
  restoredShares: (clusters: readonly string[]) =>
    `The key shares of the snapshot now apply here. Keep the other ones too, until ${listed(clusters)} can open with these: until then ${STATUS} names sys/rekey.`,
  keepOldShares: (clusters: readonly string[]) =>
    `A cluster without the rekey opens only with the old shares, so ${keepUntil(clusters)}. Until then ${STATUS} names sys/rekey.`,
  noLostRekey: 'This cluster has not stopped at a lost rekey.',
  repeatCommand: 'Now repeat the command that stopped, such as "holdfast operator dr follow".',
  notTheirShare: (primary: string) => `this is not one of the key shares that open ${primary}`,
  notOfThisSet: 'the rekey was not made by a cluster of this replication set',
  rekeyedSince: `the primary has a rekey of its own, which a carry-over would undo: confirm its shares with "${LOST_REKEY} -confirm"`,
  tookRekey:
    'This primary took over the rekey of a returning cluster: only the key shares of that rekey open it now.',
  lackedRekey: (secondary: string, time: number | undefined) =>
    `${secondary} has a rekey${ofTime(time)} that this primary lacks: its new key shares do not open this cluster.`,
  chooseThere: (secondary: string) =>
    `Keep both sets of shares, and run "${LOST_REKEY}" on ${secondary}: it shows both options.`,
} as const;

export function primaryNameOf({ link }: ShareConflict): string {
  return link.primaryClusterName || 'the primary';
}

/** Explains a rekey that this cluster has and its new primary lacks, and how to resolve that. */
export function lostRekeyText(conflict: ShareConflict, canCarryOver: boolean) {
  const primary = primaryNameOf(conflict);
  const { mine, theirs } = conflict;
  const confirm = `To keep the shares of ${primary} (${theirs.threshold} of ${theirs.shares}), let their holders run "${LOST_REKEY} -confirm" here.`;
  const carry = canCarryOver
    ? `To keep the shares of this cluster, run "${LOST_REKEY} -carry-over" here, with a sudo token of ${primary}.`
    : `${primary} has a rekey of its own, so nothing can be carried over.`;
  // Release 0.1.0 keeps no order of rekeys.
  const what =
    mine.time === undefined
      ? `A rekey has given this cluster and ${primary} different key shares.`
      : `The rekey${ofTime(mine.time)} never reached ${primary}.`;
  return {
    reason: `${what} After following it, this cluster would no longer open with its current key shares.`,
    remedy: `${carry} ${confirm} Then repeat the command that stopped.`,
  };
}

/** Which shares apply, once the conflict is resolved. */
export function settledText(conflict: ShareConflict): string {
  const primary = primaryNameOf(conflict);
  const { state, mine, theirs } = conflict;
  if (state === 'carried-over')
    return `The rekey${ofTime(mine.time)} was carried over to ${primary}: keep its key shares, which open both clusters.`;
  const why =
    state === 'confirmed'
      ? `Key holders confirmed the shares of ${primary}, and gave up this cluster's rekey${ofTime(mine.time)}.`
      : `${primary} has a newer rekey${ofTime(theirs.time)}.`;
  return `${why} Keep the key shares of ${primary}: once this cluster has caught up, they open both.`;
}

function ofTime(time: number | undefined): string {
  return time === undefined ? '' : ` of ${utc(time)}`;
}
