import assert from 'node:assert/strict';
import { test } from 'node:test';
import { run } from '../../../run.ts';
import { fakeServer } from '../../../testing/fake-server.ts';
import { pretendedHost } from '../../../testing/pretended-host.ts';

/** `answers` has the data of each path below sys/replication/dr/, or the text of its 403. */
async function dr(words: string, answers: Readonly<Record<string, object | string>>): Promise<string> {
  await using server = await fakeServer();
  for (const [path, data] of Object.entries(answers)) {
    const [status, body] = typeof data === 'string' ? [403, { errors: [data] }] : [200, { data }];
    for (const method of ['GET', 'PUT', 'POST'])
      server.answer(`${method} /v1/sys/replication/dr/${path}`, { status, body: JSON.stringify(body) });
  }
  const host = pretendedHost({ env: { VAULT_ADDR: server.address } });
  await run(host, 'holdfast', ['operator', 'dr', ...words.split(' ')]);
  return host.out() + host.err();
}

test('put-back names the set of a restore, and where the other changes are listed', async () => {
  const answers = {
    'put-back': { sets: [{ id: '1-a' }, { id: '2-b', cause: 'restore' }] },
    'put-back/1-a': {
      id: '1-a',
      kept_by: 'paris',
      other_changes: 7,
      left: [{ changes: 7, paths: [{ path: 'auth/token/create', changes: 4 }], reason: 'Log in again.' }],
    },
  };
  assert.deepEqual((await dr('put-back', answers)).match(/\S+(?= contains .* a restore)/g), ['2-b']);
  assert.match(await dr('put-back -id=1-a', answers), /create \(4\)\n3 more.*dr stranded 1-a" on paris/);
});

test('put-back and a restore say when a set is incomplete, and a dry run what it has not checked', async () => {
  const set = (complete: boolean) => ({ 'put-back/1-a': { complete, reason: 'It is incomplete.' } });
  for (const words of ['put-back -id=1-a', 'put-back -yes -id=1-a -all']) {
    assert.match(await dr(words, set(false)), /Warning: It is incomplete/);
    assert.doesNotMatch(await dr(words, set(true)), /Warning/);
  }
  for (const dry_run of [false, true]) {
    const answer = { dry_run, bytes: 1, warnings: ['Mind this.'] };
    assert.match(await dr('backup restore -yes main', { 'backup/restore': answer }), /Mind this/);
  }
});

test('put-back marks the writes that restrict, and names what keeps the set', async () => {
  const set = {
    id: 's',
    sole_keys: ['transit/keys/new'],
    unapplied_revocations: ['user at auth/people/users/ann'],
  };
  const writes = [{ path: 'auth/people/users/ann', state: 'conflict', restricts: true }];
  const text = await dr('put-back -id=s', { 'put-back/s': { ...set, writes } });
  assert.match(
    text,
    /Restricts.*not applied: user at auth\/people\/users\/ann\..*only in this set: transit\/keys\/new\./s,
  );
});

test('the dry run of a rejoin says when no primary responds', async () => {
  const cluster = { cluster_name: 'paris', cluster_id: 'p', api_address: '' };
  const plan = { cluster, possible: 'yes', needs: ['primary_token'], steps: [], obstacles: [], loss: '' };
  for (const verb of ['failback', 'follow']) {
    const beside = (state: string) =>
      dr(`${verb} -dry-run`, { [verb]: { ...plan, verb }, serving: { clusters: [{ ...cluster, state }] } });
    for (const state of ['unreachable', 'sealed']) assert.match(await beside(state), /would stop at step 1/);
    for (const state of ['serving', 'out-of-service']) assert.match(await beside(state), /would start\./);
  }
});

test('a refused listing of the backups says what a DR secondary needs', async () => {
  for (const command of ['backup status', 'backup verify'])
    assert.match(
      await dr(command, { 'backup/status': 'permission denied' }),
      /only "backup status", with -dr-token/,
    );
});

test('wrong unseal keys get a hint about whose keys a DR secondary takes', async () => {
  await using server = await fakeServer();
  const body = JSON.stringify({ errors: ['invalid key: cipher: message authentication failed'] });
  server.answer('PUT /v1/sys/unseal', { status: 400, body });
  const host = pretendedHost({ env: { VAULT_ADDR: server.address } });
  assert.equal(await run(host, 'holdfast', ['operator', 'unseal', 'share']), 2);
  assert.match(host.err(), /A DR secondary uses the primary's key shares/);
});

test('a restore warns that revoked tokens work again only if it was of another cluster', async () => {
  const text = await dr('backup restore -yes main', { 'backup/restore': { sealed: false } });
  assert.match(text, /dr put-back/);
  assert.doesNotMatch(text, /valid again/);
  assert.match(
    await dr('backup restore -yes main', { 'backup/restore': { replaced: true } }),
    /revoked .* valid again/,
  );
  assert.match(
    await dr('backup restore -yes -force main', { 'backup/restore': {} }),
    /keys of the restore point are valid again/,
  );
});

test('a restore says first that an active node of 0.5.0 revives credentials, and makes no copy', async () => {
  for (const flag of ['-yes', '-dry-run']) {
    const restore = (reports: object) => dr(`backup restore ${flag} main`, { 'backup/restore': {}, reports });
    assert.match(await restore({ reports: [] }), /0\.5\.0.*revoked.*no\scopy/s);
    assert.doesNotMatch(await restore({ reports: [], all: [] }), /0\.5\.0/);
  }
});

test('a drill explains a refused root token, and a 404 for a path without data/', async () => {
  assert.match(
    await dr('drill -dr-token=root', { 'drill/start': 'permission denied' }),
    /including the root token/,
  );
  const missing = (name: string) => {
    const checks = [{ name, detail: 'status 404 instead of 2xx' }];
    const record = { id: '1', finished: '', root: '', warnings: [], checks };
    return dr('drill', {
      'drill/start': { id: '1' },
      'drill/status': { running: null },
      'drill/record/1': { record },
    });
  };
  assert.match(await missing('GET secret/shop'), /data\/ after the mount/);
  assert.doesNotMatch(await missing('GET secret/data/shop'), /after the mount/);
});

test('a failover names the better cluster last, before it asks for key shares', async () => {
  const lisbon = { cluster_name: 'lisbon', cluster_id: 'l', api_address: '' };
  const failover = {
    ...{ verb: 'failover', cluster: lisbon, possible: 'yes', summary: '', loss: '', resumes: null },
    ...{ verdict: { summary: '', checks: [] }, steps: [], obstacles: [], needs: [] },
  };
  const beside = (state: string, last_index: number, words = 'failover -cluster=lisbon') => {
    const seen = { api_address: '', last_contact: null };
    const clusters = [
      { ...seen, ...lisbon, this_cluster: true, state: 'standby', last_index: 7 },
      { ...seen, cluster_name: 'dublin', state, serves: state === 'serving', last_index },
    ];
    return dr(words, { failover, serving: { clusters } });
  };
  assert.match(await beside('standby', 8), /Loss:.*Warning: dublin has newer data/s);
  assert.match(await beside('serving', 7), /Loss:.*Warning: dublin is running/s);
  assert.doesNotMatch(await beside('standby', 7), /Warning/);
  assert.doesNotMatch(await beside('standby', 8, 'failover -dr-token=prepared'), /dublin/);
});

test('the list of put-back ends by saying that it has put nothing back', async () => {
  const answers = { 'put-back/1-a': { writes: [{ path: 'a', state: 'ready' }], other_changes: 1 } };
  assert.match(await dr('put-back -id=1-a', answers), /has put nothing back.*-all\.\n$/);
});

test('stranded -drop explains an unknown set', async () => {
  await using server = await fakeServer();
  server.answer('DELETE /v1/sys/replication/dr/stranded/1', { status: 204, body: '' });
  for (const [id, expected] of [
    ['1', /^0 Success/],
    ['2', /^2 No stranded set: 2/],
  ] as const) {
    const host = pretendedHost({ env: { VAULT_ADDR: server.address } });
    const code = await run(host, 'holdfast', ['operator', 'dr', 'stranded', '-yes', '-drop', id]);
    assert.match(`${code} ${host.out()}${host.err()}`, expected);
  }
});
