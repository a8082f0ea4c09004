/** The endpoints that generate, list, look up and destroy a role's secret IDs, by value or by accessor. */

import {
  approleCustomSecretId,
  approleSecretId,
  approleSecretIdAccessorDestroy,
  approleSecretIdAccessorLookup,
  approleSecretIdDestroy,
  approleSecretIdLookup,
} from '@holdfast/api/endpoints/approle';
import { displayTime } from '../../../base/as-migrated.ts';
import { fromBase64Lines, tryText } from '../../../base/bytes.ts';
import { uuid } from '../../../base/ids.ts';
import { tryParseJson } from '../../../base/json.ts';
import { JSON_KEYS_MAX } from '../../../base/limits.ts';
import { badRequest, errorList, Refusal } from '../../../base/refusal.ts';
import { type StepMeter, stepMeter } from '../../../base/step-meter.ts';
import { seconds, ZERO_TIME } from '../../../base/time.ts';
import { type Context, type Route, route, withSubject } from '../../../model/logical/context.ts';
import { shownFields } from '../../../model/logical/field-table.ts';
import { pageOf } from '../../../model/logical/page.ts';
import { type Json, NO_CONTENT, type Response } from '../../../model/logical/request.ts';
import type { Subject } from '../../../model/logical/subject.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import { BY_ACCESSOR, BY_SECRET_ID, destroying } from './destroy.ts';
import { checkDuration, checkRanges, checkWithin } from './options.ts';
import { checkCredential, getRole, keyedHash, noSuchRole, type Role } from './role.ts';
import {
  addSecretId,
  findByAccessor,
  findSecretId,
  listAccessors,
  SECRET_ID_FIELDS,
  type SecretId,
  secretIdsOf,
  subjectOfSecretIds,
  unknownAccessor,
} from './secret-id.ts';

type SecretIdFields = Omit<Context<typeof approleCustomSecretId>['fields'], 'secret_id'>;

type Call = Omit<Context, 'fields'> & { readonly fields: { readonly role_name: string } };
type CreateCall = Omit<Context, 'fields'> & { readonly fields: SecretIdFields };

const destroy = destroying<typeof approleSecretIdDestroy>(BY_SECRET_ID, (call) => [
  call,
  required('secret_id', call.fields.secret_id),
]);

const destroyAccessor = destroying<typeof approleSecretIdAccessorDestroy>(BY_ACCESSOR, (call) => [
  call,
  required('secret_id_accessor', call.fields.secret_id_accessor),
]);

export const secretIdRoutes: readonly Route[] = [
  route(approleSecretId, {
    update: (call) => createSecretId(call, uuid(call.env.entropy)),
    list: async (call) => {
      const { role, ids } = await roleOf(call, 400);
      return { data: { keys: await listAccessors(ids, role, pageOf(call.fields)) } };
    },
  }),
  route(approleCustomSecretId, {
    update: (call) => createSecretId(call, required('secret_id', call.fields.secret_id)),
  }),
  route(approleSecretIdLookup, {
    update: async (call) => {
      const text = required('secret_id', call.fields.secret_id);
      const { role, ids } = await roleOf(call, 400);
      const found = await findSecretId(ids, call.env, role, text);
      return found === undefined ? NO_CONTENT : { data: shown(found.secretId) };
    },
  }),
  route(approleSecretIdDestroy, { update: destroy, delete: destroy }),
  route(approleSecretIdAccessorLookup, {
    update: async (call) => {
      const accessor = required('secret_id_accessor', call.fields.secret_id_accessor);
      // Terraform drops a secret id of a deleted role from its state only after Vault's 500.
      const { role, ids } = await roleOf(call, 500);
      const found = await findByAccessor(ids, call.env, role, accessor);
      // A response rather than an error, as in Vault: clients look for the text in its data.
      return found === undefined
        ? { status: 404, data: { error: unknownAccessor(accessor) } }
        : { data: shown(found.secretId) };
    },
  }),
  route(approleSecretIdAccessorDestroy, { update: destroyAccessor, delete: destroyAccessor }),
].map((one) => withSubject(one, subject));

/**
 * Returns whether a request concerns local or shared data, which decides whether a performance secondary serves it or forwards
 * it.
 */
async function subject({ view, fields }: Call): Promise<Subject> {
  return subjectOfSecretIds(await getRole(view, fields.role_name));
}

function required(field: string, given: string | undefined): string {
  if (given === undefined || given === '') throw badRequest(`missing ${field}`);
  checkCredential(field, given);
  return given;
}

/** Returns the role in the path and the storage of its secret IDs. Throws Refusal with `status` if there is no such role. */
async function roleOf(
  call: Call,
  status: 400 | 404 | 500,
): Promise<{ readonly role: Role; readonly ids: Tx }> {
  const role = await getRole(call.view, call.fields.role_name);
  if (role === undefined) {
    const why = noSuchRole(call.fields.role_name);
    throw new Refusal(status, status === 500 ? errorList([why]) : why);
  }
  return { role, ids: secretIdsOf(call, role) };
}

async function createSecretId(call: CreateCall, text: string): Promise<Response> {
  const { env, maxLeaseTtlMs } = call;
  const { role, ids } = await roleOf(call, 404);
  if (!role.bindSecretId) throw badRequest('bind_secret_id is not set on the role');
  const now = env.clock.now();
  const wanted = requestedSettings(call.fields, role, stepMeter(call.request.charge));
  const ttlMs = Math.min(wanted.ttlMs, maxLeaseTtlMs);
  const secretId: SecretId = {
    ...wanted,
    accessor: uuid(env.entropy),
    creationTime: now,
    lastUpdatedTime: now,
    ...(ttlMs > 0 && { expirationTime: now + ttlMs }),
  };
  if (!(await addSecretId(ids, env, role, { hash: keyedHash(env, role.key, text), secretId }))) {
    throw badRequest('failed to store secret_id: SecretID is already registered');
  }
  return {
    data: {
      secret_id: text,
      secret_id_accessor: secretId.accessor,
      secret_id_num_uses: secretId.numUses,
      secret_id_ttl: seconds(ttlMs),
    },
    wrappedAccessor: secretId.accessor,
  };
}

/** Returns the requested settings of a secret ID. Throws Refusal 400 if they exceed the role's limits. */
function requestedSettings(
  fields: SecretIdFields,
  role: Role,
  spend: StepMeter,
): Pick<SecretId, 'numUses' | 'ttlMs' | 'metadata' | 'cidrList' | 'tokenBoundCidrs'> {
  const { cidr_list: cidrList = [], token_bound_cidrs: tokenBoundCidrs = [] } = fields;
  checkRanges('CIDR blocks', cidrList);
  checkWithin(cidrList, role.secretIdBoundCidrs, spend);
  checkRanges('token CIDR blocks', tokenBoundCidrs);
  checkWithin(tokenBoundCidrs, role.token.boundCidrs, spend);
  const { num_uses: numUses = role.secretIdNumUses, ttl: ttlMs = role.secretIdTtlMs } = fields;
  if (numUses < 0) throw badRequest('num_uses cannot be negative');
  if (exceeds(numUses, role.secretIdNumUses)) {
    throw badRequest("num_uses cannot be higher than the role's secret_id_num_uses");
  }
  checkDuration('ttl', ttlMs);
  if (exceeds(ttlMs, role.secretIdTtlMs)) {
    throw badRequest("ttl cannot be longer than the role's secret_id_ttl");
  }
  return { numUses, ttlMs, metadata: parseMetadata(fields.metadata ?? ''), cidrList, tokenBoundCidrs };
}

/** Whether `requested` exceeds `limit`; 0 means unlimited for both. */
function exceeds(requested: number, limit: number): boolean {
  return limit > 0 && (requested === 0 || requested > limit);
}

function shown(secretId: SecretId): Json {
  return {
    ...shownFields(SECRET_ID_FIELDS, secretId),
    creation_time: displayTime(secretId, 'creationTime'),
    expiration_time: displayTime(secretId, 'expirationTime') ?? ZERO_TIME,
    last_updated_time: displayTime(secretId, 'lastUpdatedTime'),
  };
}

/**
 * Parses a JSON object of strings, or `name=value,name=value`, either optionally in base64. Throws Refusal 400 with Vault's
 * message for anything else.
 */
export function parseMetadata(given: string): Readonly<Record<string, string>> {
  const trimmed = given.trim();
  if (trimmed === '') return {};
  const input = tryText(fromBase64Lines(trimmed)) ?? trimmed;
  // The limit on a body's values holds for those in a string too.
  if (input.split(',', JSON_KEYS_MAX + 1).length > JSON_KEYS_MAX)
    throw unparsable(`it has more than ${JSON_KEYS_MAX} commas`);
  const metadata = input.startsWith('{') ? objectOf(input) : pairsOf(input);
  for (const [name, value] of Object.entries(metadata)) {
    if (name !== '' && value === '') throw unparsable(`invalid value for key "${name}"`);
  }
  return metadata;
}

function unparsable(why: string): Error {
  return badRequest(`failed to parse metadata: failed to parse the input: ${why}`);
}

function objectOf(input: string): Readonly<Record<string, string>> {
  const parsed = tryParseJson(input);
  if (parsed === undefined) throw unparsable('invalid JSON object');
  const entries = Object.entries(parsed as object).map(([name, value]) => [name, value ?? '']);
  if (entries.some(([, value]) => typeof value !== 'string')) {
    throw unparsable('the values of the JSON object must be strings');
  }
  return Object.fromEntries(entries);
}

function pairsOf(input: string): Readonly<Record<string, string>> {
  const pairs = input
    .split(',')
    .map((pair) => pair.trim())
    .filter((pair) => pair !== '')
    .map((pair) => {
      const at = pair.indexOf('=');
      if (at < 0) throw unparsable('invalid <key,value> format');
      const [name, value] = [pair.slice(0, at).trim(), pair.slice(at + 1).trim()];
      if (name === '' || value === '') {
        throw unparsable(`invalid <key,value> pair: key: "${name}" value: "${value}"`);
      }
      return [name, value];
    });
  return Object.fromEntries(pairs);
}
