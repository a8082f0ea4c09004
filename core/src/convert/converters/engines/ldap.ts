/**
 * Converts an LDAP secrets mount (formerly `openldap`) from Vault. A loan is the check-out of a library account. An intent is
 * Vault's write-ahead entry for an unfinished rotation. SOURCE_EPOCH marks a password as coming from the snapshot, so that the
 * engine can check it after a failover.
 */

import { putPassword } from '../../../backends/accounts/password.ts';
import { SOURCE_EPOCH } from '../../../backends/accounts/seed.ts';
import { DIRECTORY, ROOT } from '../../../backends/directory/connection.ts';
import { ROLE_FIELDS } from '../../../backends/engines/ldap/dynamic/role.ts';
import type { User } from '../../../backends/engines/ldap/dynamic/user.ts';
import {
  ACCOUNTS,
  type Account,
  accountKeyOf,
  getAccount,
  type Loan,
  storeAccount,
} from '../../../backends/engines/ldap/library/accounts.ts';
import { borrowerHash, type LoanLease } from '../../../backends/engines/ldap/library/loans.ts';
import { type LibrarySet, SET_FIELDS, storeSet } from '../../../backends/engines/ldap/library/sets.ts';
import { nameIn } from '../../../backends/engines/ldap/names.ts';
import { STATIC_ROLE_FIELDS, storeStaticRole } from '../../../backends/engines/ldap/static/role.ts';
import { withTimeTexts } from '../../../base/as-migrated.ts';
import { EMPTY } from '../../../base/bytes.ts';
import { namespaceId } from '../../../base/namespace.ts';
import { putJson } from '../../../storage/barrier/json-entry.ts';
import type { Converter, Item, SourceLease } from '../../contract/converter.ts';
import { entryOf, requestOf } from '../../contract/fields.ts';
import { jsonOf } from '../../source/stored.ts';
import { directoryFields } from '../auth/directory-fields.ts';
import { rotationFields } from '../auth/rotation-fields.ts';
import { intentSection } from './accounts/intents.ts';
import { convertStaticIntent, rotationOf } from './accounts/passwords.ts';
import { adoptUser, leaseLimitsOf } from './accounts/users.ts';
import { sha256Hex, storedAt, writeSection } from './entries.ts';

/** The credential types, indexed by their stored numbers; 0 predates the setting. */
export const CREDENTIAL_TYPES: readonly string[] = ['password', 'password', 'phrase'];
export const LOAN_TYPE = 'checkout-creds';
/** The `deletion_ldif` that an export gives the lease of an account that is checked in. Its revocation changes nothing. */
export const NO_DELETION = '# The account was checked in.\n';
/** Vault gives an engine the SHA-1 of the salted token. Anything else could be a live token. */
const SALTED_TOKEN = /^[0-9a-f]{40}$/;

export const ldapEngineConverter: Converter = {
  sections: () => [
    { entries: 'config', path: 'config', convert: convertConfig },
    writeSection('role/', 'role/', (stored) => ({
      ...requestOf(ROLE_FIELDS, stored),
      ...stored.ignore('name').rest(),
    })),
    { entries: 'static-role/', path: 'static-role/', convert: convertStaticRole },
    { entries: 'library/', path: 'library/', convert: convertSet, readRest: readAccounts },
    ...['checkout/', 'password/'].map((entries) => ({ entries, skipped: 'read with its library set' })),
    intentSection({
      staticRotationKey: (item, { data }) =>
        convertStaticIntent(item, data, async (name) => `static/${name}`),
    }),
  ],
  async lease(item, lease) {
    if (lease.internal.text('secret_type') === LOAN_TYPE) return convertLoan(item, lease);
    return lease.internal.text('deletion_ldif') === NO_DELETION ? undefined : convertUser(item, lease);
  },
};

async function convertConfig(item: Item): Promise<void> {
  const stored = item.stored();
  const directory = stored.object('LDAP');
  await item.write('config', {
    ...directoryFields(directory),
    ...rotationFields(stored),
    credential_type: CREDENTIAL_TYPES[directory.number('credential_type')] ?? 'unknown',
    ...stored.rest(),
  });
  const [previous, time] = [
    directory.text('last_bind_password'),
    directory.time('last_bind_password_rotation'),
  ];
  if (time !== undefined)
    putPassword(
      item.view,
      ROOT,
      withTimeTexts(
        {
          current: directory.text('bindpass'),
          previous,
          salt: '',
          time,
          isRotated: true,
          epoch: SOURCE_EPOCH,
        },
        { time: directory.text('last_bind_password_rotation') },
      ),
    );
}

async function convertStaticRole(item: Item): Promise<void> {
  const name = nameIn({ fields: item });
  const account = item.stored().object('static_account');
  const { schedule, password } = await rotationOf(item, account);
  await storeStaticRole(item, name, {
    name,
    ...entryOf(STATIC_ROLE_FIELDS, account),
    schedule,
    skipsImportRotation: !password.isRotated,
  });
  putPassword(item.view, `static/${name}`, { ...password, previous: account.text('last_password') });
}

function convertUser(item: Item, { id, internal }: SourceLease): User {
  const values = internal.object('template_data').ignore('RoleName', 'IssueTime', 'ExpirationTime');
  const [deletion, password] = [internal.text('deletion_ldif'), values.text('Password')];
  return {
    ...adoptUser(item, DIRECTORY, id),
    kind: 'user',
    deletion,
    name: values.text('Username'),
    password: deletion.includes('.Password') ? password : '',
    role: internal.text('name'),
    displayName: values.text('DisplayName'),
    issueTime: 1000 * values.number('IssueTimeSeconds'),
    expireTime: 1000 * values.number('ExpirationTimeSeconds'),
  };
}

/** Reads the check-out and password entries of a library set's accounts, so that they are kept if the set cannot be converted. */
async function readAccounts(item: Item): Promise<void> {
  for (const name of item.stored().texts('service_account_names'))
    for (const folder of ['checkout/', 'password/']) await item.source.get(folder + name);
}

/**
 * Converts a library set. An available account keeps its password until its next check-out. The engine schedules the end of each
 * loan when it starts.
 */
async function convertSet(item: Item): Promise<void> {
  const { view, env } = item;
  const set: LibrarySet = { name: nameIn({ fields: item }), ...entryOf(SET_FIELDS, item.stored()) };
  await storeSet(item, set.name, set, { kind: 'imported', epoch: SOURCE_EPOCH });
  const limitMs = leaseLimitsOf(item).maxTtlMs;
  const maxTtlMs = Math.min(set.maxTtlMs || limitMs, limitMs);
  for (const name of set.accounts) {
    const checkOut = await storedAt(item, `checkout/${name}`);
    if (checkOut === undefined || checkOut.flag('is_available')) continue;
    const shownHash = checkOut.text('borrower_client_token');
    // Its lease, if the snapshot has one, adds the token and the real expiry.
    const loan: Loan = {
      id: loanId(item, jsonOf((await item.source.get(`password/${name}`)) ?? EMPTY)),
      entityId: checkOut.text('borrower_entity_id'),
      namespaceId: namespaceId(item.tx.namespace),
      tokenHash: '',
      ...(SALTED_TOKEN.test(shownHash) && { shownHash }),
      maxTime: item.takenAt() + maxTtlMs,
      maxTtlMs,
    };
    putJson(view, ACCOUNTS + accountKeyOf(env, set.name, name), {
      kind: 'lent',
      name,
      loan,
    } satisfies Account);
  }
}

async function convertLoan(
  item: Item,
  { internal, data, holder, issueTime, expireTime }: SourceLease,
): Promise<LoanLease> {
  const { view, env } = item;
  const [set, name] = [internal.text('set_name'), internal.text('service_account_name')];
  const [accountKey, id] = [accountKeyOf(env, set, name), loanId(item, data['password'])];
  const account = await getAccount(view, accountKey);
  if (account?.kind === 'lent' && account.loan.id === id) {
    const maxTime = Math.max(expireTime, issueTime + account.loan.maxTtlMs);
    await storeAccount(view, env, accountKey, {
      ...account,
      loan: { ...account.loan, tokenHash: holder && borrowerHash(env, holder), maxTime },
    });
  }
  return { kind: 'loan', set, name, place: accountKey, id };
}

/**
 * Derives a loan's ID from its password. A lease outlasts its check-in, and each check-in changes the password, which therefore
 * distinguishes an account's loans.
 */
function loanId(item: Item, password: unknown): string {
  return sha256Hex(item, `${item.mount.uuid}/${password}`);
}
