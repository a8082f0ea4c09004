/**
 * Authorizations and their challenges (RFC 8555, section 7.5). The server validates a challenge while the client waits, and again
 * when the client polls. There is no queue, so an order can continue on any node and after a promotion.
 */

import type { Env } from '../../../../base/env.ts';
import { rfc3339 } from '../../../../base/time.ts';
import type { Json, Response } from '../../../../model/logical/request.ts';
import { asAccount, type Message } from './message.ts';
import { orderResponse, ownOrder } from './orders.ts';
import { problem, problemDocument } from './problem.ts';
import { type Authorization, type ChallengeType, type Order, putOrder } from './records.ts';
import { markProven } from './unproven.ts';
import { challengesFor, hostIn, validationProblem } from './validation.ts';

/** As in Vault. Together the attempts give a DNS record 20 s to propagate. */
const ATTEMPTS_MAX = 5;
const RETRY_MS = 5000;
/** The error of an attempt is stored, and may quote a redirect that the client's host chose. */
const ERROR_LENGTH_MAX = 500;

type Found = { readonly order: Order; readonly authorization: Authorization };

/** Updates an authorization, whose ID is `<order>.<index>`. `change` returns undefined to leave it unchanged. */
function updateAuthorization(
  message: Message,
  id: string,
  change: (old: Authorization, order: Order) => Authorization | undefined,
): Promise<Found & { readonly isChanged: boolean }> {
  const [, orderId, index] = /^(.*)\.(\d+)$/.exec(id) ?? [];
  return asAccount(message, async (view, account) => {
    const before = await ownOrder(view, account, orderId);
    const old = before.authorizations[Number(index)];
    if (old === undefined) throw problem('malformed', 'the order has no such authorization', 404);
    const authorization = change(old, before) ?? old;
    const order = { ...before, authorizations: before.authorizations.with(Number(index), authorization) };
    if (authorization !== old) putOrder(view, order);
    if (authorization.status === 'valid' && old.status !== 'valid') await markProven(view, account, order);
    return { order, authorization, isChanged: authorization !== old };
  });
}

function isDue({ clock }: Env, order: Order, { status, attempt }: Authorization): boolean {
  return (
    status === 'pending' &&
    clock.now() <= order.expireTime &&
    Math.abs(clock.now() - (attempt?.time ?? 0)) >= RETRY_MS
  );
}

/** Makes a validation attempt if one is due. It is counted first, so that concurrent requests make only one. */
async function validateIfDue(message: Message, id: string, chosen?: string): Promise<Found> {
  const { env } = message.external;
  const begun = await updateAuthorization(message, id, (old, order) => {
    const type = chosen === undefined ? old.attempt?.type : offered(old, chosen);
    if (type === undefined || !isDue(env, order, old)) return undefined;
    return { ...old, attempt: { type, count: (old.attempt?.count ?? 0) + 1, time: env.clock.now() } };
  });
  const { attempt } = begun.authorization;
  if (!begun.isChanged || attempt === undefined) return begun;
  const wrong = await validationProblem(message, begun.authorization, attempt.type);
  return updateAuthorization(message, id, (old) => {
    if (old.status !== 'pending') return undefined;
    if (wrong === undefined) return { ...old, status: 'valid', attempt };
    const latest = old.attempt ?? attempt;
    return {
      ...old,
      status: latest.count < ATTEMPTS_MAX ? 'pending' : 'invalid',
      attempt: {
        ...latest,
        error: { ...problemDocument(wrong), detail: wrong.message.slice(0, ERROR_LENGTH_MAX) },
      },
    };
  });
}

function offered({ identifier }: Authorization, name: string | undefined): ChallengeType {
  const type = challengesFor(identifier).find((one) => one === name);
  if (type === undefined) throw problem('malformed', 'the authorization has no such challenge', 404);
  return type;
}

const CHALLENGE_STATUSES = {
  pending: 'processing',
  valid: 'valid',
  invalid: 'invalid',
  deactivated: 'invalid',
} as const;

function shownChallenge(
  { directory, fields }: Message,
  { token, status, attempt }: Authorization,
  type: ChallengeType,
): Json {
  return {
    type,
    token,
    url: `${directory.url}challenge/${fields.auth_id}/${type}`,
    status: 'pending',
    ...(attempt?.type === type && {
      status: CHALLENGE_STATUSES[status],
      error: attempt.error,
      ...(status === 'valid' && { validated: rfc3339(attempt.time) }),
    }),
  };
}

export async function handleChallenge(message: Message): Promise<Response> {
  const {
    directory,
    payload,
    fields: { auth_id = '', challenge_type },
  } = message;
  const { authorization } = await validateIfDue(message, auth_id, payload && challenge_type);
  return {
    headers: { link: `<${directory.url}authorization/${auth_id}>;rel="up"` },
    bare: shownChallenge(message, authorization, offered(authorization, challenge_type)),
  };
}

export async function handleAuthorization(message: Message): Promise<Response> {
  const {
    external,
    payload,
    fields: { auth_id = '' },
  } = message;
  const { order, authorization } = await (payload?.['status'] === 'deactivated'
    ? updateAuthorization(message, auth_id, (old) => ({ ...old, status: 'deactivated' }))
    : validateIfDue(message, auth_id));
  const { identifier, status, attempt } = authorization;
  const types = attempt && status !== 'pending' ? [attempt.type] : challengesFor(identifier);
  return {
    bare: {
      identifier: { ...identifier, value: hostIn(identifier) },
      status: external.env.clock.now() > order.expireTime ? 'expired' : status,
      expires: rfc3339(order.expireTime),
      challenges: types.map((type) => shownChallenge(message, authorization, type)),
      ...(hostIn(identifier) !== identifier.value && { wildcard: true }),
    },
  };
}

/** Returns an order, after any validation attempt that is due: some clients poll only the order. */
export async function handleOrder(message: Message): Promise<Response> {
  const order = await asAccount(message, (view, account) => ownOrder(view, account, message.fields.order_id));
  const due = order.authorizations.findIndex((one) => one.attempt && isDue(message.external.env, order, one));
  return orderResponse(message, due < 0 ? order : (await validateIfDue(message, `${order.id}.${due}`)).order);
}
