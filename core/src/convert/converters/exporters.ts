/** The exporter of each type of mount. It is apart from `converters.ts`, so that a restore loads none of them. */

import { EXTERNAL } from '../../model/mounts/external-plugins.ts';
import type { MountEntry } from '../../model/mounts/mount.ts';
import type { Exporter } from '../contract/exporter.ts';
import { approleExporter } from './auth/approle-export.ts';
import { awsAuthExporter } from './auth/aws-export.ts';
import { certExporter } from './auth/cert-export.ts';
import { githubExporter } from './auth/github-export.ts';
import { jwtExporter } from './auth/jwt-export.ts';
import { kubernetesExporter } from './auth/kubernetes-export.ts';
import { ldapAuthExporter } from './auth/ldap-export.ts';
import { userpassExporter } from './auth/userpass-export.ts';
import { awsEngineExporter } from './engines/aws-export.ts';
import { databaseExporter } from './engines/database-export.ts';
import { kvExporter } from './engines/kv-export.ts';
import { ldapEngineExporter } from './engines/ldap-export.ts';
import { pkiExporter } from './engines/pki/export.ts';
import { sshExporter } from './engines/ssh-export.ts';
import { totpExporter } from './engines/totp-export.ts';
import { transitExporter } from './engines/transit-export.ts';
import { identityExporter } from './identity/identity-export.ts';
import { pluginExporter } from './plugin-export.ts';
import { systemExporter } from './system/system-export.ts';
import { cubbyholeExporter } from './tokens/cubbyhole-export.ts';
import { tokenExporter } from './tokens/export.ts';

const IN_BOTH_TABLES: Readonly<Record<string, Exporter>> = {
  identity: identityExporter,
  system: systemExporter,
  token: tokenExporter,
  cubbyhole: cubbyholeExporter,
  [EXTERNAL]: pluginExporter,
};

const ENGINES: Readonly<Record<string, Exporter>> = {
  kv: kvExporter,
  aws: awsEngineExporter,
  database: databaseExporter,
  ldap: ldapEngineExporter,
  openldap: ldapEngineExporter,
  pki: pkiExporter,
  ssh: sshExporter,
  totp: totpExporter,
  transit: transitExporter,
};

const AUTH_METHODS: Readonly<Record<string, Exporter>> = {
  approle: approleExporter,
  aws: awsAuthExporter,
  cert: certExporter,
  github: githubExporter,
  jwt: jwtExporter,
  kubernetes: kubernetesExporter,
  ldap: ldapAuthExporter,
  oidc: jwtExporter,
  userpass: userpassExporter,
};

/** Returns the exporter of a mount type, or undefined if this version does not know it. */
export function exporterOf({ table, type }: Pick<MountEntry, 'table' | 'type'>): Exporter | undefined {
  const tables = [IN_BOTH_TABLES, table === 'auth' ? AUTH_METHODS : ENGINES];
  return tables.find((exporters) => Object.hasOwn(exporters, type))?.[type];
}
