/** static-roles/{name} and static-creds/{name}. A role is stored before its first key is created, so the job can finish it. */

import { awsStaticCreds, awsStaticRole, awsStaticRoles } from '@holdfast/api/endpoints/aws';
import { displayTime } from '../../../base/as-migrated.ts';
import { AwsFailure } from '../../../base/aws.ts';
import { badRequest, notFound } from '../../../base/refusal.ts';
import { type Context, route } from '../../../model/logical/context.ts';
import { type ExternalContext, withExternalCall } from '../../../model/logical/external-call.ts';
import { type Entry, shownFields, withGiven } from '../../../model/logical/field-table.ts';
import { namesIn } from '../../../model/logical/page.ts';
import { type Response, warnedWith200 } from '../../../model/logical/request.ts';
import { putJson } from '../../../storage/barrier/json-entry.ts';
import { getPlan, setPlan } from '../../accounts/agenda.ts';
import { explained, refusedAs } from '../../accounts/aws-iam.ts';
import { getRootKey } from '../../accounts/aws-root-key.ts';
import { failure } from '../../accounts/failure.ts';
import { exclusively } from '../../accounts/locks.ts';
import { seconds } from '../../accounts/schedule.ts';
import { currentEpoch } from '../../accounts/seed.ts';
import { checkName, checkSize } from './entry.ts';
import {
  getStaticKey,
  getStaticRole,
  refuseSharedUser,
  retireRole,
  STATIC_KEYS,
  STATIC_ROLE_FIELDS,
  STATIC_ROLES,
  type StaticKey,
  type StaticRole,
} from './static-role.ts';
import { deleteRetired, inspect, rotateStatic } from './static-rotation.ts';

type Call = Context<typeof awsStaticRole>;
type Fields = Call['fields'];

const PERIOD_MS_MIN = 60_000;
/** The job takes over an unfinished role after this time, once its request has released the lock. */
const UNFINISHED_MS = 35_000;

/** Applies a request's fields to a role. Throws Refusal 400 for invalid values. */
function updatedRole(fields: Fields, old: StaticRole | undefined): Entry<typeof STATIC_ROLE_FIELDS> {
  const role = withGiven(STATIC_ROLE_FIELDS, old, { fields });
  checkName({}, fields.name, old);
  checkSize(fields);
  if (role.username === '') throw badRequest('missing "username" parameter');
  if ((old ?? fields.rotation_period) === undefined) throw badRequest('missing "rotation_period" parameter');
  if (role.periodMs < PERIOD_MS_MIN)
    throw badRequest('role rotation period out of range: must be greater than 60.00 seconds');
  if ((role.assumeRoleArn === '') !== (role.sessionName === ''))
    throw badRequest('assume_role_arn and assume_role_session_name must be set together');
  if (role.externalId !== '' && role.assumeRoleArn === '')
    throw badRequest('external_id needs an assume_role_arn');
  return role;
}

async function write(fields: Fields, external: ExternalContext): Promise<StaticRole> {
  const { name } = fields;
  const { clock } = external.env;
  const [old, key] = await external.read((view) =>
    Promise.all([getStaticRole(view, name), getStaticKey(view, name)]),
  );
  const wanted = updatedRole(fields, old);
  if (fields.access_key || fields.secret_key)
    return importKey(fields, { priorKeyIds: [], userId: '', ...old, ...wanted }, external);
  const inspected = () =>
    inspect(external, wanted, old?.userId).catch(
      explained(`unable to validate username "${wanted.username}"`),
    );
  if (old !== undefined && key !== undefined) {
    const ofUser = ['username', 'assumeRoleArn', 'sessionName', 'externalId'] as const;
    if (ofUser.some((field) => wanted[field] !== old[field])) await inspected();
    const expireTime = wanted.periodMs === old.periodMs ? key.expireTime : clock.now() + wanted.periodMs;
    return external.write(async (view) => {
      putJson(view, STATIC_ROLES + name, { ...old, ...wanted });
      putJson(view, STATIC_KEYS + name, { ...key, expireTime });
      if (expireTime !== key.expireTime) await setPlan(view, `static/${name}`, { time: expireTime });
      return { ...old, ...wanted };
    });
  }
  const user = await inspected();
  const role = {
    ...wanted,
    userId: user.userId,
    priorKeyIds: old?.priorKeyIds ?? user.keys.map(({ id }) => id),
  };
  await external.write(async (view) => {
    await refuseSharedUser(view, name, role);
    putJson(view, STATIC_ROLES + name, role);
    await setPlan(view, `static/${name}`, { time: clock.now() + UNFINISHED_MS });
  });
  await rotateStatic(external, name, role, user).catch(async (error: unknown) => {
    if (old === undefined && error instanceof AwsFailure && error.kind !== 'lost')
      await external.write((view) => retireRole(view, name));
    explained(`failed to create an access key for "${role.username}"`)(error);
  });
  return role;
}

/** Imports a key that another server created. The first rotation checks the user, and spares a newer key of that server. */
function importKey(fields: Fields, known: StaticRole, external: ExternalContext): Promise<StaticRole> {
  const { name, access_key: accessKeyId, secret_key: secretAccessKey, id: userId = known.userId } = fields;
  if (!accessKeyId || !secretAccessKey || !userId)
    throw badRequest('access_key, secret_key and id must be set together');
  if (known.userId !== '' && userId !== known.userId)
    throw badRequest('the role manages an IAM user with another id: delete it first');
  const role = { ...known, userId };
  const time = external.env.clock.now();
  const key: StaticKey = {
    keys: { accessKeyId, secretAccessKey },
    time,
    expireTime: time + role.periodMs,
    epoch: '',
    importEpoch: currentEpoch(external),
  };
  return external.write(async (view) => {
    if ((await getRootKey(view)).keys.accessKeyId === accessKeyId)
      throw badRequest('access_key is that of config/root: use config/rotate-root for it');
    await refuseSharedUser(view, name, role);
    putJson(view, STATIC_ROLES + name, role);
    putJson(view, STATIC_KEYS + name, key);
    await setPlan(view, `static/${name}`, { time: key.expireTime });
    return role;
  });
}

/** Deletes the role, even while AWS is down. Returns any warnings. */
async function remove(name: string, external: ExternalContext): Promise<readonly string[]> {
  const retired = await external.write((view) => retireRole(view, name));
  try {
    if (retired !== undefined) await deleteRetired(external, retired);
    return [];
  } catch (error) {
    if (!(error instanceof AwsFailure)) throw error;
    return [`The access key ${retired} is still valid, and its deletion will be retried: ${error.message}`];
  }
}

function shown(name: string, role: StaticRole): Response {
  return { data: { ...shownFields(STATIC_ROLE_FIELDS, role, seconds), id: role.userId, name } };
}

async function readCreds({ view, fields: { name } }: Context<typeof awsStaticCreds>): Promise<Response> {
  if ((await getStaticRole(view, name)) === undefined) throw notFound();
  const key = await getStaticKey(view, name);
  const error = (await getPlan(view, `static/${name}`))?.error;
  if (key === undefined) throw failure(`the role has no access key yet: ${error ?? 'try again shortly'}`);
  const { accessKeyId: access_key, secretAccessKey: secret_key } = key.keys;
  return {
    data: { access_key, expiration: displayTime(key, 'expireTime'), secret_key },
    warnings: error ? [`The rotation of this key is failing: ${error}`] : [],
  };
}

export const staticRoutes = [
  route(awsStaticRoles, { list: namesIn(STATIC_ROLES) }),
  route(awsStaticRole, {
    async read({ view, fields: { name } }) {
      const role = await getStaticRole(view, name);
      if (role === undefined) throw notFound();
      return shown(name, role);
    },
    update: withExternalCall({
      prepare: async ({ fields }: Call) => fields,
      call: (fields, external) =>
        exclusively(external, `static/${fields.name}`, () => write(fields, external)).catch(
          refusedAs(failure),
        ),
      handle: async ({ fields }, role) => shown(fields.name, role),
    }),
    delete: withExternalCall({
      prepare: async ({ fields }: Call) => fields.name,
      call: (name, external) => exclusively(external, `static/${name}`, () => remove(name, external)),
      handle: async (_call, warnings) => warnedWith200(warnings),
    }),
  }),
  route(awsStaticCreds, { read: readCreds }),
];
