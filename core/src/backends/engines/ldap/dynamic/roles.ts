/** role/{name}. */

import { ldapRole } from '@holdfast/api/endpoints/ldap';
import { utf8 } from '../../../../base/bytes.ts';
import type { Env } from '../../../../base/env.ts';
import { badRequest } from '../../../../base/refusal.ts';
import { type Context, deleting, route } from '../../../../model/logical/context.ts';
import { checkDuration } from '../../../../model/logical/duration.ts';
import { shownFields, withGiven } from '../../../../model/logical/field-table.ts';
import { type Response, warnedWith200 } from '../../../../model/logical/request.ts';
import { putJson } from '../../../../storage/barrier/json-entry.ts';
import { nameOf, templateWarnings } from '../../../accounts/names/mark.ts';
import { seconds } from '../../../accounts/schedule.ts';
import { checkNewName, existsBelow, listBelow, nameIn } from '../names.ts';
import { getRole, ROLE_FIELDS, ROLES, type Role, sampleValues, templateOf, userLocationOf } from './role.ts';
import { changesOf } from './templates.ts';
import { checkUsername } from './user.ts';

type Call = Context<typeof ldapRole>;

const NO_USER_LOCATION =
  'creation_ldif adds no entry whose RDN holds {{.Username}}. The engine cannot find such users after a failover that loses their leases.';
/** Leaves room for the rest of a user's name. */
const SAMPLE_NAME_LENGTH_MAX = 64;

/**
 * Validates a role and returns its warnings. Throws Refusal 400 if it cannot work. Only a new role's name is checked, because no
 * write changes it.
 */
function warningsOf(env: Env, role: Role, isNew: boolean): readonly string[] {
  if (role.creation === '') throw badRequest('missing creation_ldif');
  if (role.deletion === '') throw badRequest('missing deletion_ldif');
  checkDuration('default_ttl', role.ttlMs);
  checkDuration('max_ttl', role.maxTtlMs);
  const location = userLocationOf(env, role);
  changesOf(env, 'deletion_ldif', role.deletion, sampleValues(env, role));
  if (role.rollback !== '') changesOf(env, 'rollback_ldif', role.rollback, sampleValues(env, role));
  const template = templateOf(role);
  const roleName = isNew ? role.name : role.name.slice(0, SAMPLE_NAME_LENGTH_MAX);
  checkUsername(nameOf(env, { template, hash: env.crypto.sha256(utf8('sample')), roleName }, 'token'));
  return location === undefined ? [NO_USER_LOCATION] : templateWarnings(env, template);
}

async function update(call: Call): Promise<Response> {
  const { view, env } = call;
  const name = nameIn(call);
  const old = await getRole(view, name);
  checkNewName(call, old);
  const role: Role = { name, ...withGiven(ROLE_FIELDS, old, call) };
  const warnings = warningsOf(env, role, old === undefined && !call.isConversion);
  putJson(view, ROLES + name, role);
  return warnedWith200(warnings);
}

async function read(call: Call): Promise<Response> {
  const role = await getRole(call.view, nameIn(call));
  return role === undefined ? {} : { data: shownFields(ROLE_FIELDS, role, seconds) };
}

export const roleRoute = route(
  ldapRole,
  { read, update, delete: deleting((call) => ROLES + nameIn(call)), list: listBelow(ROLES) },
  existsBelow(ROLES),
);
