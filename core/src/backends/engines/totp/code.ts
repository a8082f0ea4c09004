/**
 * <mount>/code/<name>: a read generates the current code, and a write validates one. The time step ("period") of an accepted code
 * is stored as spent, so that the code cannot be used twice.
 */

import { totpCode } from '@holdfast/api/endpoints/totp';
import { badRequest } from '../../../base/refusal.ts';
import { refuseSingleUseInCopy } from '../../../base/single-use.ts';
import { type Context, route } from '../../../model/logical/context.ts';
import type { Response } from '../../../model/logical/request.ts';
import { getKey, type Key } from './key.ts';
import { codeOf, currentPeriod, matchingPeriods } from './periods.ts';
import { getSpent, putSpent } from './spent.ts';

type Call = Context<typeof totpCode>;

export const codeRoute = route(totpCode, { read, update: validate });

async function read(call: Call): Promise<Response> {
  const key = await existingKey(call);
  return { data: { code: await codeOf(call.env, key, currentPeriod(call.env, key)) } };
}

async function validate(call: Call): Promise<Response> {
  const { env, fields } = call;
  const key = await existingKey(call);
  if (!fields.code) throw badRequest('the code value is required');
  refuseSingleUseInCopy(env, 'a TOTP code');
  const matching = await matchingPeriods(env, key, fields.code);
  if (matching.length === 0) return { data: { valid: false } };
  const spent = await getSpent(call, fields.name, key);
  if (matching.some((at) => spent.includes(at)))
    throw badRequest('code already used; wait until the next time period');
  putSpent(call, fields.name, key, [...spent, ...matching]);
  return { data: { valid: true } };
}

async function existingKey({ view, fields }: Call): Promise<Key> {
  const key = await getKey(view, fields.name);
  if (key === undefined) throw badRequest(`unknown key: ${fields.name}`);
  return key;
}
