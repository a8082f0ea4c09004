/**
 * Verifies the signature, nonce and URL of an ACME request. An `Exchange` is the request's context before that, and a `Message`
 * is the verified request.
 */

import type { pkiAcmeMessage } from '@holdfast/api/endpoints/pki-acme';
import type { Charge } from '../../../../base/charge.ts';
import type { ExternalContext } from '../../../../model/logical/external-call.ts';
import type { Json } from '../../../../model/logical/request.ts';
import type { ReadTx, Tx } from '../../../../storage/barrier/store.ts';
import type { MountTimes } from '../lifetime.ts';
import type { Call } from '../settings.ts';
import type { Directory } from './config.ts';
import { type ClientKey, checkSignature, clientKey, readJws, textAt } from './jws.ts';
import { spendNonce } from './nonces.ts';
import { problem } from './problem.ts';
import { type Account, getAccount } from './records.ts';

export type MessageFields = Call<typeof pkiAcmeMessage>['fields'];

export type Exchange = {
  readonly external: ExternalContext;
  readonly times: MountTimes;
  readonly directory: Directory;
  /** The URL of this request. */
  readonly url: string;
  readonly remoteAddress: string;
  readonly charge: Charge | undefined;
};

export type Message = Exchange & {
  readonly fields: MessageFields;
  readonly payload: Json | undefined;
  readonly key: ClientKey;
  /** Undefined if the request carries its own key. */
  readonly accountId: string | undefined;
};

export function accountUrl({ url }: Directory, id: string): string {
  return `${url}account/${id}`;
}

export async function verifiedMessage(exchange: Exchange, fields: MessageFields): Promise<Message> {
  const { external, directory } = exchange;
  const jws = readJws(fields, exchange.url);
  const kid = textAt(jws.header, 'kid');
  if ((kid === '') === !jws.header['jwk'])
    throw problem('malformed', "the header needs either 'jwk' or 'kid'");
  spendNonce(external, textAt(jws.header, 'nonce'));
  // Only the ID is compared, so that accounts survive a change of the cluster's address.
  const account =
    kid === ''
      ? undefined
      : await external.read((view) => knownAccount(view, directory, kid.slice(kid.lastIndexOf('/') + 1)));
  const key = clientKey(external.env, account?.jwk ?? jws.header['jwk']);
  await checkSignature(external.env, jws, key);
  return { ...exchange, fields, payload: jws.payload, key, accountId: account?.id };
}

async function knownAccount(view: ReadTx, directory: Directory, id: string): Promise<Account> {
  const account = await getAccount(view, id);
  if (account?.directory !== directory.path)
    throw problem('accountDoesNotExist', 'this directory has no such account');
  return account;
}

export function checkAccountStatus({ config }: Directory, account: Account): void {
  if (account.status !== 'valid') throw problem('unauthorized', `account in status: ${account.status}`);
  if (config.eab_policy === 'always-required' && account.externalId === undefined)
    throw problem('externalAccountRequired', 'this account has no external account binding');
}

/** Runs `work` in a transaction for the account that signed the request, if it is still valid and still has that key. */
export function asAccount<T>(
  { external, directory, accountId, key }: Message,
  work: (view: Tx, account: Account) => Promise<T>,
): Promise<T> {
  return external.write(async (view) => {
    if (accountId === undefined) throw problem('malformed', "this request needs the 'kid' of an account");
    const account = await knownAccount(view, directory, accountId);
    if (account.thumbprint !== key.thumbprint)
      throw problem('unauthorized', 'the account has another key now');
    checkAccountStatus(directory, account);
    return work(view, account);
  });
}
