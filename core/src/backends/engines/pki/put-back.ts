/** Lost writes to a certificate authority. put-back-catalog.ts has its issuers and keys. */

import { badRequest } from '../../../base/refusal.ts';
import {
  bookkeeping,
  copyRows,
  grantingRows,
  ifPresent,
  type LostRows,
  type LostRule,
  type Mending,
  namedRows,
  onlyRow,
  type PutBackPlan,
  staysLost,
  unlessDeleted,
} from '../../../model/logical/lost-writes.ts';
import { getJson, parseJsonEntry } from '../../../storage/barrier/json-entry.ts';
import { ACCOUNT_PREFIX, type Account, accountWithKey, deleteAccount, putAccount } from './acme/records.ts';
import { outdateListsEverywhere } from './crl-store.ts';
import { withColons } from './encoding.ts';
import { CATALOG_RULES } from './put-back-catalog.ts';
import { pkiRevived } from './revived.ts';
import { ROLE_PREFIX } from './role.ts';
import { REVOKED_PREFIX } from './stored.ts';

export const pkiPutBack: readonly LostRule[] = [
  {
    kind: 'certificate',
    pathOf: (key) =>
      /^(?:certs|metadata)\//.test(key) ? `cert/${key.slice(key.indexOf('/') + 1)}` : undefined,
    plan: copyRows,
  },
  {
    ...namedRows('revocation', REVOKED_PREFIX, REVOKED_PREFIX),
    withMount: true,
    locate: async () => 'revoke',
    plan: planRevocation,
    otherwise:
      'A tidy operation removed these revocations of expired certificates. The next tidy does the same here.',
  },
  { ...grantingRows('role', ROLE_PREFIX, 'roles/'), withMount: true },
  {
    ...namedRows('config', 'config/', 'config/'),
    withMount: true,
    plan: planConfig,
    // These say who gets certificates by ACME, and how clients learn of revocations.
    restrictions: async (at, rows, plan) =>
      /\/(?:acme|crl|urls)$/.test(onlyRow(rows)[0]) ? unlessDeleted(at, rows, plan) : [],
  },
  ...CATALOG_RULES,
  { ...grantingRows('acme-account', ACCOUNT_PREFIX, 'acme/account/'), withMount: true, plan: planAccount },
  { ...namedRows('acme-eab', 'acme/eab/', 'eab/'), withMount: true, restrictions: ifPresent },
  staysLost(
    'acme-order',
    /^acme\/(?:order|issued)\//,
    'acme/new-order',
    'ACME orders cannot be put back: their challenges were completed against the former primary, and clients must order again. Their certificates are put back.',
  ),
  bookkeeping(/^acme\/thumbprint\//, 'acme/new-account'),
  staysLost(
    'revocation-request',
    /^(?:unified\/queue|outbox\/requested)\//,
    'revoke',
    'Requests for cross-cluster revocation cannot be put back. Revoke these certificates again, unless certs/unified-revoked lists them.',
  ),
  // Each cluster reports again the revocations that the set lacks.
  bookkeeping(/^(?:unified|outbox)\//, 'unified-crl'),
  bookkeeping(/^(?:crl\/|listed\/|crl-stamp$|recovered$)/, 'crl'),
  bookkeeping(/^tidy\//, 'tidy'),
];

async function planRevocation(at: Mending, rows: LostRows): Promise<PutBackPlan | undefined> {
  const [key, lost] = onlyRow(rows);
  if (lost === undefined) return undefined;
  const revived = await pkiRevived(at, key, lost);
  return {
    action: 'write',
    state: revived === undefined ? 'same' : 'ready',
    name: withColons(key.slice(REVOKED_PREFIX.length)),
    apply: async () => void (await revived?.revoke()),
  };
}

async function planConfig(at: Mending, rows: LostRows): Promise<PutBackPlan> {
  const copy = await copyRows(at, rows);
  return {
    ...copy,
    async apply() {
      await copy.apply();
      if (rows.has('config/crl')) outdateListsEverywhere(at);
    },
  };
}

async function planAccount(at: Mending, rows: LostRows): Promise<PutBackPlan> {
  const { view } = at;
  const [key, stored] = onlyRow(rows);
  return {
    ...(await copyRows(at, rows)),
    async apply() {
      const lost = stored && parseJsonEntry<Account>(stored);
      const rival = lost && (await accountWithKey(view, lost));
      if (rival !== undefined && rival.id !== lost?.id)
        throw badRequest(`its client has registered here again, as the account ${rival.id}`);
      const here = await getJson<Account>(view, key);
      if (here !== undefined) deleteAccount(view, here);
      if (lost !== undefined) putAccount(view, lost);
    },
  };
}
