import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Json } from '../../../../model/logical/request.ts';
import { ldapWorld } from '../../../../testing/backends/directory.ts';

const SET = 'library/team/pool';

async function world(set: Json = {}) {
  const all = await ldapWorld('ldap');
  await all.write(SET, { service_account_names: 'svc1,svc2', ttl: 100, max_ttl: 1000, ...set });
  async function checkOut(at: Pick<typeof all, 'write'> = all) {
    const { data, lease_id } = await at.write(`${SET}/check-out`);
    return { ...(data as Json), lease_id };
  }
  return { ...all, checkOut };
}

test('an account has one borrower at a time, whose password ends at the check-in or with the lease', async () => {
  const { checkOut, write, read, must, refusal, pass, directory } = await world();
  const [first, second] = await Promise.all([checkOut(), checkOut()]);
  assert.ok(first && second && directory.letsIn(first) && directory.letsIn(second));
  assert.match(await refusal('update', `${SET}/check-out`), /^400 No service accounts available/);
  assert.match(await refusal('update', `${SET}/check-in`), /^400 when multiple/);
  assert.match(await refusal('delete', SET), /^400 .*currently checked out/);
  assert.match(
    await refusal('update', SET, { service_account_names: 'svc3' }),
    /^400 .*currently checked out/,
  );
  const returned = directory.letsIn({ ...first, service_account_name: 'svc1' }) ? first : second;
  assert.deepEqual((await write(`${SET}/check-in`, { service_account_names: 'SVC1' }))['data'], {
    check_ins: ['svc1'],
  });
  assert.equal(directory.letsIn(returned), false);
  await pass(50);
  const next = await checkOut();
  await assert.rejects(
    must('update', 'sys/leases/renew', { lease_id: returned.lease_id }),
    /already checked in/,
  );
  // The lease of the first loan ends here too.
  await pass(55);
  assert.deepEqual(
    [first, second, next].map((loan) => directory.letsIn(loan)),
    [false, false, true],
  );
  assert.partialDeepStrictEqual(await read(`${SET}/status`), {
    svc1: { available: false },
    svc2: { available: true },
  });
});

test('only the borrower checks in, unless the set is open or the check-in is forced', async () => {
  const { checkOut, write, must, callAs, directory } = await world();
  const token = String(((await must('update', 'auth/token/create'))['auth'] as Json)['client_token']);
  const checkIn = async (path: string, body: Json = {}) => {
    const { json } = await callAs(token, 'update', `ldap/${path}/check-in`, body);
    return String(json['errors'] ?? (json['data'] as Json)['check_ins']);
  };
  const loan = await checkOut();
  assert.equal(await checkIn(SET), '');
  assert.match(await checkIn(SET, { service_account_names: 'svc1' }), /wasn't checked out by the caller/);
  await write('library/open', { service_account_names: 'svc3', disable_check_in_enforcement: true });
  assert.match(
    await checkIn('library/open', { service_account_names: 'svc1' }),
    /not an account of this library set/,
  );
  assert.ok(directory.letsIn(loan));
  await write('library/open/check-out');
  assert.deepEqual(
    [await checkIn('library/open'), await checkIn('library/manage/team/pool')],
    ['svc3', 'svc1'],
  );
});

test('an account stays checked out until its password has changed, also when its lease is removed by force', async () => {
  const { checkOut, must, read, refusal, pass, directory } = await world();
  const loan = await checkOut();
  directory.isAway = true;
  assert.match(await refusal('update', `${SET}/check-in`), /is away/);
  const forced = must('update', 'sys/leases/revoke-force/ldap');
  await pass(6);
  await forced;
  assert.partialDeepStrictEqual(await read(`${SET}/status`), { svc1: { available: false } });
  directory.isAway = false;
  await pass(1010);
  assert.equal(directory.letsIn(loan), false);
  assert.partialDeepStrictEqual(await read(`${SET}/status`), { svc1: { available: true } });
});

test('a check-out that a failover lost ends, and a known one continues', async () => {
  const { checkOut, directory, disk, promote } = await world();
  const known = await checkOut();
  const copy = disk.clone();
  const lost = await checkOut();
  const next = await checkOut(await promote(copy));
  assert.deepEqual(
    [known, lost, next].map((loan) => directory.letsIn(loan)),
    [true, false, true],
  );
});

test('a set with an unknown account changes no password, and an imported one none before its check-out', async () => {
  const { checkOut, refusal, pass, directory } = await world({ skip_import_rotation: true });
  const isUntouched = (name: string) => directory.letsIn({ username: name, password: `${name}-pw` });
  assert.match(
    await refusal('update', 'library/other', { service_account_names: 'svc3,nobody' }),
    /received 0/,
  );
  assert.match(
    await refusal('update', 'library/other', { service_account_names: 'svc3,Svc3' }),
    /^400 .*twice/,
  );
  await pass(10);
  assert.ok(directory.letsIn(await checkOut()));
  assert.deepEqual(['svc1', 'svc2', 'svc3'].map(isUntouched), [false, true, true]);
});

test("an entity of another namespace with the borrower's ID is not the borrower", async () => {
  const { must, callAs } = await world();
  const post = async (path: string, body: Json, part = 'data') =>
    (await must('update', path, body))[part] as Json;
  await post('sys/config/group-policy-application', { group_policy_application_mode: 'any' });
  await post('sys/policies/acl/lend', { policy: 'path "ldap/*" { capabilities = ["update"] }' });
  const id = '11111111-2222-3333-4444-555555555555';
  const guestFrom = async (ns: string) => {
    await post(`sys/namespaces/${ns}`, {});
    await post(`${ns}/sys/import/entity`, { id, name: 'ann' });
    const { accessor } = (await must('read', `${ns}/sys/auth/token`))['data'] as Json;
    await post(`${ns}/identity/entity-alias`, { name: 'ann', canonical_id: id, mount_accessor: accessor });
    const group = await post(`${ns}/identity/group`, { member_entity_ids: id });
    await post('identity/group', { member_group_ids: group['id'], policies: 'lend' });
    await post(`${ns}/auth/token/roles/ann`, { allowed_entity_aliases: 'ann' });
    return async (action: string) => {
      const { client_token } = await post(`${ns}/auth/token/create/ann`, { entity_alias: 'ann' }, 'auth');
      return (await callAs(String(client_token), 'update', `ldap/${SET}/${action}`, {})).json['data'];
    };
  };
  const [red, blue] = [await guestFrom('red'), await guestFrom('blue')];
  await red('check-out');
  assert.deepEqual(
    [await blue('check-in'), await red('check-in')],
    [{ check_ins: [] }, { check_ins: ['svc1'] }],
  );
});
