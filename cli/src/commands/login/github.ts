/** Logging in with a personal access token of GitHub. */
import { pastedText } from '@holdfast/api/text';
import { variable } from '../../environment.ts';
import type { LoginMethod } from './methods.ts';
import { logIn, valueOrPrompt } from './send-login.ts';

export const githubMethod: LoginMethod = {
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
    const given = config.get('token') || (variable(call.host.env, 'AUTH_GITHUB_TOKEN') ?? '');
    const token = await valueOrPrompt(
      call,
      new Map([['token', given]]),
      'token',
      'GitHub Personal Access Token',
    );
    return logIn(client, `auth/${mount}/login`, { token: pastedText(token) });
  },
};
