/** The converter of each type of mount. */

import type { MountEntry } from '../../model/mounts/mount.ts';
import type { Converter } from '../contract/converter.ts';
import { approleConverter } from './auth/approle.ts';
import { awsAuthConverter } from './auth/aws.ts';
import { certConverter } from './auth/cert.ts';
import { githubConverter } from './auth/github.ts';
import { jwtConverter } from './auth/jwt.ts';
import { kubernetesConverter } from './auth/kubernetes.ts';
import { ldapAuthConverter } from './auth/ldap.ts';
import { userpassConverter } from './auth/userpass.ts';
import { awsEngineConverter } from './engines/aws.ts';
import { databaseConverter } from './engines/database.ts';
import { kvConverter } from './engines/kv.ts';
import { ldapEngineConverter } from './engines/ldap.ts';
import { pkiConverter } from './engines/pki/converter.ts';
import { sshConverter } from './engines/ssh.ts';
import { totpConverter } from './engines/totp.ts';
import { transitConverter } from './engines/transit.ts';
import { identityConverter } from './identity/identity.ts';
import { systemConverter } from './system/system.ts';
import { tokenConverter } from './tokens/converter.ts';
import { cubbyholeConverter } from './tokens/cubbyhole.ts';

const BUILT_IN: Readonly<Record<string, Converter>> = {
  identity: identityConverter,
  system: systemConverter,
  token: tokenConverter,
  cubbyhole: cubbyholeConverter,
};

const ENGINES: Readonly<Record<string, Converter>> = {
  kv: kvConverter,
  aws: awsEngineConverter,
  database: databaseConverter,
  ldap: ldapEngineConverter,
  openldap: ldapEngineConverter,
  pki: pkiConverter,
  ssh: sshConverter,
  totp: totpConverter,
  transit: transitConverter,
};

const AUTH_METHODS: Readonly<Record<string, Converter>> = {
  approle: approleConverter,
  aws: awsAuthConverter,
  cert: certConverter,
  github: githubConverter,
  jwt: jwtConverter,
  kubernetes: kubernetesConverter,
  ldap: ldapAuthConverter,
  oidc: jwtConverter,
  userpass: userpassConverter,
};

/** Returns the converter of a mount type, or undefined if Holdfast does not support it. */
export function converterOf({ table, type }: Pick<MountEntry, 'table' | 'type'>): Converter | undefined {
  const tables = [BUILT_IN, table === 'auth' ? AUTH_METHODS : ENGINES];
  return tables.find((converters) => Object.hasOwn(converters, type))?.[type];
}
