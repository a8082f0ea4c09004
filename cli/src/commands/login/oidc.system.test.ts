/** Tests the browser login, with a scripted server and a browser that follows redirects. */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { test } from 'node:test';
import { listenLocally } from '../../../../tools/cluster/ports.ts';
import { run } from '../../run.ts';
import { type FakeServer, fakeServer } from '../../testing/fake-server.ts';
import { pretendedHost } from '../../testing/pretended-host.ts';

const LOGGED_IN = '{"auth":{"client_token":"hvs.person","accessor":"a","policies":["default"]}}';

/** Returns the redirect URI and nonce that were sent to the server. */
function begun(server: FakeServer): { readonly redirect: string; readonly nonce: string } {
  const asked = server.takeAsked().find(({ path }) => path === '/v1/auth/oidc/oidc/auth_url');
  const { redirect_uri: redirect, client_nonce: nonce } = JSON.parse(asked?.body ?? '{}');
  return { redirect, nonce };
}

async function login(
  server: FakeServer,
  options: readonly string[],
  browser?: (address: string) => void,
  port = 0,
): Promise<{ readonly code: number; readonly out: string; readonly err: string }> {
  const host = pretendedHost({ env: { VAULT_ADDR: server.address }, ...(browser && { browser }) });
  const args = [
    'login',
    '-method=oidc',
    '-token-only',
    `port=${port}`,
    'listenaddress=127.0.0.1',
    ...options,
  ];
  const code = await run(host, 'vault', args);
  return { code, out: host.out(), err: host.err() };
}

test('the browser returns with a code, and the login yields a token', async () => {
  await using server = await fakeServer();
  server.answer('PUT /v1/auth/oidc/oidc/auth_url', {
    status: 200,
    body: '{"data":{"auth_url":"https://issuer/x"}}',
  });
  let page: Promise<string> | undefined;
  let nonce = '';
  const { code, out, err } = await login(server, ['role=dev', 'callbackhost=127.0.0.1'], (address) => {
    assert.equal(address, 'https://issuer/x');
    const { redirect, ...asked } = begun(server);
    nonce = asked.nonce;
    const query = `client_nonce=${nonce}&code=c&id_token=&state=s`;
    server.answer(`GET /v1/auth/oidc/oidc/callback?${query}`, { status: 200, body: LOGGED_IN });
    page = fetch(`${redirect}?state=s&code=c`).then((answer) => answer.text());
  });
  assert.deepEqual([code, out], [0, 'hvs.person'], err);
  assert.match(err, /Launching browser to:\n\n {4}https:\/\/issuer\/x\n/);
  assert.match((await page) ?? '', /You are logged in/);
  assert.equal(nonce.length, 40);
});

test('a provider may post its response, and a refusal is shown in both places as text', async () => {
  await using server = await fakeServer();
  server.answer('PUT /v1/auth/oidc/oidc/auth_url', {
    status: 200,
    body: '{"data":{"auth_url":"https://issuer/x"}}',
  });
  server.answer('POST /v1/auth/oidc/oidc/callback', {
    status: 400,
    body: '{"errors":["no <b>such</b> state"]}',
  });
  let page: Promise<string> | undefined;
  const { code, err } = await login(server, ['callbackhost=127.0.0.1'], () => {
    const body = new URLSearchParams({ state: 's', id_token: 't' });
    page = fetch(begun(server).redirect, { method: 'POST', body }).then((answer) => answer.text());
  });
  assert.equal(code, 2);
  assert.match(err, /no <b>such<\/b> state/);
  assert.match((await page) ?? '', /no &lt;b&gt;such&lt;\/b&gt; state/);
  const [posted] = server.takeAsked();
  assert.equal(JSON.parse(posted?.body ?? '{}').id_token, 't');
});

test('a provider that refuses the user is quoted in both places, and the server is not asked', async () => {
  await using server = await fakeServer();
  server.answer('PUT /v1/auth/oidc/oidc/auth_url', {
    status: 200,
    body: '{"data":{"auth_url":"https://issuer/x"}}',
  });
  let page: Promise<string> | undefined;
  const { code, err } = await login(server, ['callbackhost=127.0.0.1'], () => {
    const query = 'state=s&error=access_denied&error_description=Not+assigned%1B[2J';
    page = fetch(`${begun(server).redirect}?${query}`).then((answer) => answer.text());
  });
  assert.equal(code, 2);
  assert.match(err, /the provider refused the login: access_denied: Not assigned \[2J\n/);
  assert.match((await page) ?? '', /access_denied: Not assigned/);
  assert.deepEqual(server.takeAsked(), []);
});

test('without a browser the address is printed, and abort_on_error gives up', async () => {
  await using server = await fakeServer();
  server.answer('PUT /v1/auth/oidc/oidc/auth_url', {
    status: 200,
    body: '{"data":{"auth_url":"https://issuer/x"}}',
  });
  const { code, err } = await login(server, ['abort_on_error=true']);
  assert.equal(code, 2);
  assert.match(err, /https:\/\/issuer\/x[\s\S]*failed to launch the browser: no browser/);
  server.answer('PUT /v1/auth/oidc/oidc/auth_url', { status: 200, body: '{"data":{"auth_url":""}}' });
  const refused = await login(server, ['role=dev']);
  assert.match(
    refused.err,
    /Unable to authorize role "dev" with redirect_uri "http:\/\/localhost:\d+\/oidc\/callback"/,
  );
});

test('a port that is taken is named', async () => {
  await using server = await fakeServer();
  const taken = createServer();
  const port = await listenLocally(taken);
  const { code, err } = await login(server, [], undefined, port);
  taken.close();
  assert.equal(code, 2);
  assert.match(err, new RegExp(`cannot listen for the OIDC callback on 127\\.0\\.0\\.1:${port}`));
});
