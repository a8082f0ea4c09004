/** library/{name}/check-out, check-in and status, and the leases of check-outs ("loans"). */

import {
  ldapCheckIn,
  ldapCheckOut,
  ldapLibraryStatus,
  ldapManageCheckIn,
} from '@holdfast/api/endpoints/ldap';
import { assert } from '../../../../base/assert.ts';
import { toHex, utf8 } from '../../../../base/bytes.ts';
import { failedAs } from '../../../../base/directories.ts';
import { base62 } from '../../../../base/ids.ts';
import { namespaceId } from '../../../../base/namespace.ts';
import { badRequest, Refusal } from '../../../../base/refusal.ts';
import { type Context, route } from '../../../../model/logical/context.ts';
import { checkDuration } from '../../../../model/logical/duration.ts';
import {
  type ExternalContext,
  withExternalCall,
  writesMount,
} from '../../../../model/logical/external-call.ts';
import type { Json, Response } from '../../../../model/logical/request.ts';
import { lostWarning, mayLackWrites } from '../../../../replication/lost-items.ts';
import type { ReadTx } from '../../../../storage/barrier/store.ts';
import { getPlan } from '../../../accounts/agenda.ts';
import { lifetimeFor } from '../../../accounts/life.ts';
import { refuseWith } from '../../../directory/session.ts';
import { isManaged } from '../managed.ts';
import { nameIn } from '../names.ts';
import {
  type Account,
  accountKeyOf,
  getAccount,
  isReady,
  type Loan,
  prepareForCheckOut,
  storeAccount,
} from './accounts.ts';
import { getSet, type LibrarySet } from './sets.ts';

/** A loan as its lease records it. */
export type LoanLease = {
  readonly kind: 'loan';
  readonly set: string;
  readonly name: string;
  /** The account's key, from `accountKeyOf`. */
  readonly place: string;
  readonly id: string;
};

type Call = Context<
  typeof ldapLibraryStatus | typeof ldapCheckOut | typeof ldapCheckIn | typeof ldapManageCheckIn
>;
type CheckOut = Context<typeof ldapCheckOut>;
type CheckIn = Context<typeof ldapCheckIn | typeof ldapManageCheckIn>;

/** An account of a set. `name` is spelled as in the set. */
type SetAccount = { readonly name: string; readonly place: string; readonly account: Account };

type Returned = { readonly loans: readonly LoanLease[]; readonly warnings: readonly string[] };

const NONE_AVAILABLE = 'No service accounts available for check-out.';
const UNKNOWN_ACCOUNT =
  'This library set lacks one of the accounts, so that one was not checked in. The request is accepted because a failover, restore or migration may have lost it. If you typed the request, check it for a typo.';

async function needSet(view: ReadTx, name: string): Promise<LibrarySet> {
  const set = await getSet(view, name);
  if (set === undefined) throw badRequest(`${JSON.stringify(name)} doesn't exist`);
  return set;
}

async function accountsOfSet(
  call: Call,
): Promise<{ readonly set: LibrarySet; readonly shelf: readonly SetAccount[] }> {
  const set = await needSet(call.view, nameIn(call));
  const accounts: SetAccount[] = [];
  for (const name of set.accounts) {
    const accountKey = accountKeyOf(call.env, set.name, name);
    const account = await getAccount(call.view, accountKey);
    assert(account !== undefined, 'a set is stored with its accounts');
    accounts.push({ name, place: accountKey, account });
  }
  return { set, shelf: accounts };
}

/**
 * Hashes the text of a batch token, or the stored ID of a service token. That ID is keyed, so a custom token cannot be guessed
 * from it.
 */
export function borrowerHash({ crypto }: Context['env'], token: string): string {
  return toHex(crypto.sha256(utf8(token)).subarray(0, 20));
}

/** Identifies the caller as a borrower. A request that a performance secondary has forwarded has no token text. */
function borrowerOf({ caller, env }: Call): Pick<Loan, 'entityId' | 'tokenHash' | 'namespaceId'> {
  assert(caller !== undefined, 'a library needs a token');
  const { tokenText, token } = caller;
  const tokenHash = tokenText === '' ? '' : borrowerHash(env, token.id || tokenText);
  return { entityId: token.entityId, tokenHash, namespaceId: namespaceId(token.namespace) };
}

/** Checks out an account. Returns undefined if one has to be rotated first. */
async function lend(call: CheckOut): Promise<Response | undefined> {
  const { view, env, fields } = call;
  const { set, shelf: accounts } = await accountsOfSet(call);
  const { ttl: requested = 0 } = fields;
  checkDuration('ttl', requested);
  for (const { name, place: accountKey, account } of accounts) {
    if (!isReady(call, account)) continue;
    const ttlMs = requested > 0 && set.ttlMs > 0 ? Math.min(requested, set.ttlMs) : requested || set.ttlMs;
    const life = lifetimeFor(call, { ttlMs, maxTtlMs: set.maxTtlMs });
    const maxTtlMs = life.maxTime - env.clock.now();
    const loan: Loan = { ...borrowerOf(call), id: base62(env.entropy, 20), maxTime: life.maxTime, maxTtlMs };
    await storeAccount(view, env, accountKey, { kind: 'lent', name, loan });
    const internal: LoanLease = { kind: 'loan', set: set.name, name, place: accountKey, id: loan.id };
    return {
      data: { service_account_name: name, password: account.password },
      lease: { ttlMs: life.ttlMs, maxTtlMs, renewable: true, internal },
      warnings: life.warnings,
    };
  }
  if (accounts.every(({ account }) => account.kind === 'lent')) throw badRequest(NONE_AVAILABLE);
  return undefined;
}

/**
 * Rotates the password of the first account for which that succeeds, so that one that the directory refuses does not block the
 * others.
 */
async function prepareAny(accountKeys: readonly string[], external: ExternalContext): Promise<true> {
  for (const [at, accountKey] of accountKeys.entries()) {
    try {
      await prepareForCheckOut(external, accountKey);
      break;
    } catch (error) {
      if (at === accountKeys.length - 1 || !failedAs(error, 'refused'))
        refuseWith('failed to rotate a password before its check-out')(error);
    }
  }
  return true;
}

/** Whether a failover or restore may have lost these accounts. One that another set or a static role manages is not lost. */
async function mayBeLost(call: CheckIn, names: Iterable<string>): Promise<boolean> {
  for (const name of names) if (await isManaged(call, name)) return false;
  return mayLackWrites(call, call.mount);
}

async function loansToEnd(call: CheckIn, isForced: boolean): Promise<Returned> {
  const names = call.fields.service_account_names ?? [];
  if ((await getSet(call.view, nameIn(call))) === undefined && (await mayBeLost(call, names)))
    return { loans: [], warnings: [lostWarning('library set')] };
  const { set, shelf: accounts } = await accountsOfSet(call);
  const { entityId, tokenHash, namespaceId: callerNamespaceId } = borrowerOf(call);
  const mayReturn = (loan: Loan) =>
    isForced ||
    set.isCheckInOpen ||
    (entityId !== '' &&
      loan.entityId === entityId &&
      (loan.namespaceId ?? callerNamespaceId) === callerNamespaceId) ||
    (tokenHash !== '' && loan.tokenHash === tokenHash);
  const requested = new Map(names.map((name) => [accountKeyOf(call.env, set.name, name), name]));
  const loans: LoanLease[] = [];
  for (const { name, place: accountKey, account } of accounts) {
    const isNamed = requested.delete(accountKey);
    if (account.kind !== 'lent' || (names.length > 0 && !isNamed)) continue;
    if (mayReturn(account.loan))
      loans.push({ kind: 'loan', set: set.name, name, place: accountKey, id: account.loan.id });
    else if (isNamed)
      throw badRequest(
        `${JSON.stringify(name)} can't be checked in because it wasn't checked out by the caller`,
      );
  }
  const [unknown] = requested.values();
  if (unknown !== undefined && !(await mayBeLost(call, requested.values())))
    throw badRequest(`${JSON.stringify(unknown)} is not an account of this library set`);
  if (names.length === 0 && loans.length > 1)
    throw badRequest(
      'when multiple service accounts are checked out, the "service_account_names" to check in must be provided',
    );
  return { loans, warnings: unknown === undefined ? [] : [UNKNOWN_ACCOUNT] };
}

function checkingIn(isForced: boolean) {
  return withExternalCall({
    prepare: (call: CheckIn) => loansToEnd(call, isForced),
    async call({ loans, warnings }, external) {
      for (const { name, place: accountKey, id } of loans)
        await prepareForCheckOut(external, accountKey, id).catch(refuseWith(`failed to check in "${name}"`));
      return { data: { check_ins: loans.map(({ name }) => name) }, warnings };
    },
    handle: async (_call, response) => response,
  });
}

async function status(call: Call): Promise<Response> {
  const { shelf: accounts } = await accountsOfSet(call);
  const warnings: string[] = [];
  for (const { name, place: accountKey } of accounts) {
    const error = (await getPlan(call.view, `lending/${accountKey}`))?.error;
    if (error !== undefined)
      warnings.push(`The engine could not rotate the password of "${name}", and keeps retrying: ${error}`);
  }
  return {
    data: Object.fromEntries(accounts.map(({ name, account }) => [name, shownAccount(account)])),
    warnings,
  };
}

function shownAccount(account: Account): Json {
  if (account.kind !== 'lent') return { available: true };
  const { entityId, tokenHash, shownHash } = account.loan;
  return {
    available: false,
    borrower_client_token: shownHash ?? tokenHash,
    ...(entityId !== '' && { borrower_entity_id: entityId }),
  };
}

/**
 * Ends the loan of a revoked lease, but never a later loan of the same account. After a demotion the new primary ends the loan,
 * at its maximum TTL.
 */
export async function endLoan(
  external: ExternalContext,
  { place: accountKey, id }: LoanLease,
): Promise<void> {
  if ((await loanAt(external.read, accountKey))?.id === id && (await writesMount(external)))
    await prepareForCheckOut(external, accountKey, id);
}

/** Returns the TTLs for renewing a loan. Throws Refusal 400 if the account is already checked in. */
export async function timesOfLoan(
  view: ReadTx,
  { set: name, name: account, place: accountKey, id }: LoanLease,
) {
  const set = await needSet(view, name);
  const loan = await loanAt((work) => work(view), accountKey);
  if (loan?.id !== id)
    throw badRequest(`${account} is already checked in, please call check-out to regain it`);
  return { ttlMs: set.ttlMs, maxTtlMs: Math.min(set.maxTtlMs || loan.maxTtlMs, loan.maxTtlMs) };
}

async function loanAt(read: ExternalContext['read'], accountKey: string): Promise<Loan | undefined> {
  const account = await read((view) => getAccount(view, accountKey));
  return account?.kind === 'lent' ? account.loan : undefined;
}

export const lendingRoutes = [
  route(ldapLibraryStatus, { read: status }),
  route(ldapCheckOut, {
    update: withExternalCall({
      tryLocal: lend,
      prepare: async (call: CheckOut) =>
        (await accountsOfSet(call)).shelf.flatMap(({ place: accountKey, account }) =>
          account.kind === 'lent' ? [] : accountKey,
        ),
      call: prepareAny,
      async handle(call) {
        const response = await lend(call);
        if (response === undefined)
          throw new Refusal(503, 'the accounts of this set are being rotated; try again');
        return response;
      },
    }),
  }),
  route(ldapCheckIn, { update: checkingIn(false) }),
  route(ldapManageCheckIn, { update: checkingIn(true) }),
];
