/** The implementation of each type in api/src/backend-types.ts, and the backends that run external plugins. */

import type { Backend } from '../model/logical/backend.ts';
import { approleBackend } from './auth/approle/backend.ts';
import { awsAuthBackend } from './auth/aws/backend.ts';
import { certBackend } from './auth/cert/backend.ts';
import { githubBackend } from './auth/github/backend.ts';
import { jwtBackend, oidcBackend } from './auth/jwt/backend.ts';
import { kubernetesBackend } from './auth/kubernetes/backend.ts';
import { ldapAuthBackend } from './auth/ldap/backend.ts';
import { tokenBackend } from './auth/token/backend.ts';
import { userpassBackend } from './auth/userpass/backend.ts';
import { awsBackend } from './engines/aws/backend.ts';
import { cubbyholeBackend } from './engines/cubbyhole/backend.ts';
import { databaseBackend } from './engines/database/backend.ts';
import { identityBackend } from './engines/identity/backend.ts';
import { kvBackend } from './engines/kv/backend.ts';
import { ldapBackend, openldapBackend } from './engines/ldap/backend.ts';
import { pkiBackend } from './engines/pki/backend.ts';
import { sshBackend } from './engines/ssh/backend.ts';
import { totpBackend } from './engines/totp/backend.ts';
import { transitBackend } from './engines/transit/backend.ts';
import { externalAuthBackend, externalEngineBackend } from './plugins/backend.ts';

/** All backends, sorted by kind and name. */
export const BACKENDS: readonly Backend[] = [
  approleBackend,
  awsAuthBackend,
  certBackend,
  externalAuthBackend,
  githubBackend,
  jwtBackend,
  kubernetesBackend,
  ldapAuthBackend,
  oidcBackend,
  tokenBackend,
  userpassBackend,
  awsBackend,
  cubbyholeBackend,
  databaseBackend,
  externalEngineBackend,
  identityBackend,
  kvBackend,
  ldapBackend,
  openldapBackend,
  pkiBackend,
  sshBackend,
  totpBackend,
  transitBackend,
];
