/**
 * identity/oidc/key and identity/oidc/key/{name}/rotate. A named key signs identity tokens. It holds two key pairs: the current
 * one, and the one that signs after the next rotation.
 */

import {
  identityOidcKey,
  identityOidcKeyRotate,
  identityOidcKeys,
} from '@holdfast/api/endpoints/identity-oidc';
import { badRequest } from '../../../../base/refusal.ts';
import { type Context, type Route, route } from '../../../../model/logical/context.ts';
import { checkDuration } from '../../../../model/logical/duration.ts';
import { withExternalCall } from '../../../../model/logical/external-call.ts';
import { type Entry, shownFields, withGiven } from '../../../../model/logical/field-table.ts';
import { NO_CONTENT } from '../../../../model/logical/request.ts';
import type { ReadTx } from '../../../../storage/barrier/store.ts';
import { seconds } from '../../../accounts/schedule.ts';
import { checkPlainName } from '../name.ts';
import {
  bothPairs,
  checkUnused,
  DEFAULT_KEY_NAME,
  deleteNamedKey,
  generatePairs,
  getNamedKey,
  KEY_FIELDS,
  KEY_USERS,
  listNamedKeys,
  type NamedKey,
  onePair,
  putNamedKey,
  replacePairs,
  rotated,
  usersOfKey,
} from './named-key.ts';
import { clients } from './provider/entries.ts';
import { getRole } from './role-entry.ts';

const ROTATION_PERIOD_MS_MIN = 60_000;
const VERIFICATION_PERIODS_MAX = 10;

export const oidcKeyRoutes: readonly Route[] = [
  route(identityOidcKeys, {
    list: async ({ tx }) => ({ data: { keys: await listNamedKeys(tx) } }),
  }),
  route(
    identityOidcKey,
    {
      read: async ({ tx, fields }) => {
        const key = await getNamedKey(tx, fields.name);
        return key === undefined ? {} : { data: shownFields(KEY_FIELDS, key, seconds) };
      },
      update: withExternalCall({
        prepare: async (call) => {
          const { before, settings } = await changeOf(call);
          return { algorithm: settings.algorithm, count: needsPairs(before, settings) ? 2 : 0 };
        },
        call: generatePairs,
        handle: async (call, generated) => {
          const { before, settings } = await changeOf(call);
          const { tx, env, fields } = call;
          const now = env.clock.now();
          const key: NamedKey = { replaced: [], nextRotation: 0, ...before, ...settings };
          const nextRotation = Math.min(key.nextRotation, now + key.rotationPeriodMs);
          const after = needsPairs(before, settings)
            ? replacePairs(key, bothPairs(generated, settings.algorithm), now)
            : { ...key, nextRotation };
          putNamedKey(tx, fields.name, after);
          return NO_CONTENT;
        },
      }),
      delete: async ({ tx, fields: { name } }) => {
        if (name === DEFAULT_KEY_NAME) throw badRequest(`deletion of key "${name}" not allowed`);
        for (const kind of KEY_USERS) checkUnused('key', name, kind, await usersOfKey(tx, kind, name));
        deleteNamedKey(tx, name);
        return NO_CONTENT;
      },
    },
    async ({ tx, fields }) => (await getNamedKey(tx, fields.name)) !== undefined,
  ),
  route(identityOidcKeyRotate, {
    update: withExternalCall({
      prepare: async ({ tx, fields }) => {
        checkDuration('verification_ttl', fields.verification_ttl ?? 0);
        const { algorithm, pairs } = await keyToRotate(tx, fields.name);
        return { algorithm, count: pairs === undefined ? 2 : 1 };
      },
      call: generatePairs,
      handle: async ({ tx, env, fields }, generated) => {
        const key = await keyToRotate(tx, fields.name);
        const { pairs, algorithm } = key;
        const now = env.clock.now();
        const after =
          pairs === undefined
            ? replacePairs(key, bothPairs(generated, algorithm), now)
            : rotated({ ...key, pairs }, onePair(generated, algorithm), now, fields.verification_ttl);
        putNamedKey(tx, fields.name, after);
        return NO_CONTENT;
      },
    }),
  }),
];

async function keyToRotate(tx: ReadTx, name: string): Promise<NamedKey> {
  const key = await getNamedKey(tx, name);
  if (key === undefined) throw badRequest(`no named key found at "${name}"`);
  return key;
}

type Settings = Entry<typeof KEY_FIELDS>;

async function checkTimes(tx: ReadTx, name: string, settings: Settings): Promise<void> {
  const { rotationPeriodMs, verificationTtlMs } = settings;
  if (rotationPeriodMs < ROTATION_PERIOD_MS_MIN) {
    throw badRequest('rotation_period must be at least one minute');
  }
  checkDuration('verification_ttl', verificationTtlMs);
  if (verificationTtlMs > VERIFICATION_PERIODS_MAX * rotationPeriodMs) {
    throw badRequest('verification_ttl cannot be longer than 10x rotation_period');
  }
  const inUse = (users: string) =>
    badRequest(
      `unable to update key "${name}" because it is currently referenced by one or more ${users} ` +
        `greater than ${Math.floor(verificationTtlMs / 1000)} seconds`,
    );
  for (const role of await usersOfKey(tx, 'role', name)) {
    if (((await getRole(tx, role))?.ttlMs ?? 0) > verificationTtlMs) throw inUse('roles with a token ttl');
  }
  for (const client of await usersOfKey(tx, 'client', name)) {
    if (((await clients.get(tx, client))?.idTokenTtlMs ?? 0) > verificationTtlMs)
      throw inUse('clients with an id_token_ttl');
  }
}

/** Applies a write to a key's settings. Throws Refusal 400 if they are invalid. */
async function changeOf(call: Context<typeof identityOidcKey>) {
  const { tx, fields } = call;
  checkPlainName(fields.name);
  const before = await getNamedKey(tx, fields.name);
  const settings = withGiven(KEY_FIELDS, before, call);
  await checkTimes(tx, fields.name, settings);
  return { before, settings };
}

/**
 * Whether key pairs must be generated: for a new key, or a changed algorithm. The key `default` waits for its first role or
 * client.
 */
function needsPairs(before: NamedKey | undefined, settings: Settings): boolean {
  return before === undefined || (before.pairs !== undefined && before.algorithm !== settings.algorithm);
}
