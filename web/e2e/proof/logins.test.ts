/** Every way to log in, in a real browser, at a server that asks a real issuer and a real reviewer of tokens. */

import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { ANNS_TOKEN, testGitHub } from '@holdfast/core/backends/auth/github/testing/github';
import { CLIENT, signer, testIssuer } from '@holdfast/core/backends/auth/jose/testing/issuer';
import { testApiServer } from '@holdfast/core/backends/auth/kubernetes/testing/api-server';
import { certify } from '@holdfast/core/base/x509/testing/authority';
import { nodeCrypto } from '@holdfast/server/crypto/node-crypto';
import type { Route } from 'playwright';
import { serveOutside } from '../../../tests/acceptance/outside.ts';
import { startSite } from '../../../tools/cluster/builder.ts';
import { violations } from '../accessibility.ts';
import { startDevSuite } from '../dev-server.ts';
import { openLoggedIn } from '../pair.ts';
import { Visitor } from '../visitor.ts';

const UNAUTH = { listing_visibility: 'unauth' };

const { server, browser } = await startDevSuite();

describe('logins', () => {
  const ends: (() => Promise<void>)[] = [];
  const cleanup = { after: (end: () => Promise<void>): void => void ends.push(end) };
  let issuer: Awaited<ReturnType<typeof testIssuer>>;
  let podToken: string;

  before(async () => {
    const served = await serveOutside(cleanup, (url) => testIssuer(nodeCrypto(), url, Date.now));
    issuer = served.server;
    const api = await serveOutside(cleanup, (url) => testApiServer(url));
    api.server.accounts.set('u1', { namespace: 'team', name: 'app' });
    const pods = await signer(nodeCrypto(), 'ES256');
    const account = { namespace: 'team', serviceaccount: { name: 'app', uid: 'u1' } };
    podToken = await pods.sign({ aud: ['api'], 'kubernetes.io': account });

    for (const [path, type, config] of [
      ['approle', 'approle', {}],
      ['jwt', 'jwt', {}],
      ['staff/oidc', 'oidc', UNAUTH],
      ['kubernetes', 'kubernetes', {}],
    ] as const) {
      await server.call('POST', `sys/auth/${path}`, { type, config });
    }
    const found = { oidc_discovery_url: issuer.url, oidc_discovery_ca_pem: served.caPem };
    await server.call('POST', 'auth/jwt/config', found);
    const bound = { role_type: 'jwt', user_claim: 'sub', bound_audiences: 'app' };
    await server.call('POST', 'auth/jwt/role/ci', bound);
    const client = { oidc_client_id: CLIENT.id, oidc_client_secret: CLIENT.secret, default_role: 'staff' };
    await server.call('POST', 'auth/staff/oidc/config', { ...found, ...client });
    await server.call('POST', 'auth/kubernetes/config', {
      kubernetes_host: api.server.url,
      kubernetes_ca_cert: api.caPem,
      disable_local_ca_jwt: true,
    });
    await server.call('POST', 'auth/kubernetes/role/app', {
      bound_service_account_names: 'app',
      bound_service_account_namespaces: 'team',
    });
    await server.call('POST', 'auth/approle/role/billing', {});
  });
  after(async () => {
    for (const end of ends.reverse()) await end();
  });

  async function at(method: string): Promise<Visitor> {
    const visitor = await Visitor.open(browser, server.address, '/login');
    await visitor.page.getByLabel('Method').selectOption({ label: method });
    return visitor;
  }

  test('AppRole: ids as they are pasted, and a wrong one is refused in the words of the server', async () => {
    const visitor = await at('AppRole');
    const { data: id } = await server.call('GET', 'auth/approle/role/billing/role-id');
    const { data: secret } = await server.call('POST', 'auth/approle/role/billing/secret-id', {});
    await visitor.see('Enter role ID and secret ID.');
    await visitor.fill('Role ID', ` ${id.role_id} `);
    await visitor.fill('Secret ID', 'wrong');
    await visitor.press('Log in');
    await visitor.alert.getByText('invalid role or secret ID').waitFor();
    await visitor.fill('Secret ID', `"${secret.secret_id}",`);
    await visitor.press('Log in');
    await visitor.heading('Overview');
    assert.deepEqual(visitor.complaints, []);
    await visitor.close();
  });

  test('JWT and Kubernetes: a token and a role', async () => {
    const jwt = await issuer.sign({ sub: 'pipeline', aud: 'app' });
    for (const [method, role, token] of [
      ['JWT', 'ci', jwt],
      ['Kubernetes', 'app', podToken],
    ] as const) {
      const visitor = await at(method);
      await visitor.fill(/^Role/, role);
      await visitor.fill('JSON Web Token (JWT)', token);
      assert.deepEqual(await violations(visitor), []);
      await visitor.press('Log in');
      await visitor.heading('Overview');
      assert.deepEqual(visitor.complaints, []);
      await visitor.close();
    }
  });

  test('GitHub: set up in the forms, then a member logs in', async () => {
    const { server: github } = await serveOutside(cleanup, testGitHub, 'http');
    await server.call('POST', 'sys/auth/github', { type: 'github' });
    const admin = await openLoggedIn(browser, server.address, server.rootToken, {
      path: '/auth/mount/github/config',
    });
    await admin.fill(/^Base URL/, github.url);
    // The form must not send the ID of the first organization with the name of the second.
    for (const [name, id] of [
      ['rival', '8'],
      ['acme', '7'],
    ] as const) {
      await admin.fill(/^Organization(?! ID)/, name);
      await admin.press('Save');
      await admin.page
        .locator('dl > div', { hasText: 'Organization ID' })
        .getByText(id, { exact: true })
        .waitFor();
      await admin.press('Edit');
    }
    await admin.follow('Team mappings');
    await admin.follow('Create team mapping');
    await admin.fill('Name', 'Site-Ops');
    await admin.fill(/^Policies/, 'ops, deploy');
    await admin.press('Create team mapping');
    await admin.see('Later logins do not get its policies.');
    assert.deepEqual([await violations(admin), admin.complaints], [[], []]);
    await admin.close();

    const visitor = await at('GitHub');
    await visitor.see('Enter the token.');
    await visitor.fill('Token', 'ghp_wrong');
    await visitor.press('Log in');
    await visitor.alert.getByText('401 Bad credentials').waitFor();
    await visitor.fill('Token', ANNS_TOKEN);
    await visitor.press('Log in');
    await visitor.heading('Overview');
    await visitor.see('github-Ann');
    assert.deepEqual(visitor.complaints, []);
    await visitor.close();
  });

  test('a client certificate, over TLS', async () => {
    const site = await startSite(cleanup, 'certificates');
    const [root, other] = [
      await certify('CN=Root', { authority: {} }),
      await certify('CN=x', { authority: {} }),
    ];
    await site.must('POST', 'sys/auth/cert', { type: 'cert' });
    await site.must('POST', 'auth/cert/certs/staff', { certificate: root.pem });
    for (const [issuedBy, seen] of [
      [other, 'invalid certificate or no client certificate supplied'],
      [root, 'Overview'],
    ] as const) {
      const { pem: cert, keyPem: key } = await certify('CN=ann', { issuer: issuedBy });
      const visitor = await Visitor.open(browser, site.node.address, '/login', {
        certificate: { cert, key },
      });
      await visitor.page.getByLabel('Method').selectOption({ label: 'Certificate' });
      await visitor.see('The browser prompts for a client certificate when it connects');
      await visitor.press('Log in');
      await visitor.see(seen);
      assert.deepEqual(visitor.complaints, []);
      await visitor.close();
    }
  });

  /** Opens a window on the login and answers for the issuer's own page, where `person` logs in or `refuses`. */
  async function atIssuer(answer: (address: string) => Parameters<Route['fulfill']>[0]): Promise<Visitor> {
    const visitor = await at('OIDC (staff/oidc)');
    await visitor.page
      .context()
      .route(`${issuer.url}/authorize*`, (route) => route.fulfill(answer(route.request().url())));
    return visitor;
  }

  const back = (uri: string, query: Readonly<Record<string, string>>) => ({
    status: 302,
    headers: { location: `${uri}?${new URLSearchParams(query)}` },
  });

  /** Returns the browser's errors, except those about its visit to the issuer. */
  const complaintsOf = (visitor: Visitor) => visitor.complaints.filter((line) => !line.includes(issuer.url));

  test('OIDC: the issuer opens in its own window, and this page continues', async () => {
    const visitor = await atIssuer((address) => {
      const { code, state, uri } = issuer.logIn(address, { sub: 'ann' });
      return back(uri, { code, state });
    });
    const uri = `${server.address}/ui/vault/auth/staff/oidc/oidc/callback`;
    await visitor.see(uri);
    await visitor.press('Log in with OIDC provider');
    await visitor.alert.getByText(/role "staff" could not be found/).waitFor();
    const role = { user_claim: 'sub', allowed_redirect_uris: 'https://elsewhere.example.com/callback' };
    await server.call('POST', 'auth/staff/oidc/role/staff', role);
    await visitor.press('Log in with OIDC provider');
    await visitor.alert.getByText(`does not allow the redirect URI ${uri}`).waitFor();
    await server.call('POST', 'auth/staff/oidc/role/staff', { ...role, allowed_redirect_uris: uri });
    await visitor.press('Log in with OIDC provider');
    await visitor.heading('Overview');
    assert.deepEqual(complaintsOf(visitor), []);
    await visitor.close();
  });

  test("OIDC: the issuer's refusal is shown, and the login can be restarted", async () => {
    const visitor = await atIssuer((address) => {
      const { searchParams: asked } = new URL(address);
      const refusal = { error: 'access_denied', error_description: 'not on the list' };
      return back(asked.get('redirect_uri') ?? '', { state: asked.get('state') ?? '', ...refusal });
    });
    await visitor.press('Log in with OIDC provider');
    await visitor.alert.getByText('The provider refused the login: access_denied: not on the list').waitFor();
    await visitor
      .button('Log in with OIDC provider')
      .and(visitor.page.locator(':not([aria-busy])'))
      .waitFor();
    assert.deepEqual(complaintsOf(visitor), []);
    await visitor.close();
  });

  test('OIDC: an issuer may post its response to the server', async () => {
    const { data } = (await server.call('GET', 'auth/staff/oidc/config')) as { data: object };
    const posting = { ...data, oidc_client_secret: CLIENT.secret, oidc_response_mode: 'form_post' };
    await server.call('POST', 'auth/staff/oidc/config', posting);
    const visitor = await atIssuer((address) => {
      const { code, state, uri } = issuer.logIn(address, { sub: 'ann' });
      assert.equal(uri, `${server.address}/v1/auth/staff/oidc/oidc/callback`);
      const fields = Object.entries({ code, state }).map(
        ([name, value]) => `<input type="hidden" name="${name}" value="${value}">`,
      );
      return {
        contentType: 'text/html',
        body: `<form method="post" action="${uri}">${fields.join('')}</form><script>document.forms[0].submit()</script>`,
      };
    });
    await visitor.press('Log in with OIDC provider');
    await visitor.heading('Overview');
    assert.deepEqual(complaintsOf(visitor), []);
    await visitor.close();
  });
});
