/** identity/mfa/method and identity/mfa/method/totp. */

import type { Fields } from '@holdfast/api';
import { mfaMethod, mfaMethods, mfaTotpMethod, mfaTotpMethods } from '@holdfast/api/endpoints/identity-mfa';
import { uuid } from '../../../../base/ids.ts';
import { namespaceId, namespacePath, sameNamespace } from '../../../../base/namespace.ts';
import { badRequest, Refusal } from '../../../../base/refusal.ts';
import { allEnforcements } from '../../../../model/identity/mfa/enforcements.ts';
import {
  allMethods,
  METHODS,
  type MfaMethod,
  type NamespacedMethod,
  type TotpSettings,
  usableMethod,
} from '../../../../model/identity/mfa/methods.ts';
import { type Route, route } from '../../../../model/logical/context.ts';
import { rowsOf, SAME, shownFields, withGiven } from '../../../../model/logical/field-table.ts';
import { type Json, NO_CONTENT, type Response } from '../../../../model/logical/request.ts';
import { inAncestors } from '../../../../model/namespaces/lineage.ts';
import { putJson } from '../../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../../storage/barrier/store.ts';
import { isAlgorithm, KEY_BYTES_MAX } from '../../totp/key.ts';
import { newSecret } from './new-secret.ts';
import type { MfaCall } from './passcode.ts';

type Given = Fields<typeof mfaTotpMethods>;

const field = rowsOf(mfaTotpMethods.fields);

/** The `vault` names are those of the protobuf schema. */
export const METHOD_FIELDS = {
  issuer: field('issuer', { vault: SAME }),
  keyBytes: field('key_size', { vault: 'keyBytes' }),
  qrPixels: field('qr_size', { vault: 'qrPixels' }),
  attemptsMax: field('max_validation_attempts', {
    vault: 'attemptsMax',
    parse: (count) => count || mfaTotpMethods.fields.max_validation_attempts.default,
  }),
  selfEnrollment: field('enable_self_enrollment', { vault: 'selfEnrollment' }),
};

/** The maximum number of methods. A list reads all of them in one transaction. */
const METHODS_MAX = 1024;
const TEXT_LENGTH_MAX = 256;

export function namespaceFields({ namespace }: Pick<ReadTx, 'namespace'>): Json {
  return { namespace_id: namespaceId(namespace), namespace_path: namespacePath(namespace) };
}

export const methodRoutes: readonly Route[] = [
  route(mfaMethods, { list }),
  route(mfaMethod, { read }),
  route(mfaTotpMethods, {
    list,
    async update(call) {
      const { tx, env, fields } = call;
      const named = (await allMethods(tx)).find(({ name }) => name !== '' && name === fields.method_name);
      const id = named?.id ?? uuid(env.entropy);
      await writeMethod(call, id, fields);
      return { data: { method_id: id } };
    },
  }),
  route(mfaTotpMethod, {
    read,
    async update(call) {
      const { tx, fields } = call;
      if ((await ownMethod(tx, fields.method_id)) === undefined)
        throw new Refusal(404, 'there is no MFA method with this ID');
      await writeMethod(call, fields.method_id, fields);
      return NO_CONTENT;
    },
    async delete({ tx, fields }) {
      if ((await ownMethod(tx, fields.method_id)) !== undefined) await deleteMethod(tx, fields.method_id);
      return NO_CONTENT;
    },
  }),
];

/** Creates the method `id`, or replaces its settings. */
export async function writeMethod({ tx, env }: MfaCall, id: string, given: Given): Promise<void> {
  const before = await ownMethod(tx, id);
  const name = given.method_name || (before?.name ?? '');
  const method = { id, name, ...settingsOf(given) };
  // Settings whose QR code cannot be drawn are refused now, and not at each enrollment.
  await newSecret(env, method, id);
  await saveMethod(tx, method);
}

/** Refusal 400 when another method has the name. */
export async function saveMethod(tx: Tx, method: MfaMethod): Promise<void> {
  const others = (await allMethods(tx)).filter(({ id }) => id !== method.id);
  if (method.name !== '' && others.some(({ name }) => name === method.name))
    throw badRequest(`a login MFA method configuration with the method name ${method.name} already exists`);
  if (others.length >= METHODS_MAX) throw badRequest(`the limit of ${METHODS_MAX} MFA methods is reached`);
  putJson(tx, METHODS + method.id, method);
}

/** Refusal 400 while an enforcement uses it. */
export async function deleteMethod(tx: Tx, id: string): Promise<void> {
  const user = (await allEnforcements(tx)).find(({ methodIds }) => methodIds.includes(id));
  if (user !== undefined)
    throw badRequest(
      `methodID is still used by an enforcement configuration with ID: ${user.id} (${user.name})`,
    );
  tx.delete(METHODS + id);
}

/** Refusal 400 for a method of an ancestor. */
async function ownMethod(tx: ReadTx, id: string): Promise<MfaMethod | undefined> {
  const method = await usableMethod(tx, id);
  if (method === undefined || sameNamespace(method.namespace, tx.namespace)) return method;
  throw badRequest('request namespace does not match method namespace');
}

async function read(call: { tx: ReadTx; fields: { method_id: string } }): Promise<Response> {
  const method = await usableMethod(call.tx, call.fields.method_id);
  return method === undefined ? {} : { data: shown(method) };
}

async function list({ tx }: { tx: ReadTx }): Promise<Response> {
  const infos: Record<string, Json> = {};
  for (const namespaceTx of [...(await inAncestors(tx)), tx]) {
    for (const method of await allMethods(namespaceTx))
      infos[method.id] ??= shown({ ...method, namespace: namespaceTx.namespace });
  }
  return { data: { keys: Object.keys(infos), key_info: infos } };
}

function shown(method: NamespacedMethod): Json {
  const { algorithm, digits, id, name, skew, periodSeconds: period } = method;
  return {
    ...{ algorithm, digits, id, name, period, skew, type: 'totp' },
    ...shownFields(METHOD_FIELDS, method),
    ...namespaceFields(method),
  };
}

export function totpSettingsOf(given: Pick<Given, 'period' | 'algorithm' | 'digits' | 'skew'>): TotpSettings {
  const { algorithm, digits, skew } = given;
  const periodSeconds = Math.floor(given.period / 1000);
  if (!isAlgorithm(algorithm)) throw badRequest('unrecognized algorithm');
  if (digits !== 6 && digits !== 8) throw badRequest('digits can only be 6 or 8');
  if (periodSeconds <= 0) throw badRequest('period must be greater than zero');
  if (skew !== 0 && skew !== 1) throw badRequest('skew must be 0 or 1');
  return { periodSeconds, algorithm, digits, skew };
}

function settingsOf(given: Given): Omit<MfaMethod, 'id' | 'name'> {
  const settings = { ...totpSettingsOf(given), ...withGiven(METHOD_FIELDS, undefined, { fields: given }) };
  const { issuer, keyBytes, qrPixels, attemptsMax } = settings;
  if (keyBytes <= 0) throw badRequest('key_size must be greater than zero');
  if (keyBytes > KEY_BYTES_MAX) throw badRequest(`key_size must be at most ${KEY_BYTES_MAX}`);
  if (qrPixels < 0) throw badRequest('qr_size must not be negative');
  if (issuer === '') throw badRequest('issuer must be set');
  if (attemptsMax < 0) throw badRequest('max_validation_attempts must be greater than zero');
  for (const name of ['issuer', 'method_name'] as const) {
    if ((given[name] ?? '').length > TEXT_LENGTH_MAX)
      throw badRequest(`${name} is longer than ${TEXT_LENGTH_MAX} characters`);
  }
  return settings;
}
