/** What a failover may lose of an AWS auth method. A lost nonce or denied tag lets in whoever the former primary kept out. */

import {
  bookkeeping,
  copyRows,
  grantingRows,
  type LostRows,
  type LostRule,
  type Mending,
  namedRows,
  onlyRow,
  type PutBackPlan,
  settingRow,
  unlessDeleted,
} from '../../../model/logical/lost-writes.ts';
import { parseJsonEntry } from '../../../storage/barrier/json-entry.ts';
import { rootKeyRows } from '../../accounts/aws-root-key.ts';
import { ACCESS_LIST, type AccessEntry, getAccessEntry } from './access-list.ts';
import { CERTIFICATES } from './certificates.ts';
import { CLIENT_CONFIG } from './client-config.ts';
import { DENY_LIST, tagIn } from './deny-list.ts';
import { IDENTITY_CONFIG } from './identity-config.ts';
import { ROLES } from './role.ts';
import { STS_ROLES } from './sts-roles.ts';
import { ACCESS_TIDY, DENY_TIDY } from './tidy.ts';

const OTHER_NONCE =
  'the instance has logged in to this cluster with another nonce: one of the two logins may not have been its own';

export const awsPutBack: readonly LostRule[] = [
  grantingRows('role', ROLES, ROLES),
  // Also a first one restricts: it may set the server ID.
  rootKeyRows(CLIENT_CONFIG, async () => [{}]),
  bookkeeping(/^(?:(?:plan|due|secondary)\/|planned-epoch$)/, 'config/rotate-root'),
  ...[IDENTITY_CONFIG, ACCESS_TIDY.settings, DENY_TIDY.settings].map((key) => settingRow(key, key)),
  grantingRows('certificate', CERTIFICATES, CERTIFICATES),
  grantingRows('sts-role', STS_ROLES, STS_ROLES),
  {
    kind: 'denied-role-tag',
    pathOf: (key) => (key.startsWith(DENY_LIST) ? DENY_LIST + tagIn(key.slice(DENY_LIST.length)) : undefined),
    plan: copyRows,
    withMount: true,
    restrictions: unlessDeleted,
  },
  {
    ...namedRows('instance-nonce', ACCESS_LIST, ACCESS_LIST),
    plan: planAccessEntry,
    withMount: true,
    restrictions: unlessDeleted,
  },
];

/** Logins and renewals on both clusters change the times of an entry, which is no conflict. */
async function planAccessEntry(at: Mending, rows: LostRows): Promise<PutBackPlan> {
  const plan = await copyRows(at, rows);
  const [key, stored] = onlyRow(rows);
  const here = await getAccessEntry(at.view, key.slice(ACCESS_LIST.length));
  if (stored === undefined || here === undefined) return plan;
  const lost = parseJsonEntry<AccessEntry>(stored);
  // Two empty nonces are the one permitted login, made twice.
  const isSameClient =
    lost.nonce === here.nonce && (lost.nonce !== '' || lost.creationTime === here.creationTime);
  if (!isSameClient) return plan.state === 'conflict' ? { ...plan, danger: OTHER_NONCE } : plan;
  const isNewer = Date.parse(lost.pendingTime) > Date.parse(here.pendingTime);
  return isNewer ? { ...plan, state: 'ready' } : { ...plan, state: 'same', apply() {} };
}
