/**
 * Exports the library sets of the LDAP secrets engine, and their check-outs (loans), to Vault (the target). The target hands out
 * the stored password at a check-out, so an account is exported as available only if no client has seen its password. Any other
 * is exported as checked out, with a lease whose end makes the target rotate the password. In Holdfast an account is `ready` if
 * it is available with a password that nobody has seen, and `lent` while it is checked out. `accountKey` is its storage key.
 */
import {
  type Account,
  accountKeyOf,
  getAccount,
  type Loan,
} from '../../../backends/engines/ldap/library/accounts.ts';
import { borrowerHash, type LoanLease } from '../../../backends/engines/ldap/library/loans.ts';
import { type LibrarySet, SET_FIELDS, SETS } from '../../../backends/engines/ldap/library/sets.ts';
import { toHex, utf8 } from '../../../base/bytes.ts';
import { base62 } from '../../../base/ids.ts';
import { namespaceId } from '../../../base/namespace.ts';
import { paceOf } from '../../../base/pace.ts';
import { ZERO_TIME } from '../../../base/time.ts';
import type { Json } from '../../../model/logical/request.ts';
import { mountRequestPath } from '../../../model/mounts/mount.ts';
import { innerToken } from '../../../model/tokens/imported/long-token.ts';
import { RANDOM_LENGTH, tokenIdOf } from '../../../model/tokens/token-text.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import type { ExportItem } from '../../contract/exporter.ts';
import { decisionsOf, fieldsOf, goTimeOf, omitted } from '../../contract/fields.ts';
import { Unconvertible } from '../../source/storage.ts';
import { LEASES } from '../tokens/source-lease.ts';
import { isCurrent } from './accounts/passwords-export.ts';
import { leasesIn } from './accounts/users-export.ts';
import { LOAN_TYPE, NO_DELETION } from './ldap.ts';

export async function exportSet(item: ExportItem): Promise<void> {
  const set = item.json<LibrarySet>();
  const { path } = item;
  item.put(path, fieldsOf(set, { name: { omitted: 'in the key' }, ...decisionsOf(SET_FIELDS) }));
  const pace = paceOf(item.env);
  let isSettled = true;
  for (const name of set.accounts) {
    const account = await getAccount(item.view, accountKeyOf(item.env, set.name, name));
    if (account === undefined) throw new Unconvertible('it was changed during the export');
    if (!(await exportAccount(item, set.name, name, account))) isSettled = false;
    await pace();
  }
  item.verify(path);
  if (isSettled) item.verify(`${path}/status`, { except: ['borrower_client_token', 'borrower_entity_id'] });
  else item.report('note', 'the target rotates the passwords of its available accounts before it lends them');
}

/**
 * Returns the lease data to export for a check-out. In the target, a lease that outlives its check-in would end the next loan of
 * the account.
 */
export async function leaseOfLoan(
  item: ExportItem,
  borrowed: LoanLease,
): Promise<{ internal: Json; data?: Json }> {
  const { set, name, place: accountKey, id } = borrowed;
  fieldsOf(borrowed, omitted('read below', 'kind', 'set', 'name', 'place', 'id'));
  const account = await getAccount(item.view, accountKey);
  if (account?.kind === 'lent' && account.loan.id === id)
    return { internal: internalOf(set, name), data: { service_account_name: name, password: id } };
  return { internal: { secret_type: 'creds', name: '', deletion_ldif: NO_DELETION, template_data: {} } };
}

/** Exports an account. Returns false if the target has to rotate its password first. */
async function exportAccount(
  item: ExportItem,
  set: string,
  name: string,
  account: Account,
): Promise<boolean> {
  fieldsOf(account, omitted('read below', 'name', 'kind', 'password', 'epoch', 'loan'));
  const store = (checkOut: Json, password: string) => {
    item.put(`checkout/${name}`, checkOut);
    item.put(`password/${name}`, JSON.stringify(password));
  };
  if (account.kind === 'ready' && (await isCurrent(item, account.epoch))) {
    store({ is_available: true }, account.password);
    return true;
  }
  if (account.kind !== 'lent') {
    store({ is_available: false }, '');
    putLease(item, set, name, item.now);
    return false;
  }
  // Holdfast does not keep a password that it has lent. The target replaces this stand-in at the check-in.
  store(await checkOutOf(item, account.loan), account.loan.id);
  if (!(await leasedLoans(item)).has(account.loan.id)) putLease(item, set, name, account.loan.maxTime);
  return true;
}

async function checkOutOf(item: ExportItem, loan: Loan): Promise<Json> {
  const home = namespaceId(item.mount.entry.namespace);
  const entity = (loan.namespaceId ?? home) === home ? loan.entityId : '';
  const token = (await borrowers(item)).get(loan.tokenHash) ?? loan.shownHash ?? '';
  if (entity === '' && token === '')
    item.report(
      'note',
      'a borrower without an entity, whose token is not in -tokens, cannot check in; its loan ends with its lease',
    );
  const ofLease = { omitted: 'its lease ends it' };
  return fieldsOf(loan, {
    id: () => ({ is_available: false }),
    entityId: () => ({ borrower_entity_id: entity }),
    tokenHash: () => ({ borrower_client_token: token }),
    shownHash: { omitted: 'in borrower_client_token' },
    namespaceId: { omitted: 'in borrower_entity_id' },
    maxTime: ofLease,
    maxTtlMs: ofLease,
  });
}

/** Maps Holdfast's hash of each token that the operator supplied to the salted hash by which Vault's engine knows that token. */
function borrowers(item: ExportItem): Promise<ReadonlyMap<string, string>> {
  const { env, mount } = item;
  return item.once('borrowers', async () => {
    const [hashes, pace] = [new Map<string, string>(), paceOf(env)];
    for (const text of item.tokenTexts) {
      const id = await tokenIdOf(inNamespace(item.tx, undefined), item, text);
      const salted = toHex(env.crypto.digest('sha1', utf8(mount.uuid + innerToken(text))));
      if (id !== undefined) hashes.set(borrowerHash(env, id), salted);
      await pace();
    }
    return hashes;
  });
}

function leasedLoans(item: ExportItem): Promise<ReadonlySet<unknown>> {
  return item.once('leased loans', async () => {
    const ids = new Set<unknown>();
    for await (const { internal } of leasesIn(item, SETS)) ids.add(internal['id']);
    return ids;
  });
}

/** Writes a lease that belongs to no token. Vault has no namespaces, so the key is that of the root namespace. */
function putLease(item: ExportItem, set: string, name: string, expireTime: number): void {
  const path = `${mountRequestPath(item.mount.entry)}${SETS}${set}/check-out`;
  const id = `${path}/${base62(item.env.entropy, RANDOM_LENGTH)}`;
  item.put(`/${LEASES}${id}`, {
    lease_id: id,
    client_token: '',
    path,
    data: { service_account_name: name, password: '' },
    secret: { renewable: false, internal_data: internalOf(set, name) },
    issue_time: goTimeOf(Math.min(item.now, expireTime)),
    expire_time: goTimeOf(expireTime),
    last_renewal_time: ZERO_TIME,
    version: 1,
  });
}

function internalOf(set: string, name: string): Json {
  return { secret_type: LOAN_TYPE, set_name: set, service_account_name: name };
}
