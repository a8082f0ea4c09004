/** The refusals of ACME, with a client and hosts in memory. tests/proof/hosts/acme.test.ts has a real client. */
import assert from 'node:assert/strict';
import { createHmac, generateKeyPairSync, X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import type { AnyJson } from '../../../../model/logical/testing/request.ts';
import { acmeWorld, BASE, jws, kindOf } from '../../../../testing/backends/acme.ts';
import { HOUR_MS } from '../../../../testing/backends/pki.ts';
import { tidied } from '../../../../testing/backends/pki-tidied.ts';
import { isOnLoopback } from './validation.ts';

test('every directory certifies the proven name alone, for its own account', async () => {
  const { client, clock } = await acmeWorld({ max_ttl: '2h' });
  for (const directory of ['acme/', 'roles/web/acme/', 'issuer/root/acme/', 'issuer/root/roles/web/acme/']) {
    const [ann, bob] = [client(directory), client(directory)];
    const order = await ann.order('a.example.com');
    assert.equal(kindOf(await ann.finalize(order)), 'orderNotReady');
    assert.equal(kindOf(await ann.post(order.finalize.replace(/finalize$/, 'cert'))), 'orderNotReady');
    assert.equal((await ann.post(await ann.publish(order), {})).status, 'valid');
    await bob.post('new-account', {});
    assert.equal((await bob.finalize(order)).status, 404);
    for (const more of [
      { alt_names: 'b.example.com' },
      { ip_sans: '192.0.2.1' },
      { uri_sans: 'a:b' },
      { common_name: '*.example.com' },
    ])
      assert.equal(kindOf(await ann.finalize(order, more)), 'badCSR');
    const made = new X509Certificate(
      await ann.post((await ann.finalize(order, { organization: 'admins' })).certificate),
    );
    assert.deepEqual(
      [made.subject, made.keyUsage, +made.validToDate],
      ['CN=a.example.com', ['1.3.6.1.5.5.7.3.1'], clock.now() + 2 * HOUR_MS],
    );
    assert.equal(kindOf(await ann.finalize(order)), 'orderNotReady');
    const kinds = [];
    for (const sender of [bob, client(directory), ann, ann])
      kinds.push(kindOf(await sender.post('revoke-cert', { certificate: made.raw.toString('base64url') })));
    assert.deepEqual(kinds, ['unauthorized', 'unauthorized', undefined, 'alreadyRevoked']);
  }
});

test('a failed challenge of each type invalidates its order after five attempts, and reveals nothing of the host', async () => {
  const { client, clock } = await acmeWorld();
  for (const at of [0, 1, 2]) {
    const ann = client();
    const {
      authorizations: [url],
    } = await ann.order('a.example.com');
    const { status, error } = await ann.post((await ann.post(url)).challenges[at].url, {});
    assert.deepEqual(
      [status, kindOf(error), /private/.test(error.detail)],
      ['processing', 'incorrectResponse', false],
    );
    const { orders } = await ann.post('orders');
    for (const expected of ['pending', 'pending', 'pending', 'invalid']) {
      await clock.advance(5000);
      assert.equal((await ann.post(orders[0])).status, expected);
    }
  }
});

test('a wildcard needs DNS, where a late record counts, and an address needs HTTP', async () => {
  const { client, clock } = await acmeWorld();
  const ann = client();
  for (const [value, type, offered] of [
    ['*.example.com', 'dns', 'dns-01'],
    ['192.0.2.1', 'ip', 'http-01'],
  ] as const) {
    const order = await ann.order(value, type);
    const { challenges } = await ann.post(order.authorizations[0]);
    assert.deepEqual(
      challenges.map((one: AnyJson) => one.type),
      [offered],
    );
    assert.equal((await ann.post(challenges[0].url.replace(offered, 'tls-alpn-01'), {})).status, 404);
    await ann.post(challenges[0].url, {});
    await ann.publish(order);
    await clock.advance(5000);
    assert.equal((await ann.post(order.authorizations[0])).status, 'valid');
    assert.equal((await ann.finalize(order, { common_name: value })).status, 'valid');
  }
});

test('a request needs a fresh nonce, its own URL, the key of its account, and a name of the role', async () => {
  const { client, node } = await acmeWorld();
  const ann = client('roles/web/acme/');
  assert.equal(kindOf(await ann.order('other.org')), 'rejectedIdentifier');
  for (const name of ['a.example.com/x', 'a.example.com:81', '0xc0.0.2.1', 'a.example.com.'])
    assert.equal(kindOf(await ann.order(name)), 'malformed');
  const nonce = node.headers()['replay-nonce'];
  for (const [header, kind] of [
    [{ nonce }, undefined],
    [{ nonce }, 'badNonce'],
    [{ url: BASE }, 'unauthorized'],
    [{ alg: 'none' }, 'badSignatureAlgorithm'],
    [{ jwk: ann.jwk }, 'malformed'],
  ] as const)
    assert.equal(kindOf(await ann.post('orders', undefined, header)), kind);
  assert.match(
    (await client('roles/web/acme/').post('orders', undefined, { jwk: undefined, kid: ann.kid() })).detail,
    /signature/,
  );
  assert.equal(kindOf(await ann.post(`${BASE}acme/orders`)), 'accountDoesNotExist');
});

test('an account needs a strong key of its own, acts only for itself, and loses what it gives up', async () => {
  const { client, node, clock, write } = await acmeWorld();
  const [ann, bob, next] = [client(), client(), client()];
  const order = await ann.order('a.example.com');
  await ann.post(await ann.publish(order), {});
  await write('keys/import', {
    key_name: 'ann',
    pem_bundle: ann.privateKey.export({ type: 'pkcs8', format: 'pem' }),
  });
  const request = { key_ref: 'ann', common_name: 'a.example.com', format: 'der' };
  const { csr } = await write('intermediate/generate/existing', request);
  assert.match((await ann.post(order.finalize, { csr })).detail, /not match account key/);
  await ann.post(order.authorizations[0], { status: 'deactivated' });
  assert.equal(kindOf(await ann.finalize(order)), 'orderNotReady');
  assert.match((await bob.post('orders')).detail, /needs the 'kid'/);
  const jwk = generateKeyPairSync('rsa', { modulusLength: 1024 }).publicKey.export({ format: 'jwk' });
  assert.equal(kindOf(await bob.post('new-account', {}, { jwk, alg: 'RS256' })), 'badPublicKey');
  await bob.post('new-account', {});
  assert.equal(kindOf(await bob.post(ann.kid(), { status: 'deactivated' })), 'unauthorized');
  for (const other of [{ account: ann.kid() }, { oldKey: ann.jwk }]) {
    const change = { account: bob.kid(), oldKey: bob.jwk, ...other };
    const inner = next.signed({ url: `${BASE}acme/key-change`, jwk: next.jwk }, change);
    assert.match((await bob.post('key-change', inner)).detail, /those of the signer/);
  }
  const nonce = node.headers()['replay-nonce'];
  await clock.advance(HOUR_MS);
  assert.equal(kindOf(await bob.post('orders', undefined, { nonce })), 'badNonce');
  await write('config/acme', { eab_policy: 'always-required' });
  assert.equal(kindOf(await bob.post('orders')), 'externalAccountRequired');
});

test('an external key admits one account to one directory', async () => {
  const { client, write, list } = await acmeWorld({ eab_policy: 'always-required' });
  const { id, key } = await write('acme/new-eab');
  const register = async (directory: string, secret: string) => {
    const { post, jwk } = client(directory);
    const mac = (message: Buffer) =>
      createHmac('sha256', Buffer.from(secret, 'base64url')).update(message).digest();
    return (
      await post('new-account', {
        externalAccountBinding: jws(
          { alg: 'HS256', kid: id, url: `${BASE}${directory}new-account` },
          jwk,
          mac,
        ),
      })
    ).status;
  };
  assert.equal(kindOf(await client().post('new-account', {})), 'externalAccountRequired');
  assert.deepEqual(await list('eab'), [id]);
  assert.deepEqual(
    [
      await register('acme/', 'AAAA'),
      await register('roles/web/acme/', key),
      await register('acme/', key),
      await register('acme/', key),
    ],
    [401, 401, 'valid', 401],
  );
});

test('an account changes its key, is deactivated, and is deleted with its orders', async () => {
  const world = await acmeWorld();
  const [old, next] = [world.client(), world.client()];
  await old.order('a.example.com');
  await old.post(
    'key-change',
    next.signed({ url: `${BASE}acme/key-change`, jwk: next.jwk }, { account: old.kid(), oldKey: old.jwk }),
  );
  await next.post('new-account', { onlyReturnExisting: true });
  assert.deepEqual([next.kid(), (await old.post('orders')).status], [old.kid(), 400]);
  await next.post(next.kid(), { status: 'deactivated' });
  assert.equal(kindOf(await next.post('orders')), 'unauthorized');
  await world.clock.advance(721 * HOUR_MS);
  await world.write('tidy', { tidy_acme: true });
  const status = await tidied(world);
  assert.deepEqual([status.acme_orders_deleted_count, status.acme_account_deleted_count], [1, 1]);
});

test('an operator lists, reads and revokes accounts', async () => {
  const { client, list, read, write, refuses } = await acmeWorld();
  const ann = client();
  await ann.order('a.example.com');
  const [id] = await list('acme/mgmt/account/keyid');
  const path = `acme/mgmt/account/keyid/${id}`;
  assert.deepEqual((await read(path)).orders[0].identifiers, [{ type: 'dns', value: 'a.example.com' }]);
  await refuses(path, { status: 'gone' }, /status must be/);
  await write(path, { status: 'revoked' });
  assert.equal(kindOf(await ann.post('orders')), 'unauthorized');
  await write(path, { status: 'valid' });
  assert.equal((await ann.post('orders')).orders.length, 1);
});

test('a proven name outside the name constraints of the issuer gets no certificate', async () => {
  const { client, write } = await acmeWorld();
  await write('root/generate/internal', {
    key_type: 'ec',
    common_name: 'Org CA',
    issuer_name: 'org',
    permitted_dns_domains: 'example.org',
  });
  const ann = client('issuer/org/acme/');
  const order = await ann.order('a.example.com');
  await ann.post(await ann.publish(order), {});
  assert.equal(kindOf(await ann.finalize(order)), 'rejectedIdentifier');
});

test('the configuration closes directories', async () => {
  const { write, ask } = await acmeWorld({
    default_directory_policy: 'forbid',
    allowed_roles: 'web',
    allowed_issuers: 'root',
  });
  await write('roles/other');
  await write('root/rotate/internal', { key_type: 'ec' });
  const statuses = () =>
    Promise.all(
      [
        'roles/web/acme/directory',
        'acme/directory',
        'issuer/root/acme/directory',
        'roles/other/acme/directory',
        'issuer/next/roles/web/acme/directory',
      ].map(async (path) => (await ask('read', path)).status),
    );
  assert.deepEqual(await statuses(), [200, 401, 401, 401, 401]);
  await write('config/acme', { enabled: false });
  assert.deepEqual(await statuses(), [404, 404, 404, 404, 404]);
});

test('only a directory that is itself on loopback may validate challenges on loopback', () => {
  for (const host of ['127.0.0.1:8200', 'localhost', '[::1]:8200'])
    assert.ok(isOnLoopback(`http://${host}/v1/pki/acme/`), host);
  for (const host of ['vault.example.com', '127.0.0.1.example.com', 'localhost@example.com'])
    assert.ok(!isOnLoopback(`https://${host}/v1/pki/acme/`), host);
});
