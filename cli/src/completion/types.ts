/** Types that can be enabled, for completion. A test compares them with what the server has. */
import { loginMethods } from '../commands/login/methods.ts';

/** With `kv-v2`, which is short for a kv engine of version 2. */
export const ENGINE_TYPES: readonly string[] = [
  'aws',
  'database',
  'kv',
  'kv-v2',
  'ldap',
  'openldap',
  'pki',
  'ssh',
  'totp',
  'transit',
];

/** Of `login -method`. */
export const LOGIN_TYPES: readonly string[] = Object.keys(loginMethods);

/** The method for tokens is always there. */
export const AUTH_TYPES: readonly string[] = LOGIN_TYPES.filter((type) => type !== 'token');
