/**
 * Put-back for the AWS auth method: reapplies the writes to the client configuration and the identity access list that a failover
 * lost. That list stores the nonce that an EC2 instance must repeat after its first login. Without a lost nonce, this cluster
 * would admit clients that the former primary refused. A "restriction" is a lost write that took access away.
 */

import {
  alwaysRestricts,
  copyRows,
  type LostRows,
  namedRows,
  type PutBack,
  type PutBackContext,
  type PutBackPlan,
  revokesIfNew,
  versionsOf,
} from '../../../model/logical/lost-writes.ts';
import { rootKeyPutBack } from '../../accounts/aws-root-key.ts';
import { ACCESS_LIST, type AccessEntry } from './access-list.ts';
import { CLIENT_CONFIG } from './client-config.ts';

const OTHER_NONCE =
  'the instance has logged in to this cluster with another nonce: one of the two logins may not have been its own';

/**
 * The rule for config/client and its access key. Even a first configuration counts as a restriction, because it may set the
 * server ID that logins must send.
 */
export const clientPutBack: PutBack = rootKeyPutBack(CLIENT_CONFIG, alwaysRestricts);

/** The rule for entries of the identity access list. Every lost write but a deletion is a restriction. */
export const accessListPutBack: PutBack = {
  ...namedRows('instance-nonce', ACCESS_LIST, ACCESS_LIST),
  plan: planAccessEntry,
  withMount: true,
  restrictions: revokesIfNew,
};

/**
 * Compares the lost entry (`lost`) with this cluster's (`here`). Logins and renewals on both clusters change an entry's times, so
 * if the nonce is the same there is no conflict: the entry with the newer identity document wins.
 */
async function planAccessEntry(at: PutBackContext, rows: LostRows): Promise<PutBackPlan> {
  const plan = await copyRows(at, rows);
  const { lost, here } = await versionsOf<AccessEntry>(at, rows);
  if (lost === undefined || here === undefined) return plan;
  // Two empty nonces mean that the single permitted login happened twice.
  const isSameClient =
    lost.nonce === here.nonce && (lost.nonce !== '' || lost.creationTime === here.creationTime);
  if (!isSameClient) return plan.state === 'conflict' ? { ...plan, danger: OTHER_NONCE } : plan;
  const isNewer = Date.parse(lost.pendingTime) > Date.parse(here.pendingTime);
  return isNewer ? { ...plan, state: 'ready' } : { ...plan, state: 'same', apply() {} };
}
