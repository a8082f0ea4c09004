/** library/{name}: sets of service accounts that clients check out. */

import { ldapLibrary } from '@holdfast/api/endpoints/ldap';
import { failedAs } from '../../../../base/directories.ts';
import { sameJson } from '../../../../base/json.ts';
import { badRequest } from '../../../../base/refusal.ts';
import { type Context, route } from '../../../../model/logical/context.ts';
import { checkDuration } from '../../../../model/logical/duration.ts';
import { type ExternalContext, withExternalCall } from '../../../../model/logical/external-call.ts';
import { type Entry, rowsOf, SAME, shownFields, withGiven } from '../../../../model/logical/field-table.ts';
import { NO_CONTENT, type Response } from '../../../../model/logical/request.ts';
import { getFrozenJson, putJson } from '../../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../../storage/barrier/store.ts';
import { seconds } from '../../../accounts/schedule.ts';
import { currentEpoch } from '../../../accounts/seed.ts';
import { dnOfAccount } from '../../../directory/entries.ts';
import { policyOf } from '../../../directory/passwords.ts';
import { asRoot } from '../../../directory/root.ts';
import { refuseWith } from '../../../directory/session.ts';
import { needRoot } from '../config.ts';
import { accountId, checkAccountName, manage, refuseManaged } from '../managed.ts';
import { checkNewName, existsBelow, listBelow, nameIn } from '../names.ts';
import { accountKeyOf, getAccount, prepareForCheckOut, storeAccount } from './accounts.ts';

const field = rowsOf(ldapLibrary.fields);

export const SET_FIELDS = {
  accounts: field('service_account_names', { vault: SAME }),
  /** 0 uses the mount's. */
  ttlMs: field('ttl', { vault: SAME }),
  maxTtlMs: field('max_ttl', { vault: SAME }),
  /** Any caller may check an account in. */
  isCheckInOpen: field('disable_check_in_enforcement', { vault: SAME }),
};

export type LibrarySet = Entry<typeof SET_FIELDS> & { readonly name: string };

type Call = Context<typeof ldapLibrary>;
/** The initial state of an added account: `rotating` gets a new password, and `imported` keeps its present one. */
type NewAccount = { readonly kind: 'rotating' } | { readonly kind: 'imported'; readonly epoch: string };
type SetChange = Awaited<ReturnType<typeof prepareWrite>>;

export const SETS = 'library/';

/** A set is written in one transaction, with three entries for each account. */
const ACCOUNTS_MAX = 500;

export function getSet(view: ReadTx, name: string): Promise<LibrarySet | undefined> {
  return getFrozenJson(view, SETS + name);
}

/**
 * Stores a set; undefined deletes it. Throws Refusal 400 if it would lose a checked-out account, or take one that another role or
 * set manages.
 */
export async function storeSet(
  storage: Pick<Context, 'view' | 'env'>,
  name: string,
  set: LibrarySet | undefined,
  state: NewAccount = { kind: 'rotating' },
): Promise<void> {
  const { view, env } = storage;
  const before = (await getSet(view, name))?.accounts ?? [];
  const wanted = new Map(set?.accounts.map((account) => [accountKeyOf(env, name, account), account]));
  await manage(storage, SETS + name, before, set?.accounts ?? []);
  for (const account of before) {
    const at = accountKeyOf(env, name, account);
    if (wanted.delete(at)) continue;
    if ((await getAccount(view, at))?.kind === 'lent')
      throw badRequest(`${JSON.stringify(account)} can't be deleted because it is currently checked out`);
    await storeAccount(view, env, at, undefined);
  }
  for (const [at, account] of wanted) await storeAccount(view, env, at, { ...state, name: account });
  if (set === undefined) view.delete(SETS + name);
  else putJson(view, SETS + name, set);
}

async function prepareWrite(call: Call) {
  const { view, fields, env } = call;
  const name = nameIn(call);
  // Its check-in would have the path of a forced one.
  if (name.startsWith('manage/')) throw badRequest('the name of a library set cannot begin with "manage/"');
  const old = await getSet(view, name);
  checkNewName(call, old);
  const root = await needRoot(view);
  const set: LibrarySet = { name, ...withGiven(SET_FIELDS, old, call) };
  checkSet(set, old);
  const ids = set.accounts.map((account) => accountId(env, account));
  if (new Set(ids).size < ids.length) throw badRequest('service_account_names has an account twice');
  await refuseManaged(call, SETS + name, set.accounts);
  const known = new Set(old?.accounts.map((account) => accountId(env, account)));
  const state: NewAccount = fields.skip_import_rotation
    ? { kind: 'imported', epoch: currentEpoch(call) }
    : { kind: 'rotating' };
  const added =
    state.kind === 'imported' ? [] : set.accounts.filter((account) => !known.has(accountId(env, account)));
  if (added.length > 0) await policyOf(call.tx, root.connection);
  return { root, old, set, added, state } as const;
}

function checkSet({ accounts, ttlMs, maxTtlMs }: LibrarySet, old: LibrarySet | undefined): void {
  if (accounts.length === 0) throw badRequest('"service_account_names" must be provided');
  if (accounts.length > ACCOUNTS_MAX) throw badRequest(`a library set has up to ${ACCOUNTS_MAX} accounts`);
  for (const account of accounts)
    if (!old?.accounts.includes(account)) checkAccountName('a service account name', account);
  checkDuration('ttl', ttlMs);
  checkDuration('max_ttl', maxTtlMs);
  if (maxTtlMs > 0 && maxTtlMs < ttlMs)
    throw badRequest(
      `max_ttl (${seconds(maxTtlMs)} seconds) may not be less than ttl (${seconds(ttlMs)} seconds)`,
    );
}

/** No password changes until every new account is found, and the set is stored. */
async function write({ root, old, set, added, state }: SetChange, external: ExternalContext): Promise<true> {
  const { env } = external;
  const replace = (from: LibrarySet | undefined, to: LibrarySet | undefined) =>
    external.write(async (view) => {
      if (!sameJson(await getSet(view, set.name), from))
        throw badRequest('another request changed this library set concurrently; try again');
      await storeSet({ view, env }, set.name, to, state);
    });
  if (added.length > 0) {
    await asRoot(external, root, async (session) => {
      for (const name of added) await dnOfAccount(session, root.connection.settings, { name });
    }).catch(refuseWith('failed to find the service accounts'));
  }
  await replace(old, set);
  for (const [at, account] of added.entries()) {
    await prepareForCheckOut(external, accountKeyOf(env, set.name, account)).catch(async (error: unknown) => {
      // Once a password has changed, the set stays and the job rotates the rest.
      const isUndone = at === 0 && failedAs(error, 'refused', 'denied', 'unreached');
      if (isUndone) await replace(set, old);
      refuseWith(
        `${isUndone ? '' : 'the set is stored, but the engine has so far '}failed to rotate the password of "${account}"`,
      )(error);
    });
  }
  return true;
}

async function read(call: Call): Promise<Response> {
  const set = await getSet(call.view, nameIn(call));
  return set === undefined ? {} : { data: shownFields(SET_FIELDS, set, seconds) };
}

export const setRoute = route(
  ldapLibrary,
  {
    read,
    update: withExternalCall({ prepare: prepareWrite, call: write, handle: async () => NO_CONTENT }),
    async delete(call) {
      await storeSet(call, nameIn(call), undefined);
      return NO_CONTENT;
    },
    list: listBelow(SETS),
  },
  existsBelow(SETS),
);
