/** Auth methods that `login` knows by type. */

import type { Client } from '../../client/client.ts';
import type { Secret } from '../../client/secret.ts';
import type { BaseCall } from '../../command.ts';
import { approleMethod } from './approle.ts';
import { awsMethod } from './aws.ts';
import { certMethod } from './cert.ts';
import { githubMethod } from './github.ts';
import { jwtMethod, kubernetesMethod } from './jwt.ts';
import { ldapMethod } from './ldap.ts';
import { oidcMethod } from './oidc.ts';
import { tokenMethod } from './token.ts';
import { userpassMethod } from './userpass.ts';

export type LoginRequest = {
  readonly call: BaseCall;
  readonly client: Client;
  /** The K=V arguments. */
  readonly config: ReadonlyMap<string, string>;
  /** Where the method is mounted, without slashes at the ends. */
  readonly mount: string;
};

export type LoginMethod = {
  /** The help text. `{program}` is replaced by the name that the program was invoked by. */
  readonly help: string;
  /** Throws RequestError or Failure. */
  login(request: LoginRequest): Promise<Secret>;
};

export const loginMethods: Readonly<Record<string, LoginMethod>> = {
  approle: approleMethod,
  aws: awsMethod,
  cert: certMethod,
  github: githubMethod,
  jwt: jwtMethod,
  kubernetes: kubernetesMethod,
  ldap: ldapMethod,
  oidc: oidcMethod,
  token: tokenMethod,
  userpass: userpassMethod,
};
