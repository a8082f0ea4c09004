/**
 * Logging in through the browser: the user authenticates at the provider, which redirects the browser to a listener of this
 * command. A nonce that only this command knows binds the response to it, so an intercepted code is useless.
 */
import { randomBytes } from 'node:crypto';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { messageOf, parseBool } from '@holdfast/api/values';
import type { Client } from '../../client/client.ts';
import type { Secret } from '../../client/secret.ts';
import { RequestError } from '../../failure.ts';
import { textOf } from '../../output/tree.ts';
import type { LoginMethod, LoginRequest } from './methods.ts';

/** How long the user may take to log in, in ms. */
const LOGIN_MS_MAX = 120_000;
/** The largest form that a provider may post, in bytes: enough for a few tokens. */
const FORM_BYTES_MAX = 1024 * 1024;

export const oidcMethod: LoginMethod = {
  help: `
Usage: {program} login -method=oidc [CONFIG K=V...]

  Logs in with an OpenID Connect provider. Opens a browser, and also prints
  the URL for use on another machine.

      $ {program} login -method=oidc role=engineering
      Complete the login via your OIDC provider. Launching browser to:

          https://accounts.google.com/o/oauth2/v2/...

  The role must allow the redirect to http://localhost:8250/oidc/callback.

Configuration:

  role=<string>
      The role. The default is the default role of the auth method.

  listenaddress=<string>
      Address of the callback listener. The default is localhost.

  port=<string>
      Port of the callback listener. The default is 8250.

  callbackmethod=<string>
      Scheme of the redirect URI. The default is http.

  callbackhost=<string>
      Host of the redirect URI. The default is localhost.

  callbackport=<string>
      Port of the redirect URI. The default is the value of "port".

  skip_browser=<bool>
      Do not open a browser. The default is false.

  abort_on_error=<bool>
      Fail if the browser cannot be opened. The default is false.
`,
  async login(request) {
    const { config, call, client, mount } = request;
    const skip = switchOf(config, 'skip_browser');
    const abort = switchOf(config, 'abort_on_error');
    const listener = await listen(config);
    try {
      const { port } = listener.address() as AddressInfo;
      const nonce = randomBytes(20).toString('hex');
      const address = await loginAddress(request, nonce, port);
      const send = async () => {
        const { stderr } = call.host;
        const how = skip ? 'Open the following link in your browser:' : 'Launching browser to:';
        stderr.write(`Complete the login via your OIDC provider. ${how}\n\n    ${address}\n\n\n`);
        if (!skip) await launch(request, address, abort);
        stderr.write('Waiting for OIDC authentication to complete...\n');
      };
      const [secret] = await Promise.all([callback(listener, client, mount, nonce), send()]);
      return secret;
    } finally {
      listener.close();
      listener.closeAllConnections();
    }
  },
};

function switchOf(config: ReadonlyMap<string, string>, name: string): boolean {
  const value = parseBool(config.get(name) ?? 'false');
  if (value === undefined)
    throw new RequestError(`failed to parse value for "${name}": expected true or false`);
  return value;
}

function listen(config: ReadonlyMap<string, string>): Promise<Server> {
  const host = config.get('listenaddress') || 'localhost';
  const port = config.get('port') || '8250';
  if (!/^\d{1,5}$/.test(port) || Number(port) > 65_535) {
    throw new RequestError('"port" must be a number up to 65535');
  }
  const server = createServer();
  return new Promise((resolve, reject) => {
    server.once('error', (error) =>
      reject(new RequestError(`cannot listen for the OIDC callback on ${host}:${port}: ${error.message}`)),
    );
    server.listen(Number(port), host, () => resolve(server));
  });
}

/** Returns the provider's URL at which the user logs in. */
async function loginAddress(
  { client, config, mount }: LoginRequest,
  nonce: string,
  port: number,
): Promise<string> {
  const scheme = config.get('callbackmethod') || 'http';
  const host = config.get('callbackhost') || 'localhost';
  const redirect = `${scheme}://${host}:${config.get('callbackport') || port}/oidc/callback`;
  const role = config.get('role') ?? '';
  const body = { role, redirect_uri: redirect, client_nonce: nonce };
  const secret = await client.with({ wrapTtl: '' }).write(`auth/${mount}/oidc/auth_url`, body);
  const address = textOf(secret?.data?.get('auth_url'));
  if (address !== '') return address;
  throw new RequestError(
    `Unable to authorize role "${role}" with redirect_uri "${redirect}". Check Vault logs for more information.`,
  );
}

async function launch({ call }: LoginRequest, address: string, abort: boolean): Promise<void> {
  try {
    await call.host.openBrowser(address);
  } catch (error) {
    const reason = messageOf(error);
    if (abort) throw new RequestError(`failed to launch the browser: ${reason}`);
    call.host.stderr.write(
      `Error attempting to automatically open browser: '${reason}'.\nPlease visit the authorization URL manually.\n`,
    );
  }
}

/** Waits for the browser's callback, and returns the login response. */
function callback(listener: Server, client: Client, mount: string, nonce: string): Promise<Secret> {
  return new Promise((resolve, reject) => {
    const late = setTimeout(
      () => reject(new RequestError('timed out waiting for response from provider')),
      LOGIN_MS_MAX,
    );
    listener.on('request', async (request: IncomingMessage, response: ServerResponse) => {
      const url = new URL(request.url ?? '/', 'http://localhost');
      // Browsers ask for an icon, too.
      if (url.pathname !== '/oidc/callback') return void response.writeHead(404).end();
      clearTimeout(late);
      try {
        const secret = await finishLogin(client, mount, nonce, await parametersOf(request, url));
        await sendPage(
          response,
          200,
          'You are logged in',
          'You can close this window and go back to the terminal.',
        );
        resolve(secret);
      } catch (error) {
        const reason = messageOf(error);
        await sendPage(response, 400, 'The login failed', reason);
        reject(error);
      }
    });
    listener.once('close', () => clearTimeout(late));
  });
}

type Parameters = { readonly posted: boolean; readonly values: URLSearchParams };

async function parametersOf(request: IncomingMessage, url: URL): Promise<Parameters> {
  if (request.method !== 'POST') return { posted: false, values: url.searchParams };
  let form = '';
  for await (const chunk of request) {
    form += chunk;
    if (form.length > FORM_BYTES_MAX) throw new RequestError('the provider response is too large');
  }
  return { posted: true, values: new URLSearchParams(form) };
}

/** Completes the login. A response that the provider has posted is first forwarded to the server. */
async function finishLogin(
  client: Client,
  mount: string,
  nonce: string,
  { posted, values }: Parameters,
): Promise<Secret> {
  if (values.has('error')) {
    const providerError = [values.get('error'), values.get('error_description')].filter(Boolean).join(': ');
    // A terminal would obey control characters.
    throw new RequestError(`the provider refused the login: ${providerError.replaceAll(/\p{Cc}/gu, ' ')}`);
  }
  const path = `auth/${mount}/oidc/callback`;
  const known = { state: values.get('state') ?? '', code: values.get('code') ?? '', client_nonce: nonce };
  const token = values.get('id_token') ?? '';
  if (posted) await client.with({ wrapTtl: '' }).write(path, { ...known, id_token: token }, 'POST');
  const secret = await client.read(path, posted ? known : { ...known, id_token: token });
  if (secret === undefined) throw new RequestError('empty response from credential provider');
  return secret;
}

const ESCAPES: Readonly<Record<string, string>> = { '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;' };

/** Sends the result page. Resolves once it is written, because the caller then closes the connection. */
function sendPage(response: ServerResponse, status: number, title: string, text: string): Promise<void> {
  const plain = (value: string) => value.replaceAll(/[&<>"]/g, (sign) => ESCAPES[sign] ?? sign);
  response.writeHead(status, {
    'content-type': 'text/html; charset=utf-8',
    'content-security-policy': "default-src 'none'; style-src 'unsafe-inline'",
    'cache-control': 'no-store',
    connection: 'close',
  });
  const page =
    `<!doctype html><html lang="en"><meta charset="utf-8"><title>${plain(title)}</title>` +
    '<style>body{font:1.1rem/1.5 system-ui,sans-serif;max-width:36rem;margin:20vh auto;padding:0 1rem;color-scheme:light dark}pre{white-space:pre-wrap}</style>' +
    `<h1>${plain(title)}</h1><pre>${plain(text)}</pre></html>\n`;
  return new Promise((resolve) => {
    response.once('close', resolve);
    response.end(page);
  });
}
