/** `login`: gets a token and keeps it for the commands that follow. */

import { ABSENT_AUTH_METHODS, findAbsent, notInHoldfast } from '@holdfast/api/absent';
import { originOf } from '@holdfast/api/known-plugins';
import { messageOf } from '@holdfast/api/values';
import { sanitizePath } from '../client/address.ts';
import type { Client } from '../client/client.ts';
import type { Secret, SecretAuth } from '../client/secret.ts';
import { type Call, command, type ExitCode } from '../command.ts';
import { variable } from '../environment.ts';
import { Failure, orFail, RequestError } from '../failure.ts';
import { flags } from '../flags/flag.ts';
import { textValues } from '../input/key-values.ts';
import { printSecret, printSecretField } from '../output/print.ts';
import { wrap } from '../output/wrap.ts';
import { tokenStore } from '../token-store.ts';
import { type LoginMethod, type LoginRequest, loginMethods } from './login/methods.ts';
import { awaitsMfa, completeMfa } from './login/mfa.ts';

const loginFlags = flags({
  method: {
    kind: 'string',
    default: 'token',
    usage: 'Type of the auth method, such as "userpass". Use -path for its mount path.',
  },
  'no-print': { kind: 'bool', usage: 'Do not print the token. It is still stored.' },
  'no-store': { kind: 'bool', usage: 'Print the token but do not store it.' },
  path: { kind: 'string', usage: 'Mount path of the auth method. The default is its type.' },
  'token-only': { kind: 'bool', usage: 'Print the token and nothing else, and do not store it.' },
});

export const login = command({
  name: 'login',
  synopsis: 'Authenticate locally',
  help: `
Usage: {program} login [options] [AUTH K=V...]

  Logs in and stores the token in ~/.vault-token, readable only by you, for
  later commands to use.

  With a token, entered at a hidden prompt or read from stdin:

      $ {program} login
      $ {program} login - < token.txt

  With a username, prompting for the password:

      $ {program} login -method=userpass username=my-username

  With OIDC in a browser, with AppRole, or with a client certificate:

      $ {program} login -method=oidc role=engineering
      $ {program} login -method=approle role_id=675a50e7... secret_id=@secret-id
      $ {program} login -method=cert -client-cert=cert.pem -client-key=key.pem

  The methods are approle, aws, cert, github, jwt, kubernetes, ldap, oidc,
  token and userpass.
  "{program} auth help TYPE" shows the parameters of a method. With -wrap-ttl
  the response is unwrapped immediately, unless -token-only or -no-store is
  given.

  A login that requires MFA prompts for the passcode. -mfa=METHOD:PASSCODE
  sends it with the login instead.
`,
  flags: loginFlags,
  output: ['field', 'format'],
  async run(call) {
    const { flags: given } = call;
    const noStore = given['no-store'] || given['token-only'];
    if (noStore && given['no-print']) throw new Failure(1, '-no-store and -no-print cannot be used together');
    const type = sanitizePath(given.method) || 'token';
    const method = loginMethods[type];
    if (method === undefined) {
      const absent = findAbsent(ABSENT_AUTH_METHODS, type, '/');
      const withPlugin = originOf({ kind: 'auth', name: type })
        ? ". If the server runs it as a plugin, log in with Vault's CLI, or write to its login path."
        : '';
      if (absent !== undefined)
        throw new Failure(1, wrap(`The auth method ${type} is ${notInHoldfast(absent)}${withPlugin}`));
      const text = `Unknown auth method: ${type}. Use "${call.program} auth list" to see the complete list of auth methods. Additionally, some auth methods are only available via the HTTP API.`;
      throw new Failure(1, wrap(text));
    }
    const config = await configuration(call, type);
    const plain = await call.connectWithoutToken();
    const client = type === 'token' ? plain : plain.with({ token: '' });
    const mount = sanitizePath(config.get('mount') || given.path || type);
    const first = await authenticate(method, { call, client, config, mount });
    const response = awaitsMfa(first) ? await completeMfa(call, client, first) : first;
    if (awaitsMfa(response) && given['token-only'])
      throw new Failure(2, 'There is no token yet: give the passcode with -mfa=METHOD:PASSCODE.');
    if (awaitsMfa(response)) return printSecret(call.terminal, response);
    return conclude(call, client.with({ wrapTtl: '' }), response, noStore);
  },
});

const MFA_HINT =
  'The passcode may be wrong or used already, or you may have no secret for its method. The format is -mfa=METHOD:PASSCODE. A login without -mfa names the cause.';

type LoginCall = Call<typeof loginFlags>;

/** Runs the login. Throws Failure 2, also for an error at a prompt. */
async function authenticate(method: LoginMethod, request: LoginRequest): Promise<Secret> {
  try {
    return await method.login(request);
  } catch (error) {
    if (!(error instanceof RequestError) && !(error instanceof Failure)) throw error;
    const withMfa = request.client.settings.headers.some(([name]) => name === 'X-Vault-MFA');
    const hint = withMfa && error.message.includes('permission denied') ? `\n${wrap(MFA_HINT)}` : '';
    throw new Failure(2, `Error authenticating: ${error.message}${hint}`);
  }
}

async function configuration(call: LoginCall, type: string): Promise<ReadonlyMap<string, string>> {
  const [first, ...rest] = call.args;
  const isToken = type === 'token' && first !== undefined && !first.includes('=');
  const pairs = isToken ? [`token=${first}`, ...rest] : call.args;
  return textValues(call.stdin, pairs, 'Error parsing configuration');
}

/** Unwraps, stores and prints the token of a login. */
async function conclude(
  call: LoginCall,
  client: Client,
  response: Secret,
  noStore: boolean,
): Promise<ExitCode> {
  const tokenOnly = call.flags['token-only'];
  const secret = await unwrapped(client, response, !noStore);
  if (secret.auth === undefined) {
    return tokenOnly
      ? printSecretField(call.terminal, secret, 'wrapping_token')
      : printSecret(call.terminal, secret);
  }
  if (!noStore) {
    if (!(await store(call, client, secret, secret.auth))) return 2;
    warnOfTokenVariable(call);
  } else if (!tokenOnly) {
    call.terminal.warn(
      `${wrap('The token was not stored in token helper. Set the VAULT_TOKEN environment variable or pass the token below with each request to Vault.')}\n`,
    );
  }
  if (call.flags['no-print']) return 0;
  const field = tokenOnly ? 'token' : call.field;
  if (field !== '') return printSecretField(call.terminal, secret, field);
  if (call.terminal.format === 'table') {
    const stored = `The token information displayed below is already stored in the token helper. You do NOT need to run "${call.program} login" again. Future Vault requests will automatically use this token.`;
    const success = ['Success! You are now authenticated.', ...(noStore ? [] : [stored])].join(' ');
    call.terminal.output(`${wrap(success)}\n`);
  }
  return printSecret(call.terminal, secret);
}

/** Returns the response that contains the token. A wrapped one stays wrapped unless `open` is set. Throws Failure 2. */
async function unwrapped(client: Client, response: Secret, open: boolean): Promise<Secret> {
  if (response.auth !== undefined) return response;
  if (response.wrapInfo === undefined) {
    throw new Failure(2, 'Error extracting token: no auth or wrapping info in response');
  }
  if (response.wrapInfo.wrappedAccessor === '') {
    throw new Failure(2, 'Error extracting token: wrapped response does not contain a token');
  }
  if (!open) return response;
  const token = response.wrapInfo.token;
  const inner = await orFail('Error extracting token', client.with({ token }).unwrap(''));
  if (inner === undefined) throw new Failure(2, 'Error extracting token: empty response from auth helper');
  return unwrapped(client, inner, open);
}

async function store(call: LoginCall, client: Client, secret: Secret, auth: SecretAuth): Promise<boolean> {
  try {
    await tokenStore(call.host, client.settings.list?.text ?? client.addressText).store(auth.clientToken);
    return true;
  } catch (error) {
    if (error instanceof RequestError) throw error;
    call.terminal.error(`Error storing token: ${messageOf(error)}`);
    call.terminal.error(
      `${wrap('Authentication was successful, but the token was not persisted. The resulting token is shown below for your records.')}\n`,
    );
    printSecret(call.terminal, secret);
    return false;
  }
}

function warnOfTokenVariable(call: LoginCall): void {
  if ((variable(call.host.env, 'TOKEN') ?? '') === '') return;
  call.terminal.warn(
    `${wrap('WARNING! The VAULT_TOKEN environment variable is set! The value of this variable will take precedence; if this is unwanted please unset VAULT_TOKEN or update its value accordingly.')}\n`,
  );
}
