import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { text, tryText } from '../../../base/bytes.ts';
import { putSecretLease, type SecretLease } from '../../../model/leases/lease.ts';
import { beginGrace } from '../../../model/tokens/grace.ts';
import { leaseKey, TOKEN_PREFIX } from '../../../model/tokens/keys.ts';
import { addRevokedPrefix } from '../../../model/tokens/revoked-prefixes.ts';
import type { TokenEntry } from '../../../model/tokens/token.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import { type Converted, converted } from '../../../testing/convert/converted.ts';
import { type Exported, exported, roundTrip } from '../../../testing/convert/exported.ts';
import { accepted, HOUR_MS, HOUR_NS, TokenSource } from '../../../testing/convert/token-source.ts';

const OTPS = 'ssh/creds/ops/';

function withOtps(): TokenSource {
  const s = new TokenSource();
  s.mount('ssh/', 'ssh');
  return s;
}

function served(t: TestContext, s: TokenSource): Promise<Converted> {
  return converted(t, s, { env: s.env });
}

async function leasesLeft({ env, call }: Converted): Promise<unknown> {
  for (let step = 0; step < 5; step++) await env.clock.advance(1000);
  return (await call('list', `sys/leases/lookup/${OTPS}`)).at('data.keys');
}

async function storedLease({ target }: Exported, id: string) {
  return JSON.parse(text((await target.get(`sys/expire/id/${id}`)) ?? assert.fail(`${id} is not exported`)));
}

function changeLease({ site }: Converted, name: string, changes: Partial<SecretLease>): Promise<void> {
  return site.vault.core.store.transact(async (tx) => {
    const lease = (await getJson<SecretLease>(tx, leaseKey(OTPS + name))) ?? assert.fail(name);
    putSecretLease(tx, { ...lease, ...changes }, lease);
  });
}

test('given tokens keep working in every form, and the others only hold their children and leases', async (t) => {
  const s = withOtps();
  s.tenant('team/', 'abcde');
  const top = s.token({ display_name: 'token-top' });
  const given = {
    long: s.long(s.token({ parent: top })),
    legacy: s.token({ id: `s.${'l'.repeat(24)}`, parent: top }),
    chosen: s.token({ id: 'chosen', parent: top }),
    tenant: s.token({ parent: top, namespace_id: 'abcde' }, {}, '.abcde'),
  };
  const cubbyhole = (token: string) => `${token === given.tenant ? 'team/' : ''}cubbyhole/a`;
  s.lease(`${OTPS}top`, top);
  s.lease(`${OTPS}other`, s.token());
  const from = await served(t, s);
  for (const token of [top, ...Object.values(given)])
    await from.call('update', cubbyhole(token), { b: 1 }, token);
  const { back, losses, logins, report } = await roundTrip(t, from, {
    product: 'openbao',
    tokenTexts: Object.values(given),
  });
  assert.match(logins.join('\n'), /^auth\/token\/ \(token-top\): no auth method issued/m);
  assert.match(logins.join('\n'), /^auth\/token\/ \(token, accessor accessor6\): /m);
  assert.match(losses.join('\n'), /^auth\/token\/ \(token-top\): the cubbyholes[^\n]*$/);
  for (const token of Object.values(given)) {
    assert.ok(!JSON.stringify(report).includes(token));
    assert.equal((await back.call('read', cubbyhole(token), {}, token)).at('data.b'), 1);
  }
  assert.deepEqual(await accepted(back.site, { top, ...given }), Object.keys(given));
  assert.deepEqual(await leasesLeft(back), ['other', 'top']);
  await back.call('update', 'auth/token/revoke-accessor', { accessor: 'accessor1' });
  assert.deepEqual(await accepted(back.site, given), []);
  assert.deepEqual(await leasesLeft(back), ['other']);
});

test('a text that gives no token is named by its position', async (t) => {
  const s = new TokenSource();
  s.tenant('team/', 'abcde');
  const [live, revoked, tenant] = [s.token(), s.token(), s.token({ namespace_id: 'abcde' }, {}, '.abcde')];
  const from = await served(t, s);
  await from.call('update', 'auth/token/revoke', { token: revoked });
  const tokenTexts = [live, revoked, s.batch(), s.long(live, 'another key'), 'eyJ.not.signed', tenant];
  const { losses } = await exported(from.site, { tokenTexts });
  assert.deepEqual(
    losses.flatMap(
      (line) => /^token (\d) of the -tokens file: .*(unknown|namespace)/.exec(line)?.slice(1).join() ?? [],
    ),
    ['2,unknown', '3,unknown', '4,unknown', '5,unknown', '6,namespace'],
  );
});

test('a lease that has ended arrives expired, and that of a batch token ends with it', async (t) => {
  const s = withOtps();
  const [alive, ending] = [
    s.token({ path: 'auth/token/create/a' }),
    s.token({ path: 'auth/token/create/b' }),
  ];
  for (const name of ['alive', 'irrevocable', 'revoked']) s.lease(OTPS + name, alive);
  s.lease(`${OTPS}deadParent`, s.token({ parent: ending }));
  s.lease(`${OTPS}batch`, s.batch({ parent: alive }));
  s.lease(`${OTPS}orphanBatch`, s.batch({ ttlNs: 2 * HOUR_NS }), { expire_time: s.inHours(3) });
  s.lease('ssh/creds/going/one', alive);
  const from = await served(t, s);
  const retryTime = s.env.clock.now() + 9 * HOUR_MS;
  await changeLease(from, 'irrevocable', { irrevocable: true, attempts: 6, revokeError: 'no', retryTime });
  await changeLease(from, 'revoked', { revoked: true, retryTime });
  await from.site.vault.core.store.transact(async (tx) => {
    for (const prefix of ['auth/token/create/b/', 'ssh/creds/going/'])
      await addRevokedPrefix(tx, { prefix, before: s.env.clock.now() });
  });
  const result = await roundTrip(t, from, { tokenTexts: [alive] });
  assert.deepEqual(result.losses, []);
  for (const id of [`${OTPS}irrevocable`, `${OTPS}revoked`, `${OTPS}deadParent`, 'ssh/creds/going/one']) {
    const { expire_time, revokeErr } = await storedLease(result, id);
    assert.deepEqual([Date.parse(expire_time), revokeErr], [s.env.clock.now(), undefined], id);
  }
  const { back } = result;
  assert.deepEqual(await leasesLeft(back), ['alive', 'batch', 'orphanBatch']);
  await back.call('update', 'auth/token/revoke', { token: alive });
  assert.deepEqual(await leasesLeft(back), ['orphanBatch']);
  const { client_token: holder } = await storedLease(result, `${OTPS}orphanBatch`);
  const { policies, ttl } = Object(
    (await back.call('update', 'auth/token/lookup', { token: holder })).at('data'),
  );
  assert.deepEqual([policies, ttl], [[], 7190]);
});

test('a lease keeps the expiry that the grace after a failover gives it', async (t) => {
  const s = withOtps();
  s.lease(`${OTPS}one`, s.token(), { expire_time: s.inHours(0.1) });
  const from = await served(t, s);
  const now = s.env.clock.now();
  await from.site.vault.core.store.transact((tx) =>
    beginGrace(tx, now - HOUR_MS / 2, now, HOUR_MS, undefined),
  );
  const { expire_time } = await storedLease(await exported(from.site), `${OTPS}one`);
  assert.equal(Date.parse(expire_time), now + HOUR_MS / 2);
});

test('the lease of a mount that has moved is revoked at the new path', async (t) => {
  const s = withOtps();
  s.lease(`${OTPS}one`, s.token());
  const from = await served(t, s);
  await changeLease(from, 'one', {
    id: 'old/creds/ops/two',
    path: 'old/creds/ops',
    mountPath: 'old/',
    revoked: true,
    left: true,
  });
  const { lease_id, path } = await storedLease(await exported(from.site), `${OTPS}two`);
  assert.deepEqual([lease_id, path], [`${OTPS}two`, 'ssh/creds/ops']);
});

test('the tokens of a missing auth method stay behind with their descendants, and each affected lease is named', async (t) => {
  const s = withOtps();
  s.mount('auth/github/', 'github');
  const child = s.token({ parent: s.token({ path: 'auth/github/login', display_name: 'github-ann' }) });
  s.lease(`${OTPS}child`, child);
  s.lease(`${OTPS}gone`, s.token());
  const from = await served(t, s);
  await changeLease(from, 'gone', { storage: 'shared/logical/gone/' });
  const { back, losses, logins } = await roundTrip(t, from, { product: 'openbao', tokenTexts: [child] });
  for (const line of [
    /^token 1 of the -tokens file: .*ancestors/m,
    /^ssh\/creds\/ops\/child: the target revokes this lease at once/m,
    /^ssh\/creds\/ops\/gone: .*its mount is not exported.*revoke this lease before/m,
  ])
    assert.match(losses.join('\n'), line);
  assert.match(logins.join('\n'), /^auth\/github\/ \(github-ann\): .*not exported/m);
  assert.deepEqual(await accepted(back.site, { child }), []);
  assert.equal(await leasesLeft(back), undefined);
});

test('a token with an unknown field stays behind with its children', async (t) => {
  const s = new TokenSource();
  const parent = s.token({ display_name: 'token-later' });
  const held = { parent, child: s.token({ parent }), other: s.token() };
  const from = await served(t, s);
  await from.site.vault.core.store.transact(async (tx) => {
    for (const key of await tx.scan(TOKEN_PREFIX, 9)) {
      const token = await getJson<TokenEntry>(tx, key);
      if (token?.displayName === 'token-later') putJson(tx, key, { ...token, onlyOnMondays: true });
    }
  });
  const { back, losses } = await roundTrip(t, from, { tokenTexts: Object.values(held) });
  assert.match(losses.join('\n'), /\(token-later\): .*onlyOnMondays/);
  assert.deepEqual(await accepted(back.site, held), ['other']);
});

test('roles and the limits of their tokens return', async (t) => {
  const from = await served(t, new TokenSource());
  const { site } = from;
  const limits = {
    explicit_max_ttl: '5h',
    bound_cidrs: '10.0.0.0/8',
    token_num_uses: 3,
    disallowed_policies: 'admin',
  };
  await site.write('auth/token/roles/plain', limits);
  await site.write('auth/token/roles/periodic', { token_period: '1h' });
  const tokens: string[] = [];
  for (const role of ['plain', 'periodic'])
    tokens.push(
      (await site.write(`auth/token/create/${role}`, { policies: ['a'], explicit_max_ttl: '2h' })).text(
        'auth.client_token',
      ),
    );
  const { back, losses } = await roundTrip(t, from, { tokenTexts: tokens });
  assert.equal(losses.length, 1);
  assert.match(losses.join(), /\(role periodic\): .*cannot be renewed/);
  const reads = (one: Converted) =>
    Promise.all(
      [
        one.site.read('auth/token/roles/plain'),
        one.site.write('auth/token/lookup', { token: tokens[0] }),
      ].map(async (answer) => (await answer).at('data')),
    );
  assert.deepEqual(await reads(back), await reads(from));
  assert.equal((await back.call('update', 'auth/token/renew', { token: tokens[1] })).status, 400);
});

test('a token whose creator in another namespace is disabled does not return, although it is given', async (t) => {
  const from = await served(t, new TokenSource());
  const { site, call } = from;
  await site.write('sys/namespaces/team');
  await site.write('sys/policies/acl/admin', {
    policy: 'path "*" { capabilities = ["create", "update", "sudo"] }',
  });
  await site.write('sys/auth/apps', { type: 'approle' });
  await site.write('auth/apps/role/ann', {
    role_id: 'ann',
    bind_secret_id: false,
    token_bound_cidrs: '0.0.0.0/0',
    policies: 'admin',
  });
  const login = await site.write('auth/apps/login', { role_id: 'ann' });
  const created = await call(
    'update',
    'team/auth/token/create',
    { policies: ['default'] },
    login.text('auth.client_token'),
  );
  const child = String(created.at('auth.client_token'));
  const options = { product: 'openbao', tokenTexts: [child] } as const;
  const enabled = await exported(site, options);
  assert.match(enabled.warnings.join('\n'), /^team\/auth\/token\/ .*disabling the entity that created/m);
  await site.write(`identity/entity/id/${login.text('auth.entity_id')}`, { disabled: true });
  const disabled = await exported(site, options);
  assert.match(disabled.losses.join('\n'), /^team\/auth\/token\/ .*entity of its creator is disabled/m);
  const holdsChild = ({ target }: Exported) =>
    [...target.scan('')].some(({ value }) => tryText(value())?.includes(child));
  assert.deepEqual([enabled, disabled].map(holdsChild), [true, false]);
});
