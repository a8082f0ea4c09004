/** new-account, account/{kid} and key-change (RFC 8555, section 7.3). */

import { uuid } from '../../../../base/ids.ts';
import type { Json, Response } from '../../../../model/logical/request.ts';
import type { Directory } from './config.ts';
import { spendExternalKey } from './external-accounts.ts';
import { checkSignature, clientKey, readJws, textAt } from './jws.ts';
import { accountUrl, asAccount, checkAccountStatus, type Message } from './message.ts';
import { problem } from './problem.ts';
import { type Account, accountWithKey, deleteAccount, putAccount } from './records.ts';
import { countNewAccount, recountAccount } from './unproven.ts';

const CONTACTS_MAX = 20;
const CONTACT_LENGTH_MAX = 320;

function accountResponse(directory: Directory, { id, status, contact }: Account, httpStatus = 200): Response {
  return {
    status: httpStatus,
    headers: { location: accountUrl(directory, id) },
    bare: { status, orders: `${directory.url}orders`, ...(contact.length > 0 && { contact }) },
  };
}

function contactsIn(payload: Json | undefined, before: readonly string[]): readonly string[] {
  const contacts = payload?.['contact'] ?? before;
  if (
    Array.isArray(contacts) &&
    contacts.length <= CONTACTS_MAX &&
    contacts.every((one) => typeof one === 'string' && one.length <= CONTACT_LENGTH_MAX)
  )
    return contacts;
  throw problem('invalidContact', `"contact" is a list of at most ${CONTACTS_MAX} URLs`);
}

export function newAccount(message: Message): Promise<Response> {
  const {
    external,
    directory,
    payload,
    key: { jwk, thumbprint },
  } = message;
  return external.write(async (view) => {
    const known = await accountWithKey(view, { directory: directory.path, thumbprint });
    if (known !== undefined) {
      checkAccountStatus(directory, known);
      return accountResponse(directory, known);
    }
    if (payload?.['onlyReturnExisting'] === true)
      throw problem('accountDoesNotExist', 'no account has this key');
    const account: Account = {
      id: uuid(external.env.entropy),
      directory: directory.path,
      jwk,
      thumbprint,
      status: 'valid',
      contact: contactsIn(payload, []),
      externalId: await spendExternalKey(view, message),
      activeTime: external.env.clock.now(),
    };
    await countNewAccount(view, message, account);
    putAccount(view, account);
    return accountResponse(directory, account, 201);
  });
}

export function changeAccount(message: Message): Promise<Response> {
  const { external, directory, payload, fields } = message;
  return asAccount(message, async (view, old) => {
    if (fields.kid !== old.id) throw problem('unauthorized', 'this is the URL of another account');
    const account: Account = {
      ...old,
      contact: contactsIn(payload, old.contact),
      ...(payload?.['status'] === 'deactivated' && {
        status: 'deactivated',
        activeTime: external.env.clock.now(),
      }),
    };
    if (payload !== undefined) {
      await recountAccount(view, message, account);
      putAccount(view, account);
    }
    return accountResponse(directory, account);
  });
}

export async function changeKey(message: Message): Promise<Response> {
  const {
    external: { env },
    directory,
  } = message;
  const inner = readJws(message.payload, message.url);
  const key = clientKey(env, inner.header['jwk']);
  await checkSignature(env, inner, key);
  const oldKey = clientKey(env, inner.payload?.['oldKey']);
  return asAccount(message, async (view, old) => {
    if (!textAt(inner.payload, 'account').endsWith(`/${old.id}`) || oldKey.thumbprint !== old.thumbprint)
      throw problem('malformed', '"account" and "oldKey" must be those of the signer');
    const account = { ...old, jwk: key.jwk, thumbprint: key.thumbprint };
    if (await accountWithKey(view, account))
      throw problem('malformed', 'the new key already belongs to an account', 409);
    await recountAccount(view, message, account);
    deleteAccount(view, old);
    putAccount(view, account);
    return accountResponse(directory, account);
  });
}
