/**
 * The gRPC service of database plugins: protobuf schemas and conversions. The field numbers are those of dbplugin v5 in Vault's
 * SDK.
 */
import { CREDENTIAL_TYPES, type NewPluginUser, type PluginUserChange } from '@holdfast/core/base/plugins';
import type { Encodable } from '../../libraries/protobuf.ts';
import { STRUCT } from './struct.ts';
import { EMPTY, TEXT, TEXTS, TIME, writeTime } from './values.ts';

const NAMES = { displayName: [1, 'string'], roleName: [2, 'string'] } as const;
const USER = {
  names: [1, () => NAMES],
  password: [2, 'string'],
  expiresAt: [3, () => TIME],
  statements: [4, () => TEXTS],
  rollbackStatements: [5, () => TEXTS],
  credentialType: [6, 'int'],
  publicKey: [7, 'bytes'],
  subject: [8, 'string'],
} as const;

const PASSWORD = { value: [1, 'string'], statements: [2, () => TEXTS] } as const;
const PUBLIC_KEY = { value: [1, 'bytes'], statements: [2, () => TEXTS] } as const;
const EXPIRATION = { value: [1, () => TIME], statements: [2, () => TEXTS] } as const;
const CHANGE = {
  username: [1, 'string'],
  password: [2, () => PASSWORD],
  expiration: [3, () => EXPIRATION],
  publicKey: [4, () => PUBLIC_KEY],
  credentialType: [5, 'int'],
  selfManagedPassword: [6, 'string'],
} as const;

export const DATABASE = {
  initialize: {
    path: '/dbplugin.v5.Database/Initialize',
    request: { config: [1, () => STRUCT], verifies: [2, 'bool'] },
    reply: { config: [1, () => STRUCT] },
  },
  newUser: { path: '/dbplugin.v5.Database/NewUser', request: USER, reply: TEXT },
  updateUser: { path: '/dbplugin.v5.Database/UpdateUser', request: CHANGE, reply: EMPTY },
  deleteUser: {
    path: '/dbplugin.v5.Database/DeleteUser',
    request: { username: [1, 'string'], statements: [2, () => TEXTS] },
    reply: EMPTY,
  },
  type: { path: '/dbplugin.v5.Database/Type', request: EMPTY, reply: TEXT },
  close: { path: '/dbplugin.v5.Database/Close', request: EMPTY, reply: EMPTY },
} as const;

export function writeUser({ displayName, roleName, ...user }: NewPluginUser): Encodable<typeof USER> {
  return {
    ...user,
    names: { displayName, roleName },
    expiresAt: writeTime(user.expiresAt),
    statements: { texts: user.statements },
    rollbackStatements: { texts: user.rollbackStatements },
    credentialType: CREDENTIAL_TYPES.indexOf(user.credentialType ?? 'password'),
  };
}

export function writeChange(change: PluginUserChange): Encodable<typeof CHANGE> {
  const { password, publicKey, expiration } = change;
  return {
    ...change,
    password: password && { value: password.value, statements: { texts: password.statements } },
    publicKey: publicKey && { value: publicKey.value, statements: { texts: publicKey.statements } },
    expiration: expiration && {
      value: writeTime(expiration.value),
      statements: { texts: expiration.statements },
    },
    credentialType: CREDENTIAL_TYPES.indexOf(change.credentialType ?? 'password'),
  };
}
