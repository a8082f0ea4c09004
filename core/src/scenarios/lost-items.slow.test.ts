/** Clients revoke or delete items that a failover has lost, and put-back revives none of those credentials. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ROLES } from '../backends/auth/approle/role.ts';
import { restoreNote } from '../replication/dr/restores.ts';
import { putOwn } from '../replication/skeleton/rows.ts';
import { snapshotOf } from '../replication/testing/snapshot.ts';
import { ExclusiveGate } from '../storage/barrier/exclusive-gate.ts';
import { getJson, putJson } from '../storage/barrier/json-entry.ts';
import { AclServer, CONNECTION } from '../testing/backends/database.ts';
import { EC, serialsOn, WEB } from '../testing/backends/pki.ts';
import { subscribe } from '../testing/events.ts';
import { Regions } from '../testing/regions.ts';
import { restoreOn } from '../testing/restore.ts';
import { DR, PERFORMANCE, type Site, Sites } from '../testing/sites.ts';
import { tokenWith } from '../testing/tokens.ts';

async function pair() {
  const { sites, a, b, clock } = await Sites.pair();
  for (const type of ['pki', 'transit', 'ldap']) await a.write(`sys/mounts/${type}`, { type });
  for (const type of ['approle', 'cert']) await a.write(`sys/auth/${type}`, { type });
  const root = (name: string) =>
    a.write('pki/root/generate/internal', { ...EC, common_name: name, issuer_name: name, ttl: '700h' });
  await root('first');
  await root('second');
  await a.write('pki/roles/web', { ...WEB, generate_lease: true });
  return {
    sites,
    a,
    b,
    clock,
    issue: (issuer: string) => a.write(`pki/issuer/${issuer}/issue/web`, { common_name: 'a.example.com' }),
    listed: async (issuer: string) => serialsOn((await b.read(`pki/issuer/${issuer}/crl`)).text('data.crl')),
    putBack: () => putAllBack(sites, a, b),
  };
}

/** Returns the paths of the conflicts. */
async function putAllBack(sites: Sites, former: Site, primary: Site): Promise<string[]> {
  await sites.rejoin(primary, former);
  const id = (await primary.read(`${DR}/put-back`)).text('data.sets.0.id');
  const { rows } = await sites.settle(primary.write(`${DR}/put-back/${id}`, { all: true }));
  return rows('data.results', 'result', 'path').flatMap((row) => /^conflict (.+)/.exec(row)?.[1] ?? []);
}

/** Has the effect of a flood of other names on every mark. */
function displaceMarks({ vault }: Site): Promise<void> {
  return vault.core.barrier.transact(async (tx) => {
    for (const key of await tx.scan('local/core/mended/ended/', 1000)) {
      const [mark] = (await getJson<object[]>(tx, key)) ?? [];
      putJson(
        tx,
        key,
        Array.from({ length: 16 }, (_, n) => ({ ...mark, hash: `${n}` })),
      );
    }
  });
}

const UUID = '4a4a4a4a-4a4a-4a4a-4a4a-4a4a4a4a4a4a';

test('a lost certificate is revoked by its serial number, and stays on the CRL of its own issuer', async () => {
  const { sites, a, b, issue, listed, putBack } = await pair();
  await sites.part(a, b);
  const serial_number = (await issue('second')).text('data.serial_number');
  await sites.settle(b.operate('promote'));
  const revoked = await b.write('pki/revoke', { serial_number });
  assert.match(revoked.text('warnings.0'), /may have lost it/);
  assert.deepEqual([await listed('first'), await listed('second')], [[serial_number], [serial_number]]);
  assert.equal((await b.send('update', 'pki/revoke', { serial_number: '01' })).status, 400);
  await putBack();
  assert.deepEqual([await listed('first'), await listed('second')], [[], [serial_number]]);
  const time = 'data.revocation_time_rfc3339';
  assert.equal((await b.read(`pki/cert/${serial_number}`)).at(time), revoked.at(time));
});

test('a lost lease that its client has revoked is revoked when it is put back', async () => {
  const { sites, a, b, clock, issue, listed, putBack } = await pair();
  await sites.part(a, b);
  const issued = await issue('first');
  await issue('first');
  await sites.settle(b.operate('promote'));
  await b.write('sys/leases/revoke', { lease_id: issued.at('lease_id') });
  await putBack();
  await clock.advance(5000);
  assert.deepEqual(await listed('first'), [issued.at('data.serial_number')]);
});

test('lost secret IDs that clients have destroyed are not put back', async () => {
  const { sites, a, b, putBack } = await pair();
  const role = (name: string) => a.write(`auth/approle/role/${name}`, { role_id: name });
  await role('kept');
  await sites.part(a, b);
  for (const name of ['lost', 'other']) await role(name);
  const held = [];
  for (const [role_id, by] of [
    ['kept', 'secret_id'],
    ['kept', 'secret_id_accessor'],
    ['kept', ''],
    ['lost', 'secret_id_accessor'],
    ['lost', ''],
    ['other', 'secret_id'],
  ] as const)
    held.push({ role_id, by, answer: await a.write(`auth/approle/role/${role_id}/secret-id`) });
  await sites.settle(b.operate('promote'));
  for (const { role_id, by, answer } of held)
    if (by)
      await b.write(`auth/approle/role/${role_id}/${by.replaceAll('_', '-')}/destroy`, {
        [by]: answer.at(`data.${by}`),
      });
  await putBack();
  for (const { role_id, by, answer } of held) {
    const login = await b.send('update', 'auth/approle/login', {
      role_id,
      secret_id: answer.at('data.secret_id'),
    });
    assert.equal(login.status, by ? 400 : 200, `${role_id} ${by}`);
  }
});

test('invented serial numbers cannot grow a CRL without limit', async () => {
  const { sites, a, b, listed } = await pair();
  await sites.part(a, b);
  await sites.settle(b.operate('promote'));
  const revoke = async (n: number) =>
    (await b.send('update', 'pki/revoke', { serial_number: `${10 + n}${'4a'.repeat(19)}` })).status;
  for (let n = 0; n < 64; n++) assert.equal(await revoke(n), 200);
  assert.deepEqual([await revoke(64), await revoke(0), (await listed('first')).length], [400, 200, 64]);
});

test('a destroyed secret ID whose mark was displaced is not put back either', async () => {
  const { sites, a, b, putBack } = await pair();
  const role = 'auth/approle/role/app';
  await a.write(role, { role_id: 'app' });
  await sites.part(a, b);
  const secret_id = (await a.write(`${role}/secret-id`)).at('data.secret_id');
  await sites.settle(b.operate('promote'));
  await b.write(`${role}/secret-id/destroy`, { secret_id });
  await displaceMarks(b);
  await putBack();
  assert.equal((await b.send('update', 'auth/approle/login', { role_id: 'app', secret_id })).status, 400);
});

for (const isPlanned of [true, false]) {
  test(`ending an unknown item ${isPlanned ? 'fails after a switchover' : 'succeeds after a failover'}`, async () => {
    const { sites, a, b } = await pair();
    await sites.inSync(a, b);
    await (isPlanned ? sites.settle(a.write(`${DR}/primary/demote`)) : sites.part(a, b));
    await sites.settle(b.operate('promote'));
    for (const [operation, path, body] of [
      ['update', 'pki/revoke', { serial_number: '4a'.repeat(20) }],
      ['update', 'auth/token/revoke-orphan', { token: 'unknown' }],
      ['update', 'auth/approle/role/app/secret-id-accessor/destroy', { secret_id_accessor: UUID }],
      ['update', 'ldap/library/pool/check-in', {}],
      ['delete', 'transit/keys/app', {}],
      ['delete', 'auth/cert/crls/list', {}],
    ] as const)
      assert.equal(Math.floor((await b.send(operation, path, body)).status / 100), isPlanned ? 4 : 2, path);
  });
}

/** Restores a snapshot from before `lose`. */
async function restore<T>(sites: Sites, site: Site, lose: () => Promise<T>): Promise<T> {
  const snapshot = await sites.settle(snapshotOf(site.vault.core));
  const lost = await lose();
  await sites.settle(restoreOn(site, snapshot));
  return lost;
}

async function destroyed(
  site: Site,
  role: string,
  accessor: unknown = UUID,
  token?: string,
): Promise<string> {
  const path = `${role}/secret-id-accessor/destroy`;
  const { status, headerWarnings } = await site.send('update', path, { secret_id_accessor: accessor }, token);
  return `${status}${/may have lost/.test(headerWarnings) ? ' with a warning' : ''}`;
}

test('what a restore has lost can be revoked after a further restore and a switchover', async () => {
  const { sites, a, b, issue, listed } = await pair();
  const role = 'auth/approle/role/app';
  await a.write(role);
  const [secretId, certificate] = await restore(sites, a, async () => [
    await a.write(`${role}/secret-id`),
    await issue('first'),
  ]);
  await restore(sites, a, async () => {});
  const accessor = secretId?.at('data.secret_id_accessor');
  await sites.inSync(a, b);
  assert.equal(await destroyed(a, role, accessor), '204 with a warning');
  await sites.settle(a.write(`${DR}/primary/demote`));
  await sites.settle(b.operate('promote'));
  assert.equal(await destroyed(b, role, accessor), '204 with a warning');
  const serial_number = certificate?.at('data.serial_number');
  await b.write('pki/revoke', { serial_number });
  assert.deepEqual(await listed('first'), [serial_number]);
  assert.equal((await b.send('delete', 'transit/keys/app')).status, 400);
});

test('a restore by 0.4.0, which records no losses, may have lost anything', async () => {
  for (const hasEarlierRecord of [false, true]) {
    const { sites, a, b, clock } = await pair();
    if (hasEarlierRecord) await restore(sites, a, async () => {});
    await sites.inSync(a, b);
    assert.equal(await destroyed(a, 'auth/approle/role/app'), '400');
    await clock.advance(1000);
    const { barrier } = a.vault.core;
    await putOwn(barrier.ledger, [restoreNote(barrier.ledger, clock.now())]);
    await restore(sites, a, async () => {});
    await sites.inSync(a, b);
    assert.equal(await destroyed(a, 'auth/approle/role/app'), '204 with a warning');
  }
});

for (const isPlanned of [true, false])
  test(`a performance ${isPlanned ? 'switchover has lost nothing' : 'failover may have lost an item'}`, async () => {
    const { regions, a, b } = await Regions.joined((one) =>
      one.write('sys/auth/approle', { type: 'approle' }),
    );
    if (isPlanned) await regions.settle(a.write(`${PERFORMANCE}/primary/demote`));
    else regions.network.cut(a.address, b.address);
    await regions.settle(b.write(`${PERFORMANCE}/secondary/promote`));
    assert.equal(await destroyed(b, 'auth/approle/role/app'), isPlanned ? '400' : '204 with a warning');
  });

test("the response reveals nothing to a tenant about another tenant's secret ID", async () => {
  const { sites, a, b } = await pair();
  for (const name of ['shop', 'payroll']) {
    await a.write(`sys/namespaces/${name}`);
    await a.write(`${name}/sys/auth/approle`, { type: 'approle' });
    await a.write(`${name}/auth/approle/role/app`, { local_secret_ids: true });
  }
  const accessor = (await a.write('payroll/auth/approle/role/app/secret-id')).at('data.secret_id_accessor');
  const token = await tokenWith(a, 'shop', 'path "shop/*" { capabilities = ["update"] }');
  await sites.part(a, b);
  await sites.settle(b.operate('promote'));
  const role = 'shop/auth/approle/role/app';
  assert.deepEqual(
    [
      await destroyed(b, role, accessor, token),
      await destroyed(b, role, UUID, token),
      await destroyed(b, role, accessor),
    ],
    ['204 with a warning', '204 with a warning', '404'],
  );
});

test('a live secret ID is found behind a page of other roles, and an accessor is not taken for a lost token', async () => {
  const { sites, a, b } = await pair();
  for (let n = 100; n <= 220; n++) await a.write(`auth/approle/role/r${n}`);
  const accessor = (await a.write('auth/approle/role/r220/secret-id')).at('data.secret_id_accessor');
  const token = (await a.write('auth/token/create')).at('auth.accessor');
  await sites.part(a, b);
  await sites.settle(b.operate('promote'));
  assert.equal(await destroyed(b, 'auth/approle/role/r100', accessor), '404');
  assert.equal((await b.send('update', 'auth/token/revoke-orphan', { token })).status, 400);
});

test('a live secret ID is found behind any number of mounts and roles', async () => {
  const { sites, a, b } = await pair();
  for (let n = 100; n <= 201; n++) await a.write(`sys/auth/m${n}`, { type: 'approle' });
  const accessors = [];
  for (const mount of ['m201', 'approle']) {
    await a.write(`auth/${mount}/role/z`);
    accessors.push((await a.write(`auth/${mount}/role/z/secret-id`)).at('data.secret_id_accessor'));
  }
  await a.write('auth/approle/role/a');
  await sites.part(a, b);
  await sites.settle(b.operate('promote'));
  assert.equal(await sites.settle(destroyed(b, 'auth/approle/role/a', accessors[0])), '404');
  const roles = `shared/auth/${(await b.read('sys/auth/approle')).text('data.uuid')}/${ROLES}`;
  for (let batch = 0; batch < 10; batch++)
    await sites.settle(
      b.vault.core.store.transact(async (tx) => {
        const role = await tx.get(`${roles}a`);
        assert.ok(role);
        for (let n = 0; n < 1000; n++) tx.put(`${roles}b${batch}-${n}`, role);
      }),
    );
  assert.equal(await sites.settle(destroyed(b, 'auth/approle/role/a', accessors[1])), '404');
});

test('the search for a secret ID stalls no writer of a role', async (t) => {
  const { sites, a } = await pair();
  for (let n = 0; n < 300; n++) await a.write(`auth/approle/role/r${n}`);
  const alone = t.mock.method(ExclusiveGate.prototype, 'alone');
  let isSearching = true;
  const rewriting = (async () => {
    for (let ttl = 1; isSearching && ttl <= 2000; ttl++)
      await a.write('auth/approle/role/r0', { token_ttl: ttl });
  })();
  const { status } = await sites.settle(
    a.send('update', 'auth/approle/role/r1/secret-id/destroy', { secret_id: 'unknown' }),
  );
  isSearching = false;
  await sites.settle(rewriting);
  assert.ok(status < 300, `status ${status}`);
  assert.equal(alone.mock.callCount(), 0);
});

/** A failover has lost one lease of the root namespace and one of `t/`. */
async function leasePair() {
  const sites = new Sites();
  sites.outside = { ...sites.outside, databases: new AclServer() };
  const [a, b] = [await sites.add('a'), await sites.add('b')];
  await a.write('sys/namespaces/t');
  for (const namespace of ['', 't/']) {
    await a.write(`${namespace}sys/mounts/db`, { type: 'database' });
    await a.write(`${namespace}db/config/c`, CONNECTION);
    await a.write(`${namespace}db/roles/r`, { db_name: 'c', default_ttl: 3600 });
  }
  await a.write(`${DR}/primary/enable`);
  await sites.enable(a, b);
  await sites.part(a, b);
  const own = (await a.read('db/creds/r')).text('lease_id');
  const ofTenant = (await a.read('t/db/creds/r')).text('lease_id');
  await sites.settle(b.operate('promote'));
  const { clock } = sites.env;
  await clock.advance(6000);
  return { sites, a, b, clock, own, ofTenant };
}

test('a lease whose mark was displaced is a conflict, and a tenant displaces only its own', async () => {
  const { sites, a, b, own, ofTenant } = await leasePair();
  for (const lease_id of [own, `t/${ofTenant}`]) await b.write('t/sys/leases/revoke', { lease_id });
  await displaceMarks(b);
  assert.deepEqual(await putAllBack(sites, a, b), [`sys/leases/t/${ofTenant}`]);
  await b.write('sys/leases/lookup', { lease_id: own });
});

for (const way of ['revoke', 'revoke-prefix/db'])
  test(`a lost lease has one event at put-back, after ${way}`, async () => {
    const { sites, a, b, clock, own } = await leasePair();
    await sites.settle(b.write(`sys/leases/${way}`, { lease_id: own }));
    const listener = await subscribe(b.vault, clock, 'lease*', { token: a.keys.root });
    await putAllBack(sites, a, b);
    await clock.advance(3000);
    await putAllBack(sites, a, b);
    await clock.advance(3000);
    const news = (await listener.news()).filter((line) => line.endsWith(own));
    assert.deepEqual(news, [`lease/revoked sys/leases/${own}`]);
  });

test('a revoked prefix covers lost leases', async () => {
  const { sites, a, b, clock, issue, listed, putBack } = await pair();
  await sites.part(a, b);
  const issued = await issue('first');
  await issue('second');
  await sites.settle(b.operate('promote'));
  await b.write('sys/leases/revoke-prefix/pki/issuer/first');
  await putBack();
  await clock.advance(5000);
  assert.deepEqual([await listed('first'), await listed('second')], [[issued.at('data.serial_number')], []]);
});

for (const ns of ['', 't/'])
  test(`a lost item that a client has deleted is a conflict, in the namespace "${ns}"`, async () => {
    const { sites, a, b, putBack } = await pair();
    await a.write('sys/namespaces/t');
    for (const type of ['kv', 'kv-v2', 'transit']) await a.write(`${ns}sys/mounts/m${type}`, { type });
    await a.write(`${ns}sys/auth/userpass`, { type: 'userpass' });
    const secret = { data: { k: 'v' } };
    await a.write(`${ns}mkv-v2/data/old`, { data: {} });
    await sites.part(a, b);
    const cases = [
      ['mkv/data/x', secret],
      ['mkv-v2/data/x', secret],
      ['mkv-v2/data/again', secret, 'mkv-v2/metadata/again'],
      ['mkv-v2/data/y', secret, 'mkv-v2/delete/y', { versions: [1] }],
      ['mkv-v2/data/old', secret, 'mkv-v2/destroy/old', { versions: [2] }],
      ['mtransit/keys/k', {}],
      ['auth/userpass/users/u', { password: 'p' }, 'auth/userpass/users/U'],
      ['auth/token/roles/r', {}],
      ['sys/policies/acl/p', { policy: '# p' }, 'sys/policy/p'],
      ['sys/mounts/new', { type: 'kv' }],
    ] as const;
    for (const [path, body] of cases) await a.write(ns + path, body);
    await a.write(`${ns}mkv-v2/data/X`, secret);
    const create = async (kind: string, name: string) =>
      `${ns}identity/${kind}/id/${(await a.write(`${ns}identity/${kind}`, { name })).text('data.id')}`;
    const members = [
      await create('entity', 'batch'),
      await create('entity', 'n'),
      await create('group', 'n'),
    ];
    await sites.settle(b.operate('promote'));
    await b.write(`${ns}mkv-v2/data/again`, secret);
    for (const [path, , ending = path, body] of cases)
      assert.equal((await b.send(body ? 'update' : 'delete', ns + ending, body)).status, 204, ending);
    for (const kind of ['entity', 'group']) await b.send('delete', `${ns}identity/${kind}/name/n`);
    await b.write(`${ns}identity/entity/batch-delete`, { entity_ids: [members[0]?.split('/').at(-1)] });
    assert.deepEqual((await putBack()).sort(), [...cases.map(([path]) => ns + path), ...members].sort());
    assert.equal((await b.read(`${ns}mkv-v2/data/x`)).status, 404);
  });

test('a deletion counts however long after the loss, but not from before it', async () => {
  const { sites, a, b, clock, putBack } = await pair();
  await sites.part(a, b);
  await a.write('auth/approle/role/late');
  await sites.settle(b.operate('promote'));
  const now = clock.now.bind(clock);
  clock.now = () => now() + 40 * 86_400_000;
  for (const name of ['late', 'early']) await b.send('delete', `auth/approle/role/${name}`);
  assert.deepEqual(await putBack(), ['auth/approle/role/late']);
  await sites.part(b, a);
  await b.write('auth/approle/role/early');
  await sites.settle(a.operate('promote'));
  await a.send('delete', `${DR}/stranded/${(await a.read(`${DR}/put-back`)).text('data.sets.0.id')}`);
  assert.deepEqual(await putAllBack(sites, b, a), []);
  assert.equal((await a.read('auth/approle/role/early')).status, 200);
});

test('unknown items can be ended while the former primary is away', async () => {
  const { sites, a, b } = await pair();
  await sites.part(a, b);
  await sites.settle(b.operate('promote'));
  const statuses = [
    (await b.send('delete', 'transit/keys/app')).status,
    (await b.send('update', 'auth/approle/role/app/secret-id/destroy', { secret_id: 's' })).status,
    (await b.send('update', 'sys/leases/revoke', { lease_id: 'pki/x' })).status,
  ];
  assert.deepEqual(statuses, [204, 204, 204]);
});
