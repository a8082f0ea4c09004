/** Auth methods that `login` knows by type. */
import { pastedText } from '@holdfast/api/text';
import type { Client } from '../../client/client.ts';
import type { Secret } from '../../client/secret.ts';
import type { BaseCall } from '../../command.ts';
import { variable } from '../../environment.ts';
import { RequestError } from '../../failure.ts';
import { askHidden } from '../../input/hidden.ts';
import { awsMethod } from './aws.ts';
import { jwtMethod, kubernetesMethod } from './jwt.ts';
import { oidcMethod } from './oidc.ts';
import { logIn, valueOrPrompt } from './send-login.ts';
import { tokenMethod } from './token.ts';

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

/** Logging in as a machine, with a role id and a secret id. */
const approleMethod: LoginMethod = {
  help: `
Usage: {program} login -method=approle [CONFIG K=V...]

  Logs in with an AppRole role ID and secret ID. Prompts for the secret ID if
  it is omitted.

      $ {program} login -method=approle role_id=675a50e7... secret_id=@secret-id
      $ {program} login -method=approle role_id=@role-id
      Secret ID (will be hidden):

Configuration:

  role_id=<string>
      The role ID.

  secret_id=<string>
      The secret ID. Use "secret_id=" for roles that do not require one.
`,
  async login({ call, client, config, mount }) {
    const roleId = pastedText(config.get('role_id') ?? '');
    if (roleId === '') throw new RequestError("'role_id' must be specified");
    const isSecretIdOmitted = config.get('secret_id') === '';
    const secretId = isSecretIdOmitted
      ? ''
      : pastedText(await valueOrPrompt(call, 'secret_id', config.get('secret_id'), 'Secret ID'));
    const body = { role_id: roleId, ...(secretId !== '' && { secret_id: secretId }) };
    return logIn(client, `auth/${mount}/login`, body);
  },
};

/** Logging in with a TLS client certificate. */
const certMethod: LoginMethod = {
  help: `
Usage: {program} login -method=cert [CONFIG K=V...]

  Logs in with a TLS client certificate. Set the certificate and its key with
  -client-cert and -client-key, or with VAULT_CLIENT_CERT and
  VAULT_CLIENT_KEY.

      $ {program} login -method=cert -client-cert=cert.pem -client-key=key.pem

Configuration:

  name=<string>
      The role. The default is the first role that trusts the certificate.
`,
  login: ({ client, config, mount }) =>
    logIn(client, `auth/${mount}/login`, { name: config.get('name') ?? '' }),
};

/** Logging in with a personal access token of GitHub. */
const githubMethod: LoginMethod = {
  help: `
Usage: {program} login -method=github [CONFIG K=V...]

  Logs in as a member of a GitHub organization. Prompts for the personal access
  token if it is omitted.

      $ {program} login -method=github
      GitHub Personal Access Token (will be hidden):

Configuration:

  token=<string>
      A personal access token with the scope read:org. The default is the
      variable VAULT_AUTH_GITHUB_TOKEN. Arguments are saved in the shell
      history, so prefer the prompt, "token=-" or "token=@file".
`,
  async login({ call, client, config, mount }) {
    const given = config.get('token') || variable(call.host.env, 'AUTH_GITHUB_TOKEN');
    const token = await valueOrPrompt(call, 'token', given, 'GitHub Personal Access Token');
    return logIn(client, `auth/${mount}/login`, { token: pastedText(token) });
  },
};

/** Logging in with a name and a password. */
const userpassMethod: LoginMethod = {
  help: `
Usage: {program} login -method=userpass [CONFIG K=V...]

  Logs in with a username and password. Prompts for the password if it is
  omitted.

      $ {program} login -method=userpass username=sally
      Password (will be hidden):

Configuration:

  password=<string>
      The password. Arguments are saved in the shell history, so prefer the
      prompt, "password=-" or "password=@file".

  username=<string>
      The username.
`,
  async login({ call, client, config, mount }) {
    const username = config.get('username') ?? '';
    if (username === '') throw new RequestError("'username' must be specified");
    let password = config.get('password') ?? '';
    if (password === '') {
      if (call.nonInteractive)
        throw new RequestError("'password' must be specified and refusing to pull from stdin");
      password = await askHidden(call.host, {
        text: 'Password (will be hidden): ',
        to: 'stderr',
        what: 'a password',
        instead: 'If you want to pipe the value, give "password=-" as the argument to read from stdin.',
      });
    }
    return logIn(client, `auth/${mount}/login/${username}`, { password });
  },
};

/** Logging in with the name and password of an account in a directory. */
const ldapMethod: LoginMethod = {
  help: `
Usage: {program} login -method=ldap [CONFIG K=V...]

  Logs in with an account of an LDAP directory or of Active Directory. Prompts
  for the password if it is omitted.

      $ {program} login -method=ldap username=sally
      Password (will be hidden):

Configuration:

  password=<string>
      The password. The default is the variable VAULT_LDAP_PASSWORD. Arguments
      are saved in the shell history, so prefer the prompt, "password=-" or
      "password=@file".

  username=<string>
      The name in the directory. The default is the variable LOGNAME, or USER.
`,
  login(request) {
    const { config, call } = request;
    const { env } = call.host;
    const username = config.get('username') || env['LOGNAME'] || env['USER'] || '';
    const password = config.get('password') || (variable(env, 'LDAP_PASSWORD') ?? '');
    return userpassMethod.login({ ...request, config: new Map(Object.entries({ username, password })) });
  },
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
