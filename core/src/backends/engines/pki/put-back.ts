/**
 * Put-back for the PKI secrets engine: reapplies the revocations, issued certificates, CRL settings and ACME accounts that a
 * failover lost. put-back-catalog.ts handles issuers and keys.
 */

import { badRequest } from '../../../base/refusal.ts';
import { readCertificate } from '../../../base/x509/certificate.ts';
import {
  copyingBy,
  type LostRows,
  namedRows,
  onlyRow,
  type PutBack,
  type PutBackContext,
  type PutBackPlan,
  REVOKES,
  settingRow,
  unlessDeleted,
  unlessWidened,
  versionsOf,
} from '../../../model/logical/lost-writes.ts';
import { ACCOUNT_PREFIX, type Account, accountWithKey, deleteAccount, putAccount } from './acme/records.ts';
import { outdateListsEverywhere } from './crl-store.ts';
import { withColons } from './encoding.ts';
import { pkiRevived } from './revived.ts';
import { settledRevocation } from './revocation.ts';
import { CERTIFICATE_PREFIX, REVOKED_PREFIX } from './stored.ts';

/** Records a lost revocation again, unless the certificate has expired or is already revoked. */
export const revocationPutBack: PutBack = {
  ...namedRows('revocation', REVOKED_PREFIX, REVOKED_PREFIX),
  withMount: true,
  locate: async () => 'revoke',
  plan: planRevocation,
  otherwise:
    'A tidy operation removed these revocations of expired certificates. The next tidy does the same here.',
};

/**
 * Returns the rule for certificates, or for their metadata; both are put back as one write. A revocation that was recorded
 * without the certificate then gets its issuer and expiry.
 */
export function certificatePutBack(prefix: string): PutBack {
  return {
    ...namedRows('certificate', prefix, 'cert/'),
    plan: copyingBy(async (at, rows, copy) => {
      await copy();
      for (const [key, der] of rows) {
        const certificate = der && key.startsWith(CERTIFICATE_PREFIX) && readCertificate(der);
        if (certificate) await settledRevocation(at, certificate);
      }
    }),
  };
}

/** Copies config/crl, and marks all CRLs as out of date. */
export const crlConfigPutBack: PutBack = {
  ...settingRow('config/crl', 'config/crl', unlessDeleted),
  plan: copyingBy(async (at, _rows, copy) => {
    await copy();
    outdateListsEverywhere(at);
  }),
};

/** Stores a lost ACME account, unless its key has since been registered as another account. */
export const accountPutBack: PutBack = {
  ...namedRows('acme-account', ACCOUNT_PREFIX, 'acme/account/'),
  withMount: true,
  plan: copyingBy(async (at, rows) => {
    const { lost, here } = await versionsOf<Account>(at, rows);
    const conflicting = lost && (await accountWithKey(at.view, lost));
    if (conflicting !== undefined && conflicting.id !== lost?.id)
      throw badRequest(`its client has registered here again, as the account ${conflicting.id}`);
    if (here !== undefined) deleteAccount(at.view, here);
    if (lost !== undefined) putAccount(at.view, lost);
  }),
  async restrictions(at, rows, plan) {
    const { lost, here } = await versionsOf<Account>(at, rows);
    if (lost === undefined || lost.status === 'valid' || here?.status !== 'valid')
      return unlessWidened(at, rows, plan);
    // An account never becomes valid again, so this undoes no decision.
    const narrow = () => putAccount(at.view, { ...here, status: lost.status, activeTime: lost.activeTime });
    return [at.untouched ? REVOKES : { isCredential: true, narrow }];
  },
};

async function planRevocation(at: PutBackContext, rows: LostRows): Promise<PutBackPlan | undefined> {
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
