/** Logins with certificates through the whole pipeline, with an OCSP responder and revocation lists in memory. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { concat, toBase64, utf8 } from '../../../base/bytes.ts';
import { element } from '../../../base/der.ts';
import type { HttpReply, OutboundRequest, Outside } from '../../../base/outside.ts';
import { inNoTime, waitedFor } from '../../../base/testing/env.ts';
import {
  certify,
  chainPem,
  longRevocationList,
  OCSP_SIGNING,
  pkcs7Bundle,
  responder,
  revocationList,
  type TestCertificate,
} from '../../../base/x509/testing/authority.ts';
import { runJobs } from '../../../requests/kernel/testing/mounts.ts';
import {
  flatClientOf,
  type RequestOptions,
  systemNode,
} from '../../../requests/system/testing/system-node.ts';
import { certBackend } from './backend.ts';

const PATH = 'auth/cert';

type Answer = {
  readonly status: number;
  readonly errors?: readonly string[];
  readonly auth: {
    readonly client_token: string;
    readonly entity_id: string;
    readonly token_policies: readonly string[];
    readonly metadata: {
      readonly cert_name: string;
      readonly subject_key_id: string;
      readonly authority_key_id: string;
    };
  };
  readonly warnings?: readonly string[];
  readonly data: {
    readonly serials?: object;
    readonly keys?: unknown;
    readonly certificate?: string;
    readonly token_ttl?: number;
  };
};

const root = await certify('CN=Root', { authority: {} });
const middle = await certify('CN=Middle', { issuer: root, authority: {} });
const web = await certify('CN=web.example,OU=ops,OU=dev,O=Ops', {
  issuer: middle,
  dns: ['web.example', 'other.example'],
  emails: ['a@web.example'],
  uris: ['spiffe://web/a'],
  ocsp: 'http://ocsp.example/x/',
  extensions: { '1.2.3.4': element(0x0c, utf8('blue team')), '1.2.3.5': Uint8Array.of(2, 1, 7) },
});
const other = await certify('CN=other', { issuer: middle });
const pinned = await certify('CN=pinned');

async function certWorld(role: object = {}) {
  const outside = new Map<string, (question: OutboundRequest) => Promise<HttpReply>>();
  const reachable: Outside = {
    podFiles: async () => ({ caPem: undefined, token: undefined }),
    http: async (question) => {
      const answer = outside.get(new URL(question.url).host);
      if (answer === undefined) throw new Error('nobody is there');
      return answer(question);
    },
  };
  const node = await systemNode({}, [], { outside: reachable });
  const { rootToken } = await node.open();
  const ask = flatClientOf<Answer>(node, rootToken);
  const write = (path: string, body: object) => ask('update', `${PATH}/${path}`, { body: { ...body } });
  const fetchNewer = () =>
    runJobs(certBackend, { env: node.env, store: node.core.store, outside: reachable });
  const login = (shown: readonly TestCertificate[], body: object = {}, remoteAddress = '192.0.2.1') =>
    ask('update', `${PATH}/login`, {
      token: '',
      body: { ...body },
      remoteAddress,
      clientCertificates: shown.map(({ der }) => der),
    });
  const renew = (token: string, ...shown: readonly TestCertificate[]) =>
    ask('update', 'auth/token/renew-self', { token, clientCertificates: shown.map(({ der }) => der) });
  assert.equal((await ask('update', 'sys/auth/cert', { body: { type: 'cert' } })).status, 204);
  assert.equal((await write('certs/Web', { certificate: root.pem, ...role })).status, 204);
  return { node, ask, write, login, renew, outside, fetchNewer };
}

test('a certificate under a trusted CA logs in, and its token identifies the owner', async () => {
  const { login } = await certWorld({
    token_policies: 'App',
    allowed_metadata_extensions: '1.2.3.4,1.2.3.9',
  });
  const { status, auth } = await login([web, middle]);
  assert.equal(status, 200);
  assert.deepEqual(auth.token_policies, ['app', 'default']);
  const { subject_key_id: subject, authority_key_id: authority, ...known } = auth.metadata;
  assert.deepEqual(known, {
    cert_name: 'web',
    common_name: 'web.example',
    serial_number: String(web.serial),
    '1-2-3-4': 'blue team',
  });
  for (const id of [subject, authority]) assert.match(id, /^[0-9a-f]{2}(?::[0-9a-f]{2}){19}$/);
  assert.equal((await login([web, middle], { name: 'WEB' })).status, 200);
  const refused = 'invalid certificate or no client certificate supplied';
  assert.deepEqual((await login([web, middle], { name: 'none' })).errors, [refused]);
  assert.deepEqual((await login([web])).errors, [refused]);
  assert.deepEqual((await login([pinned])).errors, [refused]);
  assert.deepEqual((await login([])).errors, ['client certificate must be supplied']);
});

/** A header with a comma before each certificate but the first. */
function withCommas(...shown: readonly TestCertificate[]): RequestOptions {
  return {
    clientCertificates: shown.map(({ der }) => der),
    appendedCertificates: [...shown.keys()].slice(1),
  };
}

test("a CA that a proxy may have appended logs nobody in as the first certificate's owner", async () => {
  const { ask, write, login } = await certWorld();
  const namesake = await certify(middle.name, { authority: {} });
  const ofOtherRole = await certify('CN=neighbor', { authority: {} });
  const crossSigned = (holder: TestCertificate) =>
    certify(holder.name, { keys: holder.keys, issuer: ofOtherRole, authority: {} });
  await write('certs/zz', { certificate: ofOtherRole.pem, allowed_common_names: 'neighbor' });
  await write('certs/pinned', { certificate: other.pem });
  const token = (await login([web, middle])).auth.client_token;
  const rows = [
    [web, middle, namesake],
    [other, namesake],
    [web, middle, await certify(root.name, { authority: {} })],
    [web, middle, await certify('CN=sibling', { issuer: root, authority: {} })],
    [web, middle, ofOtherRole],
    [web, middle, await crossSigned(middle), ofOtherRole],
    [web, middle, root, await crossSigned(root), ofOtherRole],
    [other, await crossSigned(middle), ofOtherRole],
  ];
  for (const [at, shown] of rows.entries()) {
    const { status, errors } = await ask('update', `${PATH}/login`, { token: '', ...withCommas(...shown) });
    assert.equal(status, 400, `row ${at}`);
    assert.match(String(errors), /may be another client/, `row ${at}`);
  }
  const renew = (...shown: readonly TestCertificate[]) =>
    ask('update', 'auth/token/renew-self', { token, ...withCommas(...shown) });
  assert.match(String((await renew(web, middle, namesake)).errors), /may be another client/);
  assert.equal((await renew(web, middle, root)).status, 200);
});

test("behind commas, a client may send its chain, its role's CAs, and the issuer of what the role trusts", async () => {
  const { ask, write, login } = await certWorld();
  const next = await certify('CN=Next', { authority: {} });
  const crossSigned = await certify(middle.name, { keys: middle.keys, issuer: next, authority: {} });
  const rows: readonly (readonly [trusted: readonly TestCertificate[], shown: readonly TestCertificate[]])[] =
    [
      [[root], [web, web, root, middle, crossSigned]],
      [
        [root, next],
        [web, middle, root, next],
      ],
      [[middle], [web, middle, root]],
      [[web], [web, middle]],
      [
        [web, middle],
        [web, middle, root],
      ],
    ];
  for (const [at, [trusted, shown]] of rows.entries()) {
    await write('certs/web', { certificate: chainPem(...trusted) });
    const { status } = await ask('update', `${PATH}/login`, { token: '', ...withCommas(...shown) });
    assert.equal(status, 200, `row ${at}`);
  }
  assert.equal((await login([web, middle, root, next])).status, 200);
});

test('a connection without TLS or a readable certificate cannot log in', async () => {
  const { ask, login } = await certWorld();
  const { status, errors } = await ask('update', `${PATH}/login`, { token: '' });
  assert.deepEqual([status, errors], [400, ['tls connection required']]);
  assert.match(String((await login([{ ...web, der: utf8('damaged') }])).errors), /^invalid certificate/);
});

test('a certificate must match every allow list of a role', async () => {
  const { write, login } = await certWorld();
  for (const [field, good, bad] of [
    ['allowed_names', '*@web.example', 'spiffe://web/a'],
    ['allowed_common_names', 'x,web.*', 'other.example'],
    ['allowed_dns_sans', 'other.example', 'example'],
    ['allowed_email_sans', 'a@*', 'b@*'],
    ['allowed_uri_sans', 'spiffe://web/*', 'spiffe://*/b'],
    ['allowed_organizations', 'Sales,O*', 'Guests,ops'],
    ['allowed_organizational_units', 'dev', 'sales'],
    ['required_extensions', '1.2.3.4:blue*,hex:1.2.3.5:020107', '1.2.3.4:*,1.2.3.9:*'],
    ['required_extensions', '1.2.3.5:', 'hex:1.2.3.5:02010*8'],
  ] as const) {
    assert.equal((await write('certs/web', { [field]: good })).status, 204);
    assert.equal((await login([web, middle])).status, 200, `${field}=${good}`);
    await write('certs/web', { [field]: bad });
    const { status, errors } = await login([web, middle]);
    assert.deepEqual(
      [status, errors],
      [400, ['no chain matching all constraints could be found for this login certificate']],
      `${field}=${bad}`,
    );
    await write('certs/web', { [field]: '' });
  }
});

test('a single trusted certificate logs in, and no other one of its name', async () => {
  const { write, login, ask } = await certWorld();
  await ask('delete', `${PATH}/certs/web`);
  // As it is pasted into a form: one line.
  assert.equal((await write('certs/one', { certificate: pinned.pem.replaceAll('\n', ' ') })).status, 204);
  assert.equal((await login([pinned])).auth.metadata.cert_name, 'one');
  assert.equal((await login([await certify('CN=pinned')])).status, 400);
  await write('certs/one', { token_bound_cidrs: '192.0.2.7' });
  assert.equal((await login([pinned])).status, 403);
  assert.equal((await login([pinned], {}, '192.0.2.7')).status, 200);
});

test('a login without a name follows every change of the roles, and takes the first that fits', async () => {
  const { ask, write, login } = await certWorld({ allowed_common_names: 'nobody' });
  const roleOf = async (...shown: TestCertificate[]) => (await login(shown)).auth?.metadata.cert_name;
  assert.deepEqual([await roleOf(pinned), await roleOf(web, middle)], [undefined, undefined]);
  await write('certs/z', { certificate: pinned.pem });
  await write('certs/y', { certificate: root.pem });
  assert.deepEqual(
    [await roleOf(pinned), await roleOf(web, middle), await roleOf(web)],
    ['z', 'y', undefined],
  );
  await write('certs/b', { certificate: middle.pem });
  await write('certs/z', { certificate: other.pem });
  assert.deepEqual(
    [await roleOf(pinned), await roleOf(web, middle), await roleOf(other)],
    [undefined, 'b', 'z'],
  );
  await ask('delete', `${PATH}/certs/b`);
  assert.deepEqual([await roleOf(web, middle), await roleOf(web)], ['y', undefined]);
});

test("renewal requires the token's own certificate, unless the mount disables that", async () => {
  const { ask, write, login, renew } = await certWorld({ token_policies: 'a' });
  const { client_token: token } = (await login([web, middle])).auth;
  assert.equal((await renew(token, web, middle)).status, 200);
  const another =
    'failed to renew entry: client identity during renewal not matching client identity used during login';
  assert.deepEqual((await renew(token, other, middle)).errors, [another]);
  assert.deepEqual((await renew(token)).errors, ['client certificate must be supplied']);
  await write('config', { disable_binding: true });
  assert.equal((await renew(token)).status, 200);
  await write('certs/web', { token_policies: 'b' });
  assert.match((await renew(token)).errors?.[0] ?? '', /policies have changed/);
  await ask('delete', `${PATH}/certs/web`);
  assert.match((await renew(token, web, middle)).errors?.[0] ?? '', /role web does not exist/);
});

test('a certificate in a CRL is rejected, and so is every certificate under it', async () => {
  const { ask, write, login, renew } = await certWorld();
  const { client_token: token } = (await login([web, middle])).auth;
  const { pem, der } = await revocationList(middle, [web]);
  assert.equal((await write('crls/Mine', { crl: pem })).status, 204);
  const { data } = await ask('read', `${PATH}/crls/mine`);
  assert.deepEqual(data, { serials: { [String(web.serial)]: {} } });
  assert.equal((await login([web, middle])).status, 400);
  assert.equal((await renew(token, web, middle)).status, 400);
  assert.equal((await login([other, middle])).status, 200);
  await write('crls/mine', {
    crl: Buffer.from((await revocationList(root, [middle])).der).toString('base64'),
  });
  assert.equal((await login([other, middle])).status, 400);
  assert.deepEqual((await ask('list', `${PATH}/crls`)).data.keys, ['mine']);
  assert.equal((await ask('delete', `${PATH}/crls/mine`)).status, 204);
  assert.equal((await login([web, middle])).status, 200);
  assert.deepEqual(
    (await write('crls/mine', { crl: Buffer.from(der.subarray(1)).toString('base64') })).errors,
    ['failed to parse CRL: the text is not a PEM CRL, or one of its blocks is damaged'],
  );
});

test('a published CRL is fetched again when it is out of date, and the old one remains in use', async () => {
  const { node, ask, write, login, outside, fetchNewer } = await certWorld();
  const { clock } = node.env;
  const day = 86_400_000;
  let list = await revocationList(middle, [], clock.now() + day);
  let fetches = 0;
  outside.set('crl.example', async () => {
    fetches += 1;
    return { status: 200, headers: {}, body: list.der };
  });
  assert.equal((await write('crls/a', { url: 'http://crl.example/a.crl' })).status, 204);
  assert.deepEqual((await ask('read', `${PATH}/crls/a`)).data, {
    cdp: { url: 'http://crl.example/a.crl', valid_until: '2024-01-02T00:00:00Z' },
  });
  list = await revocationList(middle, [web], clock.now() + 2 * day);
  await fetchNewer();
  assert.equal((await login([web, middle])).status, 200);
  assert.equal(fetches, 1);
  await clock.advance(day + 1);
  await fetchNewer();
  assert.equal((await login([web, middle])).status, 400);
  assert.equal(fetches, 2);
  outside.delete('crl.example');
  await clock.advance(2 * day);
  await fetchNewer();
  assert.equal((await login([web, middle])).status, 400);
  assert.equal((await login([other, middle])).status, 200);
  assert.equal((await write('crls/b', { url: 'http://crl.example/b' })).status, 400);
});

test('a CRL with half a million certificates is accepted, and shown in part', async () => {
  const { ask, write, login, outside } = await certWorld();
  const der = longRevocationList(500_000);
  outside.set('crl.example', async ({ replyBytesMax = 0 }) => {
    assert.ok(der.length <= replyBytesMax);
    return { status: 200, headers: {}, body: der };
  });
  assert.equal((await write('crls/large', { url: 'http://crl.example/' })).status, 204);
  const { data, warnings } = await ask('read', `${PATH}/crls/large`);
  assert.equal(Object.keys(data.serials ?? {}).length, 10_000);
  assert.match(warnings?.[0] ?? '', /^The list has more serial numbers than the 10000 that are shown/);
  assert.equal((await login([web, middle])).status, 200);
  const last = await certify('CN=last', { issuer: middle, serial: 500_000n });
  assert.equal((await login([last, middle])).status, 400);
  const text = `What it is\n${(await revocationList(middle, [web])).pem}`;
  outside.set('crl.example', async () => ({ status: 200, headers: {}, body: utf8(text) }));
  assert.equal((await write('crls/large', { url: 'http://crl.example/' })).status, 204);
  assert.equal((await login([web, middle])).status, 400);
  assert.equal((await login([last, middle])).status, 200);
});

test('an OCSP responder is queried by GET or POST, and its response is cached while valid', async () => {
  const { node, write, login, outside } = await certWorld({ ocsp_enabled: true, ocsp_max_retries: 0 });
  const { clock } = node.env;
  const ocsp = responder(middle, () => clock.now());
  outside.set('ocsp.example', ocsp.answer);
  ocsp.statuses.set(web.serial, 'good');
  assert.equal((await login([web, middle])).status, 200);
  ocsp.mood.method = 'POST';
  ocsp.mood.next = clock.now() + 3_600_000;
  assert.equal((await login([web, middle])).status, 200);
  assert.deepEqual(ocsp.asked, ['GET', 'GET', 'POST']);
  ocsp.statuses.set(web.serial, 'revoked');
  assert.equal((await login([web, middle])).status, 200);
  await clock.advance(3_600_001);
  ocsp.mood.next = undefined;
  assert.equal((await login([web, middle])).status, 400);
  ocsp.statuses.set(web.serial, 'good');
  ocsp.mood.since = clock.now() - 60_000;
  await write('certs/web', { ocsp_this_update_max_age: '59s' });
  assert.match((await login([web, middle])).errors?.[0] ?? '', /older than ocsp_this_update_max_age/);
});

test('a login heeds what changes while the responder answers, and an answer is cached for a day at most', async () => {
  const { node, write, login, outside } = await certWorld({ ocsp_enabled: true });
  const { clock } = node.env;
  const ocsp = responder(middle, () => clock.now());
  ocsp.statuses.set(web.serial, 'good');
  ocsp.mood.next = clock.now() + 100 * 3_600_000;
  for (const [path, change, status] of [
    ['certs/web', { token_policies: 'other' }, 503],
    ['crls/mine', { crl: (await revocationList(middle, [web])).pem }, 400],
  ] as const) {
    outside.set('ocsp.example', (question) => write(path, change).then(() => ocsp.answer(question)));
    assert.equal((await login([web, middle])).status, status, path);
    clock.setNow(clock.now() + 25 * 3_600_000);
  }
});

test('only the issuer or its delegated responder may sign OCSP responses for its certificates', async () => {
  const { node, login, outside } = await certWorld({ ocsp_enabled: true, ocsp_max_retries: 0 });
  const ocsp = responder(middle, () => node.env.clock.now());
  outside.set('ocsp.example', ocsp.answer);
  ocsp.statuses.set(web.serial, 'good');
  for (const [signer, status] of [
    [await certify('CN=helper', { issuer: middle, usages: [OCSP_SIGNING] }), 200],
    [await certify('CN=helper', { issuer: middle }), 400],
    [await certify('CN=helper', { issuer: root, usages: [OCSP_SIGNING] }), 400],
    [
      await certify('CN=helper', {
        issuer: middle,
        usages: [OCSP_SIGNING],
        until: node.env.clock.now() - 1000,
      }),
      400,
    ],
  ] as const) {
    ocsp.mood.signer = signer;
    assert.equal((await login([web, middle])).status, status);
  }
});

test('login fails without an OCSP response, unless the role fails open', async () => {
  const { write, login, outside, node } = await certWorld({ ocsp_enabled: true, ocsp_max_retries: 0 });
  const refused = await login([web, middle]);
  assert.equal(refused.status, 500);
  assert.match(
    refused.errors?.[0] ?? '',
    /additionally got errors during verification: 1 error occurred:\n\t\* nobody is there/,
  );
  assert.match((await login([other, middle])).errors?.[0] ?? '', /no OCSP responder is known/);
  await write('certs/web', { ocsp_fail_open: true });
  assert.equal((await login([web, middle])).status, 200);
  // Every responder is asked, and one that knows is enough.
  const [a, b] = [
    responder(middle, () => node.env.clock.now()),
    responder(middle, () => node.env.clock.now()),
  ];
  a.statuses.set(web.serial, 'good');
  b.statuses.set(web.serial, 'revoked');
  outside.set('a.example', a.answer);
  outside.set('b.example', b.answer);
  await write('certs/web', { ocsp_servers_override: 'http://a.example,http://b.example' });
  assert.equal((await login([web, middle])).status, 200);
  await write('certs/web', { ocsp_query_all_servers: true });
  assert.equal((await login([web, middle])).status, 400);
});

test('an invalid role is refused with the reason', async () => {
  const { write, ask } = await certWorld();
  const server = await certify('CN=s', { usages: ['1.3.6.1.5.5.7.3.1'] });
  for (const [body, wanted] of [
    [{ certificate: 'x' }, 'failed to parse certificate'],
    [{ certificate: root.keyPem }, /^"certificate" contains a private key/],
    [{ certificate: server.pem }, /^nonCA certificates should have TLS client authentication/],
    [{ required_extensions: '1.2.3' }, /^required_extensions has to be OID:TEXT/],
    [{ ocsp_max_retries: -1 }, 'ocsp_max_retries can not be a negative number'],
    [{ ocsp_this_update_max_age: -100 }, /"ocsp_this_update_max_age": cannot provide negative value '-100'$/],
  ] as const) {
    const { status, errors } = await write('certs/web', body);
    assert.equal(status, 400);
    if (typeof wanted === 'string') assert.deepEqual(errors, [wanted]);
    else assert.match(errors?.[0] ?? '', wanted);
  }
  assert.equal((await ask('read', `${PATH}/certs/web`)).data.certificate, root.pem);
  assert.equal((await write('certs/many', { certificate: chainPem(middle, root), lease: 60 })).status, 204);
  assert.equal((await ask('read', `${PATH}/certs/many`)).data.token_ttl, 60);
});

test('a responder that lacks one certificate is still asked about the next, and so is one that was silent', async () => {
  const { node, login, outside } = await certWorld({
    ocsp_enabled: true,
    ocsp_fail_open: true,
    ocsp_max_retries: 0,
    ocsp_servers_override: 'http://ocsp.example',
  });
  const ocsp = responder(middle, () => node.env.clock.now());
  ocsp.statuses.set(web.serial, 'revoked');
  const notFound = async () => ({ status: 404, headers: {}, body: utf8('') });
  for (const answer of [ocsp.answer, notFound]) {
    outside.set('ocsp.example', answer);
    assert.equal((await login([other, middle])).status, 200);
    outside.set('ocsp.example', ocsp.answer);
    assert.equal((await login([web, middle])).status, 400);
  }
  ocsp.mood.silent = true;
  ocsp.asked.length = 0;
  for (const _ of [1, 2]) assert.equal((await login([other, middle])).status, 200);
  assert.deepEqual(ocsp.asked, ['GET', 'GET']);
  ocsp.mood.silent = false;
  ocsp.statuses.set(other.serial, 'revoked');
  assert.equal((await login([other, middle])).status, 400);
});

test('a renewal asks the responder, so a revoked certificate keeps no token alive', async () => {
  const { node, ask, write, login, renew, outside } = await certWorld({
    ocsp_enabled: true,
    ocsp_max_retries: 0,
    token_period: '1h',
  });
  const ocsp = responder(middle, () => node.env.clock.now());
  outside.set('ocsp.example', ocsp.answer);
  ocsp.statuses.set(web.serial, 'good');
  const { client_token: token } = (await login([web, middle])).auth;
  assert.equal((await renew(token, web, middle)).status, 200);
  ocsp.statuses.set(web.serial, 'revoked');
  const refused = ['no chain matching all constraints could be found for this login certificate'];
  assert.deepEqual((await renew(token, web, middle)).errors, refused);
  const named = { body: { token }, clientCertificates: [web.der, middle.der] };
  assert.deepEqual((await ask('update', 'auth/token/renew', named)).errors, refused);
  ocsp.mood.silent = true;
  assert.match((await renew(token, web, middle)).errors?.[0] ?? '', /nobody is there/);
  await write('config', { disable_binding: true });
  assert.equal((await renew(token)).status, 200);
  await write('config', { disable_binding: false });
  await write('certs/web', { ocsp_fail_open: true });
  assert.deepEqual((await renew(token, web, middle)).errors, refused);
});

test('a certificate with the key of a trusted one neither logs in nor renews', async () => {
  const { write, login, renew } = await certWorld();
  await write('certs/one', { certificate: pinned.pem });
  for (const name of ['CN=admin', 'CN=pinned']) {
    assert.equal(
      (await login([await certify(name, { keys: pinned.keys, serial: pinned.serial })])).status,
      400,
    );
  }
  const { client_token: token } = (await login([other, middle])).auth;
  const sibling = await certify('CN=other', { issuer: middle, keys: other.keys });
  assert.equal((await renew(token, sibling, middle)).status, 400);
});

test('a certificate without a common name is named by the SAN that its role has checked', async () => {
  const { login, write } = await certWorld();
  const entityOf = async (...uris: string[]) =>
    (await login([await certify('O=SPIRE', { issuer: root, uris })])).auth.entity_id;
  const [a, b] = [await entityOf('spiffe://td/a'), await entityOf('spiffe://td/b')];
  assert.notEqual(a, b);
  assert.equal(await entityOf('https://x.example', 'spiffe://td/a'), a);
  assert.match(
    (await login([await certify('O=SPIRE', { issuer: root })])).errors?.[0] ?? '',
    /^missing name in alias/,
  );
  await write('certs/web', { allowed_uri_sans: 'spiffe://td/b' });
  assert.equal(await entityOf('spiffe://td/a', 'spiffe://td/b'), b);
});

test('a role takes its CAs from PKCS#7, and refuses a bundle with a damaged block', async () => {
  const { login, write } = await certWorld({ certificate: pinned.pem });
  const { pem, der } = pkcs7Bundle(root, middle);
  for (const certificate of [pem, pem.replaceAll('PKCS7', 'CERTIFICATE'), toBase64(der)]) {
    assert.equal((await write('certs/web', { certificate })).status, 204);
    assert.equal((await login([web])).status, 200);
  }
  for (const damaged of [
    middle.pem.slice(0, -30),
    middle.pem.replace(/\n.{8}/, '\n'),
    pem.replace(/.{64}\n(?=.*\n-)/, ''),
  ]) {
    assert.match(
      (await write('certs/web', { certificate: root.pem + damaged })).errors?.[0] ?? '',
      /is damaged/,
    );
  }
  const unmarked = Buffer.from(root.pem, 'utf16le');
  for (const [path, body] of [
    ['certs/web', { certificate: unmarked.toString('base64') }],
    ['crls/web', { crl: unmarked.toString() }],
  ] as const) {
    const { status, errors } = await write(path, body);
    assert.match(`${status} ${errors}`, /^400 .* is neither UTF-8 nor UTF-16 with a byte-order mark/);
  }
});

test('every CRL of a file counts, and a damaged one refuses the file', async () => {
  const { node, write, login, outside, fetchNewer } = await certWorld();
  const { clock } = node.env;
  const [a, b] = [
    await revocationList(middle, [other], clock.now() + 9e6),
    await revocationList(middle, [web], clock.now() + 1000),
  ];
  const statuses = async () => [(await login([other, middle])).status, (await login([web, middle])).status];
  for (const crl of [a.pem + b.pem, `${middle.pem}${a.pem.trim()}\ufeff${b.pem.replaceAll('\n', '\r\n')}`]) {
    assert.equal((await write('crls/x', { crl })).status, 204);
    assert.deepEqual(await statuses(), [400, 400]);
  }
  for (const damaged of [b.pem.slice(0, -30), b.pem.slice(30), b.pem.replace(/\n.{8}/, '\n')]) {
    assert.equal((await write('crls/x', { crl: a.pem + damaged })).status, 400);
  }
  let body = concat(a.der, b.der);
  outside.set('crl.example', async () => ({ status: 200, headers: {}, body }));
  await write('crls/x', { url: 'http://crl.example/' });
  assert.deepEqual(await statuses(), [400, 400]);
  await clock.advance(2000);
  body = (await revocationList(middle, [], clock.now() - 60_000)).der;
  await fetchNewer();
  assert.deepEqual(await statuses(), [400, 400], 'an older list replaces none');
  body = a.der;
  await fetchNewer();
  assert.deepEqual(await statuses(), [400, 200], 'the file is due when its first list is');
});

test('ocsp_fail_open lets no doubtful "revoked" pass', async () => {
  const { node, login, outside } = await certWorld({
    ocsp_enabled: true,
    ocsp_fail_open: true,
    ocsp_max_retries: 0,
    ocsp_this_update_max_age: '1h',
    ocsp_servers_override: 'http://a.example,http://b.example',
  });
  const now = node.env.clock.now();
  const cut = (reply: HttpReply) => ({ ...reply, body: reply.body.subarray(0, -20) });
  const failed = (reply: HttpReply) => ({ ...reply, status: 500 });
  for (const [mood, change] of [
    [{ hash: 'SHA-1' }],
    [{ signer: pinned }],
    [{ next: now - 60_000 }],
    [{ since: now + 9e6 }],
    [{ since: now - 9e6 }],
    [{}, cut],
    [{}, failed],
  ] as const) {
    const client = await certify('CN=client', { issuer: middle });
    const [first, second] = [responder(middle, () => now), responder(middle, () => now)];
    Object.assign(first.mood, mood);
    outside.set('a.example', (question) => first.answer(question).then(change));
    outside.set('b.example', second.answer);
    second.statuses.set(client.serial, 'good');
    first.statuses.set(client.serial, 'good');
    if (change !== cut) assert.equal((await login([client, middle])).status, 200);
    first.statuses.set(client.serial, 'revoked');
    assert.equal((await login([client, middle])).status, 400, `${Object.keys(mood)} ${change?.name}`);
  }
});

test('OCSP is not skipped for a single trusted certificate whose issuer is unknown', async () => {
  const { node, write, login, outside } = await certWorld({ certificate: web.pem, ocsp_enabled: true });
  const ocsp = responder(middle, () => node.env.clock.now());
  outside.set('ocsp.example', ocsp.answer);
  ocsp.statuses.set(web.serial, 'good');
  assert.match((await login([web])).errors?.[0] ?? '', /add it to ocsp_ca_certificates/);
  await write('certs/web', {
    ocsp_ca_certificates: chainPem(await certify('CN=Middle', { authority: {} }), middle),
  });
  assert.equal((await login([web])).status, 200);
});

test('a responder that throttles, fails or hangs is asked again, and its outage is a 500', async () => {
  const {
    node: { env },
    login,
    outside,
  } = await certWorld({ ocsp_enabled: true });
  const ocsp = responder(middle, () => env.clock.now());
  ocsp.statuses.set(web.serial, 'good');
  const reply = async (status: number, ...body: number[]) => ({
    status,
    headers: {},
    body: Uint8Array.from(body),
  });
  const { answer } = inNoTime({ answer: ocsp.answer });
  const tryLater = reply(200, 0x30, 3, 0x0a, 1, 3);
  for (const trouble of [reply(429), reply(500), tryLater, new Promise<never>(() => undefined)]) {
    for (let [left, status] of [
      [100, 500],
      [1, 200],
    ] as [number, number][]) {
      outside.set('ocsp.example', (question) => (left-- > 0 ? trouble : answer(question)));
      assert.equal((await waitedFor(env, login([web, middle]))).status, status);
    }
  }
});

test('a CRL server that throttles or fails once is asked again, and one that hangs is a 500', async () => {
  const { node, write, outside } = await certWorld();
  const { der } = await revocationList(middle, [web], node.env.clock.now() + 86_400_000);
  const add = async () =>
    (await waitedFor(node.env, write('crls/a', { url: 'http://crl.example/a.crl' }))).status;
  const statuses = [429, 503];
  outside.set('crl.example', async () => ({ status: statuses.shift() ?? 200, headers: {}, body: der }));
  assert.equal(await add(), 204);
  outside.set('crl.example', () => new Promise(() => undefined));
  assert.equal(await add(), 500);
});
