/** Logging in with a JWT from an external issuer, or from a pod's service account. */
import { pastedText } from '@holdfast/api/text';
import { readTextFile } from '../../input/text-file.ts';
import type { LoginMethod } from './methods.ts';
import { logIn, valueOrPrompt } from './send-login.ts';

/** Where Kubernetes mounts the token of a pod's service account. */
const POD_TOKEN = '/var/run/secrets/kubernetes.io/serviceaccount/token';

export const jwtMethod: LoginMethod = {
  help: `
Usage: {program} login -method=jwt [CONFIG K=V...]

  Logs in with a JSON Web Token (JWT), such as that of a CI job. Prompts for
  the JWT if it is omitted. To log in with a browser, use -method=oidc.

      $ {program} login -method=jwt role=build jwt=@token.jwt

Configuration:

  distributed_claim_access_token=<string>
      An access token for Microsoft Graph, if groups are fetched from Entra ID.

  jwt=<string>
      The token.

  role=<string>
      The role. The default is the default role of the auth method.
`,
  async login({ call, client, config, mount }) {
    const jwt = pastedText(await valueOrPrompt(call, 'jwt', config.get('jwt'), 'JWT'));
    const access = config.get('distributed_claim_access_token');
    return logIn(client, `auth/${mount}/login`, {
      role: config.get('role') ?? '',
      jwt,
      ...(access && { distributed_claim_access_token: access }),
    });
  },
};

export const kubernetesMethod: LoginMethod = {
  help: `
Usage: {program} login -method=kubernetes [CONFIG K=V...]

  Logs in as a Kubernetes service account. In a pod, the pod's token is the
  default; elsewhere the command prompts for it.

      $ {program} login -method=kubernetes role=my-app

Configuration:

  jwt=<string>
      The service account token.

  role=<string>
      The role.
`,
  async login({ call, client, config, mount }) {
    const given = config.get('jwt') ?? podToken();
    const jwt = pastedText(await valueOrPrompt(call, 'jwt', given, 'JWT'));
    return logIn(client, `auth/${mount}/login`, { role: config.get('role') ?? '', jwt });
  },
};

/** Returns the pod's service account token; '' outside of a pod. */
function podToken(): string {
  try {
    return readTextFile(POD_TOKEN);
  } catch {
    // The file is missing or unreadable, so the user is prompted for the token.
    return '';
  }
}
