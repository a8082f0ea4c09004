/**
 * The endpoints that answer from a loaded snapshot: those that show what was stored. One that creates a credential, exports a key or
 * tells whether a credential is valid is left out, because an earlier state would allow what is forbidden today.
 */
import type { Endpoint } from '@holdfast/api';

const READABLE: Readonly<Record<string, RegExp | undefined>> = {
  'kv-v1': /^/,
  'kv-v2': /^/,
  cubbyhole: /^/,
  sys: /^(?:policy|policies\/(?:acl|password))(?:\/\{[^/]+)?$/,
  approle: /^role(?:\/[^/]+)?$/,
  'aws-auth': /^roles?(?:\/|$)/,
  cert: /^certs/,
  github: /^map\//,
  jwt: /^role/,
  kubernetes: /^role/,
  'ldap-auth': /^(?:groups|users)/,
  token: /^roles/,
  userpass: /^users/,
  aws: /^(?:static-)?roles/,
  database: /^(?:roles|static-roles|static-creds)/,
  ldap: /^(?:static-)?role/,
  pki: /^(?:issuers?|keys?|roles)(?:\/[^/]+)?$/,
  ssh: /^(?:roles|issuers?|config\/ca)(?:\/[^/]+)?$/,
  totp: /^keys/,
  transit: /^keys/,
};

export function isReadableInSnapshot({ backend, path }: Endpoint): boolean {
  return READABLE[backend]?.test(path) === true;
}
