/** Recovery when a restore or the WAL's retention lies between the snapshot and the present. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { snapshotOf } from '../../../replication/testing/snapshot.ts';
import { TOTP } from '../../../testing/backends/mfa.ts';
import { restore } from '../../../testing/performance/steps.ts';
import { dropWal, RecoveryWorld } from '../../../testing/recovery.ts';

const ROLE = 'auth/approle/role/r';

function unverified({ regains }: { readonly regains: readonly { path: string; reason: string }[] }) {
  return regains.filter(({ reason }) => reason.includes('replaced or revoked since')).map(({ path }) => path);
}

async function approle() {
  const { world, a } = await RecoveryWorld.with({ 'auth/approle': 'approle' });
  await a.write(ROLE, { role_id: 'leaked', token_bound_cidrs: '127.0.0.0/8' });
  const file = await world.settle(snapshotOf(a.vault.core));
  return {
    ...{ world, a },
    rewind: () => restore(world, a, file),
    replace: (role_id: string) => a.write(`${ROLE}/role-id`, { role_id }),
    async recover(past: Awaited<ReturnType<RecoveryWorld['snapshot']>>) {
      await world.remove(a, 'sys/auth/approle');
      const { dry } = await (await past.on(a)).recover('auth/approle/');
      return [(await a.read(`${ROLE}/role-id`)).at('data.role_id'), unverified(dry)];
    },
  };
}

test('a credential that was replaced after restores of the snapshot stays replaced', async () => {
  const { world, a, rewind, replace, recover } = await approle();
  const past = await world.snapshot(a);
  await rewind();
  await rewind();
  await replace('new');
  assert.deepEqual(await recover(past), ['new', []]);
});

test('a credential whose replacement a restore kept stays replaced', async () => {
  const { world, a, rewind, replace, recover } = await approle();
  const past = await world.snapshot(a);
  await replace('new');
  await rewind();
  assert.deepEqual(await recover(past), ['new', []]);
});

test('a role whose change a restore undid is named', async () => {
  const { world, a, rewind } = await approle();
  const past = await world.snapshot(a);
  await a.write(ROLE, { token_ttl: 60 });
  await rewind();
  await world.remove(a, 'sys/auth/approle');
  const { dry } = await (await past.on(a)).recover('auth/approle/');
  assert.match(dry.regains.find(({ path }) => path === ROLE)?.reason ?? '', /A restore undid/);
});

for (const isForked of [false, true]) {
  test(`a snapshot that a restore undid ${isForked ? 'has no history in a mount that changed since' : 'has its history in the stranded set'}`, async () => {
    const { world, a, rewind, replace, recover } = await approle();
    await replace('second');
    const past = await world.snapshot(a);
    await a.write('sys/rotate');
    await replace('third');
    await rewind();
    if (isForked) await a.write(ROLE, { token_ttl: 60 });
    assert.deepEqual(await recover(past), isForked ? ['second', [ROLE]] : ['third', []]);
  });
}

test('without the WAL a namespace names each password, role ID and MFA secret that returns, and no secret ID', async () => {
  const { world, a } = await RecoveryWorld.with({});
  await a.write('sys/namespaces/team');
  for (const type of ['userpass', 'approle']) await a.write(`team/sys/auth/${type}`, { type });
  await a.write('team/auth/userpass/users/u', { password: 'old' });
  await a.write(`team/${ROLE}`, { role_id: 'r' });
  await a.write(`team/${ROLE}/secret-id`);
  const entity_id = (await a.write('team/identity/entity', { name: 'e' })).text('data.id');
  const method_id = (await a.write(`team/${TOTP}`, { issuer: 'i', qr_size: 0 })).text('data.method_id');
  await a.write(`team/${TOTP}/admin-generate`, { method_id, entity_id });
  const past = await world.snapshot(a);
  await world.remove(a, 'sys/namespaces/team');
  await dropWal(a);
  const done = await past.recover('team/');
  for (const report of [done.dry, done])
    assert.deepEqual(
      unverified(report)
        .filter((path) => /\/(auth|mfa)\//.test(path))
        .sort(),
      [`team/${ROLE}`, 'team/auth/userpass/users/u', `team/identity/entity/id/${entity_id}/mfa/${method_id}`],
    );
});

test('a large mount counts the credentials that it does not name', async () => {
  const { world, a } = await approle();
  await Promise.all(Array.from({ length: 1001 }, (_, at) => a.write(ROLE + at, { role_id: `id${at}` })));
  const past = await world.snapshot(a);
  await world.remove(a, 'sys/auth/approle');
  await dropWal(a);
  const dry = await past.send({ path: 'auth/approle/', dry_run: true });
  assert.equal(unverified(dry).length, 1000);
  assert.match(dry.regains[0]?.reason ?? '', /Not listed: 2 more/);
});
