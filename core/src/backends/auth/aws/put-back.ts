/** Put-back rules of the AWS auth method. A lost nonce or denied tag would admit clients that the former primary refused. */

import {
  alwaysRestricts,
  copyRows,
  type LostRows,
  namedRows,
  onlyRow,
  type PutBack,
  type PutBackContext,
  type PutBackPlan,
  unlessDeleted,
} from '../../../model/logical/lost-writes.ts';
import { parseJsonEntry } from '../../../storage/barrier/json-entry.ts';
import { rootKeyRows } from '../../accounts/aws-root-key.ts';
import { ACCESS_LIST, type AccessEntry, getAccessEntry } from './access-list.ts';
import { CLIENT_CONFIG } from './client-config.ts';

const OTHER_NONCE =
  'the instance has logged in to this cluster with another nonce: one of the two logins may not have been its own';

/** Even a first configuration counts as a restriction, because it may set the server ID. */
export const clientPutBack: PutBack = rootKeyRows(CLIENT_CONFIG, alwaysRestricts);

export const accessListPutBack: PutBack = {
  ...namedRows('instance-nonce', ACCESS_LIST, ACCESS_LIST),
  plan: planAccessEntry,
  withMount: true,
  restrictions: unlessDeleted,
};

/** Logins and renewals on both clusters change the times of an entry, which is no conflict. */
async function planAccessEntry(at: PutBackContext, rows: LostRows): Promise<PutBackPlan> {
  const plan = await copyRows(at, rows);
  const [key, stored] = onlyRow(rows);
  const here = await getAccessEntry(at.view, key.slice(ACCESS_LIST.length));
  if (stored === undefined || here === undefined) return plan;
  const lost = parseJsonEntry<AccessEntry>(stored);
  // Two empty nonces mean that the single permitted login happened twice.
  const isSameClient =
    lost.nonce === here.nonce && (lost.nonce !== '' || lost.creationTime === here.creationTime);
  if (!isSameClient) return plan.state === 'conflict' ? { ...plan, danger: OTHER_NONCE } : plan;
  const isNewer = Date.parse(lost.pendingTime) > Date.parse(here.pendingTime);
  return isNewer ? { ...plan, state: 'ready' } : { ...plan, state: 'same', apply() {} };
}
