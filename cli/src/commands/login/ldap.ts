/** Logging in with the name and password of an account in a directory. */
import { variable } from '../../environment.ts';
import type { LoginMethod } from './methods.ts';
import { userpassMethod } from './userpass.ts';

export const ldapMethod: LoginMethod = {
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
