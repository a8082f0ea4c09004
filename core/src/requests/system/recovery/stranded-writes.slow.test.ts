/** Recovery and put-back, when a failover has stranded writes to the same mount. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RecoveryWorld } from '../../../testing/recovery.ts';
import { DR, type Site } from '../../../testing/sites.ts';

const ROLE = 'auth/approle/role/r';
const MOUNTS = ['sys/mounts/kv', 'sys/mounts/pki', 'sys/auth/approle'];

/** A DR pair whose link is cut. */
async function parted() {
  const { world, a } = await RecoveryWorld.with({ kv: 'kv', pki: 'pki', 'auth/approle': 'approle' });
  await a.write('kv/old', { v: 'old' });
  await a.write('pki/root/generate/internal', {
    common_name: 'ca',
    key_type: 'ec',
    issuer_name: 'ca',
    ttl: '9h',
  });
  await a.write('pki/roles/r', { allow_any_name: true, key_type: 'ec', ttl: '1h' });
  const serial_number = (await a.write('pki/issue/r', { common_name: 'x' })).text('data.serial_number');
  await a.write(ROLE, { role_id: 'r' });
  for (const secret_id of ['kept', 'ended']) await a.write(`${ROLE}/custom-secret-id`, { secret_id });
  await a.write('sys/namespaces/team');
  await a.write('team/sys/mounts/kv', { type: 'kv' });
  await a.write('team/kv/old', { v: 'old' });
  const b = await world.add('b');
  await a.write(`${DR}/primary/enable`);
  await world.enable(a, b);
  const past = await world.snapshot(a);
  await world.part(a, b);
  const login = async (secret_id: string) =>
    (await b.send('update', 'auth/approle/login', { role_id: 'r', secret_id }, '')).status;
  return {
    ...{ world, a, b, login },
    async revoke() {
      await a.write('pki/revoke', { serial_number });
      await a.write(`${ROLE}/secret-id/destroy`, { secret_id: 'ended' });
    },
    isRevoked: async () => Boolean((await b.read(`pki/cert/${serial_number}`)).at('data.revocation_time')),
    async failOver() {
      await world.settle(b.operate('promote'));
      await world.rejoin(b, a);
    },
    /** Deletes and recovers them, and gives the notes. */
    async again(site: Site, paths = MOUNTS) {
      const [loaded, notes] = [await past.on(site), [] as string[]];
      await world.remove(site, ...paths);
      for (const path of paths) notes.push(...(await loaded.recover(path)).notes);
      return notes.join();
    },
    past,
    async putBack(more = {}, field = 'result') {
      const id = (await world.settle(b.read(`${DR}/put-back`))).text('data.sets.0.id');
      return (await world.settle(b.write(`${DR}/put-back/${id}`, { all: true, ...more }))).rows(
        'data.results',
        'path',
        field,
      );
    },
  };
}

test('stranded revocations count for a mount, a stranded purge does not, and the cluster that holds them has to be connected', async () => {
  const { world, a, b, revoke, failOver, again, login, isRevoked } = await parted();
  await revoke();
  await world.remove(a, 'sys/auth/approle');
  await failOver();
  await again(b);
  assert.deepEqual([await isRevoked(), await login('ended'), await login('kept')], [true, 400, 200]);
  await world.part(b, a);
  await world.env.clock.advance(30_000);
  await assert.rejects(again(b), /503 .*revoke-secondary/);
});

test('a password that a stranded write has replaced returns with neither its mount nor its user', async () => {
  for (const path of ['auth/people/', 'auth/people/users/ann']) {
    const { world, a } = await RecoveryWorld.with({ 'auth/people': 'userpass' });
    const set = (name: string, password: string) =>
      world.settle(a.write(`auth/people/users/${name}`, { password }));
    for (const name of ['ann', 'bob']) await set(name, 'old');
    const b = await world.add('b');
    await a.write(`${DR}/primary/enable`);
    await world.enable(a, b);
    const past = await world.snapshot(a);
    await world.part(a, b);
    await set('ann', 'new');
    await world.settle(b.operate('promote'));
    await world.remove(b, path.endsWith('/') ? 'sys/auth/people' : path);
    await world.rejoin(b, a);
    await (await past.on(b)).recover(path);
    const login = async (name: string) =>
      (await world.settle(b.send('update', `auth/people/login/${name}`, { password: 'old' }))).status;
    assert.equal((await b.read('auth/people/users/ann')).status, 200);
    assert.deepEqual([await login('ann'), await login('bob')], [400, 200], path);
  }
});

test('stranded revocations count for an issuer', async () => {
  const { b, revoke, failOver, again, isRevoked } = await parted();
  await revoke();
  await failOver();
  await again(b, ['pki/issuer/ca']);
  assert.ok(await isRevoked());
});

test('stranded writes reach a mount that was recovered before the rejoin, once, and no copy of a namespace', async () => {
  const { world, a, b, past, revoke, again, login, isRevoked, putBack } = await parted();
  await revoke();
  for (const path of ['kv/new', 'team/kv/new']) await a.write(path, { v: 'new' });
  await world.settle(b.operate('promote'));
  assert.match(await again(b), /applied once the former primary has rejoined/);
  await world.remove(b, 'team/sys/mounts/kv');
  await (await past.on(b)).recover('team/', 'copy/');
  await world.rejoin(b, a);
  await world.env.clock.advance(1000);
  assert.deepEqual([await isRevoked(), await login('ended'), await login('kept')], [true, 400, 200]);
  await putBack();
  assert.deepEqual([(await b.read('kv/new')).status, (await b.read('copy/kv/new')).status], [200, 404]);
  await again(b);
  assert.ok((await putBack()).includes('kv/new done'));
});

test('a stranded disable and recovery cancel out, and the stranded writes after them reach the mount', async () => {
  const { world, a, b, revoke, failOver, again, login, isRevoked, putBack } = await parted();
  await again(a);
  await revoke();
  await a.write('kv/new', { v: 'new' });
  await failOver();
  await b.write(`${ROLE}/secret-id/destroy`, { secret_id: 'kept' });
  await world.env.clock.advance(1000);
  assert.ok(await isRevoked());
  assert.deepEqual(
    (await putBack()).filter((row) => !row.endsWith(' same')),
    ['kv/new put-back'],
  );
  assert.deepEqual(
    [await login('ended'), await login('kept'), (await b.read('kv/old')).status],
    [400, 400, 200],
  );
});

test('a stranded write waits for an administrator where a recovery has brought back earlier rules', async () => {
  const { world, a, b, revoke, again, putBack, isRevoked, login } = await parted();
  await revoke();
  await a.write('team/kv/new', { v: 'new' });
  await a.write('pki/keys/generate/internal', { key_type: 'ec', key_name: 'new' });
  await a.write(`${ROLE}/custom-secret-id`, { secret_id: 'new' });
  await world.settle(b.operate('promote'));
  await again(b, [...MOUNTS, 'sys/namespaces/team']);
  await world.rejoin(b, a);
  await world.env.clock.advance(1000);
  assert.ok(await isRevoked());
  assert.deepEqual(
    (await putBack({}, 'reason')).flatMap((row) => /^(\w+)\/.* was recovered, /.exec(row)?.[1] ?? []),
    ['pki', 'team', 'auth'],
  );
  const statuses = async () => [(await b.read('team/kv/new')).status, await login('new')];
  assert.deepEqual(await statuses(), [404, 400]);
  for (const to of ['team/kv/', 'auth/approle/']) await putBack({ to });
  assert.deepEqual(await statuses(), [200, 200]);
});
