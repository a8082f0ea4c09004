/** Logging in as an IAM principal. */
import { createHash, createHmac } from 'node:crypto';
import { DEFAULT_STS_REGION, type Digests, signedLogin } from '@holdfast/api/aws-login';
import { pastedText } from '@holdfast/api/text';
import { messageOf } from '@holdfast/api/values';
import { RequestError } from '../../failure.ts';
import type { LoginMethod, LoginRequest } from './methods.ts';
import { logIn, valueOrPrompt } from './send-login.ts';

export const NODE_DIGESTS: Digests = {
  sha256: async (text) => createHash('sha256').update(text).digest(),
  hmac: async (key, text) => createHmac('sha256', key).update(text).digest(),
};

export const awsMethod: LoginMethod = {
  help: `
Usage: {program} login -method=aws [CONFIG K=V...]

  Logs in as an AWS IAM user or role. The command signs a request to STS, and
  sends the signature but not the secret key. By default it finds credentials
  as the AWS SDKs do: in the environment, a profile, a web identity token, or
  the role of the container or instance.

      $ {program} login -method=aws role=web header_value=vault.example.com

Configuration:

  aws_access_key_id=<string>
      An access key ID, in place of the default credentials.

  aws_secret_access_key=<string>
      Its secret access key. The command prompts for it if it is omitted.

  aws_security_token=<string>
      The session token of temporary credentials.

  header_value=<string>
      The value of the header X-Vault-AWS-IAM-Server-ID.

  region=<string>
      The region of the STS endpoint that the server uses. The default is
      us-east-1, and "auto" takes AWS_REGION or AWS_DEFAULT_REGION.

  role=<string>
      The role. The default is the name of the IAM user or role.
`,
  async login(request) {
    const { call, client, config, mount } = request;
    const { env } = call.host;
    const given = config.get('region');
    const region =
      (given === 'auto' ? env['AWS_REGION'] || env['AWS_DEFAULT_REGION'] : given) || DEFAULT_STS_REGION;
    const login = {
      ...(await keysOf(request)),
      region,
      serverId: config.get('header_value') ?? '',
      time: Date.now(),
    };
    const signed = await signedLogin(login, NODE_DIGESTS).catch((error: unknown) => {
      throw new RequestError(messageOf(error));
    });
    return logIn(client, `auth/${mount}/login`, { ...signed, role: config.get('role') ?? '' });
  },
};

async function keysOf({ call, config }: LoginRequest) {
  const accessKeyId = pastedText(config.get('aws_access_key_id') ?? '');
  if (accessKeyId !== '') {
    const name = 'aws_secret_access_key';
    const secretAccessKey = pastedText(
      await valueOrPrompt(call, name, config.get(name), 'Secret access key'),
    );
    return { accessKeyId, secretAccessKey, sessionToken: pastedText(config.get('aws_security_token') ?? '') };
  }
  if (config.get('aws_secret_access_key') || config.get('aws_security_token'))
    throw new RequestError("'aws_access_key_id' must be specified with the other credentials");
  const { env } = call.host;
  // Go's SDK, and so Vault's command, also reads these two names.
  if (!env['AWS_ACCESS_KEY_ID'] && env['AWS_ACCESS_KEY'] && env['AWS_SECRET_KEY']) {
    const sessionToken = env['AWS_SESSION_TOKEN'] ?? '';
    return { accessKeyId: env['AWS_ACCESS_KEY'], secretAccessKey: env['AWS_SECRET_KEY'], sessionToken };
  }
  const { ownCredentials } = await import('@holdfast/server/outside/aws/credentials');
  const found = await ownCredentials.get().catch((error: unknown) => {
    throw new RequestError(`no AWS credentials found: ${messageOf(error)}`);
  });
  return { ...found, sessionToken: found.sessionToken ?? '' };
}
