/** roles/{name}: dynamic roles. */

import { databaseRole, databaseRoles } from '@holdfast/api/endpoints/database';
import { badRequest, notFound } from '../../../base/refusal.ts';
import { type Context, deleting, route } from '../../../model/logical/context.ts';
import { checkDuration } from '../../../model/logical/duration.ts';
import { shownFields, withGiven } from '../../../model/logical/field-table.ts';
import { namesIn } from '../../../model/logical/page.ts';
import { type Response, warnedWith200 } from '../../../model/logical/request.ts';
import { putJson } from '../../../storage/barrier/json-entry.ts';
import { templateWarnings } from '../../accounts/names/mark.ts';
import { seconds } from '../../accounts/schedule.ts';
import { getConnection } from './connection.ts';
import { changedCredential, shownCredential } from './credential.ts';
import { checkPlaceholders, PLACEHOLDERS } from './dialects/statements.ts';
import { checkEntry } from './entry.ts';
import { getRole, getStaticRole, ROLE_FIELDS, ROLES, type Role, refuseDuplicateName } from './role.ts';

type Call = Context<typeof databaseRole>;

async function update(call: Call): Promise<Response> {
  const { view, fields, env } = call;
  const { name } = fields;
  refuseDuplicateName(await getStaticRole(view, name));
  const old = await getRole(view, name);
  const credential = changedCredential(env, fields, old?.credential);
  const role: Role = { name, ...withGiven(ROLE_FIELDS, old, call), credential };
  if (role.connection === '') throw badRequest('database name is required');
  checkDuration('default_ttl', role.ttlMs);
  checkDuration('max_ttl', role.maxTtlMs);
  checkEntry(call, role, old);
  // An external plugin has placeholders of its own.
  if (role.credential.type !== 'rsa_private_key' && !(await getConnection(view, role.connection))?.external) {
    checkPlaceholders('creation_statements', fields.creation_statements, PLACEHOLDERS.creation);
    checkPlaceholders('renew_statements', fields.renew_statements, PLACEHOLDERS.renewal);
    checkPlaceholders('revocation_statements', fields.revocation_statements, PLACEHOLDERS.revocation);
    checkPlaceholders('rollback_statements', fields.rollback_statements, PLACEHOLDERS.revocation);
  }
  const { type, config } = role.credential;
  const losesConnection =
    old !== undefined &&
    old.connection !== role.connection &&
    (await getConnection(view, old.connection)) !== undefined &&
    (await getConnection(view, role.connection)) === undefined;
  const warnings = [
    ...(type === 'client_certificate' ? templateWarnings(env, config.common_name_template) : []),
    ...(losesConnection
      ? [
          `There is no connection ${JSON.stringify(role.connection)}, so this role can no longer create users.`,
        ]
      : []),
  ];
  putJson(view, ROLES + name, role);
  return warnedWith200(warnings);
}

async function read({ view, fields }: Call): Promise<Response> {
  const role = await getRole(view, fields.name);
  if (role === undefined) throw notFound();
  return { data: { ...shownFields(ROLE_FIELDS, role, seconds), ...shownCredential(role.credential) } };
}

export const roleRoutes = [
  route(databaseRoles, { list: namesIn(ROLES) }),
  route(
    databaseRole,
    { read, update, delete: deleting(({ fields }) => ROLES + fields.name) },
    async ({ view, fields }) => (await getRole(view, fields.name)) !== undefined,
  ),
];
