/**
 * The service accounts of library sets. A check-out is called a loan. An account is lent only with a password that no client has
 * seen: one that was set in this epoch, since its last loan. A failover may lose a check-out, so afterwards all accounts that
 * seem available are rotated. After a switchover, each is rotated at its next check-out. These passwords are random: one derived
 * from its predecessor could repeat what the former primary has lent.
 */

import type { Env } from '../../../../base/env.ts';
import type { ExternalContext } from '../../../../model/logical/external-call.ts';
import { getJson, putJson } from '../../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../../storage/barrier/store.ts';
import type { Task } from '../../../accounts/agenda.ts';
import { setPlan } from '../../../accounts/agenda.ts';
import { failure } from '../../../accounts/failure.ts';
import { exclusively } from '../../../accounts/locks.ts';
import { currentEpoch, isLosslessSince } from '../../../accounts/seed.ts';
import type { Duty } from '../../../accounts/upkeep.ts';
import { dnOfAccount, setPassword } from '../../../directory/entries.ts';
import { newPassword, policyOf } from '../../../directory/passwords.ts';
import { asRoot } from '../../../directory/root.ts';
import { FOLLOW_UP_MS } from '../../../directory/rotation.ts';
import { needRoot } from '../config.ts';
import { accountId } from '../managed.ts';

export type Loan = {
  /** Distinguishes it from later loans of the account. Its lease has it too. */
  readonly id: string;
  /** Either may be empty. */
  readonly entityId: string;
  readonly tokenHash: string;
  /** The hash that Vault showed for the token of a migrated loan. Only the status depends on it. */
  readonly shownHash?: string;
  /** The entity's namespace, since its ID is unique only there. Absent in the loans of 0.2.0. */
  readonly namespaceId?: string;
  /**
   * The time beyond which no renewal extends it, ms since 1970. If its lease was lost, the background job ends the loan at that
   * time.
   */
  readonly maxTime: number;
  readonly maxTtlMs: number;
};

export type Account = { readonly name: string } & (
  | { readonly kind: 'ready'; readonly password: string; readonly epoch: string }
  | { readonly kind: 'lent'; readonly loan: Loan }
  /** Stored before a new password is sent to the directory. */
  | { readonly kind: 'rotating' }
  /** It keeps the password that another server or cluster gave it, until its next check-out or a failover. */
  | { readonly kind: 'imported'; readonly epoch: string }
);

export const ACCOUNTS = 'library-account/';

/** Returns `<set>/<hash of the account>`, the name of an account's entry, task and lock. */
export function accountKeyOf(env: Env, set: string, name: string): string {
  return `${set}/${accountId(env, name)}`;
}

export function getAccount(view: ReadTx, accountKey: string): Promise<Account | undefined> {
  return getJson(view, ACCOUNTS + accountKey);
}

/** Stores an account; undefined deletes it. The job takes over if a request does not finish its work. */
export async function storeAccount(
  view: Tx,
  { clock }: Env,
  accountKey: string,
  account: Account | undefined,
): Promise<void> {
  if (account === undefined) view.delete(ACCOUNTS + accountKey);
  else putJson(view, ACCOUNTS + accountKey, account);
  const time = account?.kind === 'lent' ? account.loan.maxTime : clock.now();
  const task: Task = `lending/${accountKey}`;
  await setPlan(
    view,
    task,
    account?.kind === 'lent' || account?.kind === 'rotating' ? { time: time + FOLLOW_UP_MS } : undefined,
  );
}

/** Whether the account can be checked out now: it has an unseen password that was set in this epoch. */
export function isReady(
  external: Pick<ExternalContext, 'epochs'>,
  account: Account,
): account is Account & { kind: 'ready' } {
  return account.kind === 'ready' && account.epoch === currentEpoch(external);
}

/**
 * Gives an account a password that nobody has seen, unless it has one or is lent. `loanId` ends that loan, but only once its
 * password has stopped working.
 */
export function prepareForCheckOut(
  external: ExternalContext,
  accountKey: string,
  loanId?: string,
): Promise<void> {
  const isDue = (account: Account | undefined): account is Account =>
    account !== undefined &&
    (account.kind === 'lent' ? account.loan.id === loanId : !isReady(external, account));
  return exclusively(external, `lending/${accountKey}`, async () => {
    const account = await external.read((view) => getAccount(view, accountKey));
    if (!isDue(account)) return;
    const root = await external.read(needRoot);
    const { connection } = root;
    const password = newPassword(
      external.env.entropy,
      await external.readAll((tx) => policyOf(tx, connection)),
    );
    await asRoot(external, root, async (session) => {
      const dn = await dnOfAccount(session, connection.settings, account);
      await setPassword(external, session, connection, dn, password);
    });
    await external.write(async (view) => {
      const now = await getAccount(view, accountKey);
      if (now === undefined) return;
      if (!isDue(now)) throw failure('another request changed the account concurrently; try again');
      await storeAccount(view, external.env, accountKey, {
        kind: 'ready',
        name: account.name,
        password,
        epoch: currentEpoch(external),
      });
    });
  });
}

/** The background task of an account: ends an overdue loan, and rotates a password that a client may know. */
export const lendingDuty: Duty = {
  prefix: ACCOUNTS,
  async run(external, accountKey) {
    const account = await external.read((view) => getAccount(view, accountKey));
    const loan = account?.kind === 'lent' ? account.loan : undefined;
    if (loan !== undefined && external.env.clock.now() < loan.maxTime) return loan.maxTime + FOLLOW_UP_MS;
    if (!keepsPassword(external, account)) await prepareForCheckOut(external, accountKey, loan?.id);
    else if (account.epoch !== currentEpoch(external)) await enterEpoch(external, accountKey);
    return undefined;
  },
};

/** Whether the account is available, and no check-out can have been lost. */
function keepsPassword(
  external: ExternalContext,
  account: Account | undefined,
): account is Account & { epoch: string } {
  // Release 0.3.0 converted accounts without an epoch.
  if (account?.kind === 'imported' && account.epoch === '') return true;
  return account !== undefined && 'epoch' in account && isLosslessSince(external, account.epoch);
}

/**
 * Moves an account to the current epoch after a planned migration or a switchover. It drops a stored password, which every
 * cluster of the former epoch has.
 */
function enterEpoch(external: ExternalContext, accountKey: string): Promise<void> {
  return external.write(async (view) => {
    const [account, epoch] = [await getAccount(view, accountKey), currentEpoch(external)];
    if (keepsPassword(external, account) && account.epoch !== epoch)
      putJson(view, ACCOUNTS + accountKey, { kind: 'imported', name: account.name, epoch } satisfies Account);
  });
}
