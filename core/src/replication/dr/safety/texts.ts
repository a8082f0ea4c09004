/** Messages about the write lease and durability. */
import { goDuration } from '../../../base/time.ts';

const REMEDY = 'Reconnect the secondaries, or continue without them: "holdfast operator dr safety -suspend"';
const IN_DOUBT = 'This cluster has stored the write, and a failover may lose it';

/**
 * `probation` is for a lapsed write lease that the witness is already renewing. `beyondLoss` and `keyBeyondLoss` are for a write,
 * or new key material, that an automatic failover could still lose.
 */
export const SAFETY_TEXT = {
  exported:
    'the data of this cluster was exported to Vault or OpenBao, and it serves no requests: use that server. If it lacks the data, or is given up, stop it: then "holdfast operator export -cancel -force" makes this cluster serve again',
  heldForExport:
    'this cluster is exporting its data to Vault or OpenBao, and takes no writes meanwhile. The request did nothing',
  leaseLapsed: (granted: number, required: number) =>
    `the write lease of this primary has lapsed: ${granted} of ${required} required secondaries renew it. Nothing was written. Check whether a secondary was promoted. ${REMEDY}`,
  witnessedLeaseLapsed: `the write lease of this primary has lapsed: neither the secondaries nor the witness renew it. Nothing was written. Check whether a secondary was promoted. ${REMEDY}`,
  probation:
    'the write lease of this primary has lapsed, and the witness is renewing it, which takes one "ttl". The request did nothing: try again',
  beyondLoss: `neither the designated secondary nor the witness confirmed the write. ${IN_DOUBT}`,
  keyBeyondLoss:
    'this request needs new key material that an automatic failover may lose: neither the designated secondary nor the witness has confirmed it',
  leaseLapsedMeanwhile: `the write lease of this primary lapsed during the request. ${IN_DOUBT}`,
  interrupted:
    'this primary lost its secondaries during the request. It has stored what it meant to do, and may have done it: send the request again',
  tooFew: (following: number, wanted: number) =>
    `too few secondaries for durability remote:${wanted}: ${following} of ${wanted} follow this primary. Nothing was written. ${REMEDY}`,
  notReplicated: (wanted: number) =>
    `this mount has durability remote:${wanted}, and this cluster is not a DR primary. Nothing was written. Enable replication, or tune the mount with durability=local`,
  unconfirmed: (holding: number, wanted: number, ms: number) =>
    `durability remote:${wanted} was not reached: ${holding} of ${wanted} secondaries confirmed the write within ${goDuration(ms)}. ${IN_DOUBT}`,
  semiSync: {
    complete: 'the secondary has caught up: replication to it is semi-synchronous',
    timeout:
      'the secondary did not confirm a write in time: replication to it is asynchronous until it catches up',
    disconnected: 'the secondary is not following: replication to it is asynchronous until it catches up',
  },
  blocked: (why: string) => `${why} ${REMEDY}.`,
  nothingToSuspend: 'this cluster has neither a write lease nor synchronous mode to suspend',
  suspendedByPromotion:
    'Synchronous mode is suspended until enough secondaries follow this cluster. Until then its writes are durable here alone.',
} as const;
