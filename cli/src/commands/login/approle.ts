/** Logging in as a machine, with a role id and a secret id. */
import { pastedText } from '@holdfast/api/text';
import { RequestError } from '../../failure.ts';
import type { LoginMethod } from './methods.ts';
import { logIn, valueOrPrompt } from './send-login.ts';

export const approleMethod: LoginMethod = {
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
      : pastedText(await valueOrPrompt(call, config, 'secret_id', 'Secret ID'));
    const body = { role_id: roleId, ...(secretId !== '' && { secret_id: secretId }) };
    return logIn(client, `auth/${mount}/login`, body);
  },
};
