/** Recovery of whole mounts, with both kinds of secondary and through failures. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SHARED_DELETIONS } from '../../../model/mounts/deletions.ts';
import { RecoveryWorld } from '../../../testing/recovery.ts';
import { DR, PERFORMANCE, type Site } from '../../../testing/sites.ts';

const FILTER = `${PERFORMANCE}/primary/paths-filter/b`;
const SECRETS = 300;

const count = async (site: Site, mount = 'kv') =>
  (await site.send('list', `${mount}/`)).at('data.keys.length');
const stored = async (site: Site) =>
  (await site.vault.core.store.read((tx) => tx.scan('shared/logical/', 10_000))).length;

async function filled() {
  const { world, a } = await RecoveryWorld.with({ kv: 'kv' });
  await Promise.all(Array.from({ length: SECRETS }, (_, at) => a.write(`kv/${at}`, { v: 'old' })));
  return { world, a, b: await world.add('b') };
}

/** A DR pair whose `kv/` is disabled. */
async function disabled() {
  const { world, a, b } = await filled();
  await a.write(`${DR}/primary/enable`);
  await world.enable(a, b);
  const past = await world.snapshot(a);
  await world.remove(a, 'sys/mounts/kv');
  return { world, a, b, past };
}

/** Runs `act` between two transactions of the next recovery, when it has stored some secrets. */
function halfway({ vault }: Site, act: () => Promise<unknown>): void {
  const { guard } = vault.core.replication;
  const admit = guard.admit.bind(guard);
  guard.admit = async (demands) => {
    const isStaging = await vault.core.store.read(async (tx) => {
      const [uuid] = await tx.list(SHARED_DELETIONS);
      return (await tx.scan(`shared/logical/${uuid}/`, SECRETS)).length > 250;
    });
    if (isStaging && guard.admit !== admit) {
      guard.admit = admit;
      await act();
    }
    return admit(demands);
  };
}

test('a mount serves only when complete, outlasts both purges, and reaches the DR secondary', async () => {
  const { world, a, b, past } = await disabled();
  let during: unknown;
  halfway(a, async () => {
    await world.env.timers.sleep(2500);
    during = (await a.read('kv/0')).status;
  });
  await past.recover('kv/');
  assert.deepEqual([during, await count(a), await past.changes()], [404, SECRETS, []]);
  await a.send('delete', 'sys/mounts/kv');
  await past.recover('kv/');
  await world.env.clock.advance(2500);
  await world.part(a, b);
  await world.settle(b.operate('promote'));
  assert.deepEqual([await count(b), await stored(b)], [SECRETS, SECRETS]);
});

test('a recovery that is canceled, or whose token is revoked, leaves nothing', async () => {
  const { world, a, past } = await disabled();
  const token = await world.token(a, { 'sys/mounts/kv': 'recover sudo' });
  halfway(a, () => a.write('auth/token/revoke', { token }));
  await assert.rejects(past.as(token).recover('kv/'), /403/);
  await world.env.clock.advance(2500);
  halfway(a, () => world.env.timers.sleep(6000));
  const { id, state, progress } = await past.send({
    path: 'kv/',
    plan_id: (await past.send({ path: 'kv/', dry_run: true })).id,
  });
  assert.deepEqual([state, progress.total, progress.done > 0], ['running', SECRETS + 1, true]);
  await world.remove(a, `sys/recovery/status/${id}`);
  assert.match((await a.read(`sys/recovery/status/${id}`)).text('data.error'), /canceled/);
  assert.deepEqual([await count(a), await stored(a)], [undefined, 0]);
});

test('after a failover a lost recovery is put back whole or not at all, and a repeat completes it', async () => {
  for (const isHalfLost of [true, false]) {
    const { world, a, b, past } = await disabled();
    if (isHalfLost)
      halfway(a, () => world.env.timers.sleep(500).then(() => world.network.cut(a.address, b.address)));
    else await world.part(a, b);
    await past.recover('kv/');
    await world.settle(b.operate('promote'));
    await world.rejoin(b, a);
    assert.equal(await stored(b), 0);
    await world.settle(
      b.write(`${DR}/put-back/${(await b.read(`${DR}/put-back`)).text('data.sets.0.id')}`, { all: true }),
    );
    assert.equal(await count(b), isHalfLost ? undefined : SECRETS);
    await (await past.on(b)).recover('kv/');
    assert.equal(await count(b), SECRETS);
  }
});

test('a mount reaches a performance secondary with and without an allow list', async () => {
  const { world, a, b } = await filled();
  const past = await world.snapshot(a);
  await world.settle(a.write(`${PERFORMANCE}/primary/enable`));
  await world.join(a, b);
  for (const hasFilter of [false, true]) {
    if (hasFilter) await world.settle(a.write(FILTER, { mode: 'allow', paths: ['kv/'] }));
    await world.remove(a, 'sys/mounts/kv');
    assert.equal(await count(b), undefined);
    await (await past.on(a)).recover('kv/');
    await world.until('the secondary has it', async () => (await count(b)) === SECRETS);
  }
});

test('no entry of a withheld mount or namespace reaches the secondary, also when the filter is written meanwhile', async () => {
  const { world, a, b } = await filled();
  await a.write('sys/namespaces/team');
  await world.settle(a.write(`${PERFORMANCE}/primary/enable`));
  const deny = () => a.write(FILTER, { mode: 'deny', paths: ['kv/', 'team/'] });
  await world.settle(deny());
  await world.join(a, b);
  const received: string[] = [];
  b.vault.core.barrier.ledger.onChange((keys) =>
    received.push(...keys.filter((key) => key.startsWith('shared/logical/'))),
  );
  const past = await world.snapshot(a);
  for (const path of ['sys/namespaces/team', 'sys/mounts/kv']) {
    await assert.rejects(past.recover(path, 'copy/'), /paths filter/);
    await world.remove(a, path);
    await assert.rejects(past.recover(path, 'copy/'), /paths filter/);
    if (path.endsWith('kv')) halfway(a, deny);
    await past.recover(path);
  }
  await world.inStep(a, b);
  assert.deepEqual([received, await count(a)], [[], SECRETS]);
  await world.remove(a, FILTER);
  await world.until('the secondary has it', async () => (await count(b)) === SECRETS);
});

test('nothing that a performance secondary has revoked locally is valid again', async () => {
  const { world, a } = await RecoveryWorld.with({ pki: 'pki', 'auth/approle': 'approle' });
  const b = await world.add('b');
  await a.write('pki/root/generate/internal', { common_name: 'ca', key_type: 'ec', ttl: '100h' });
  await a.write('auth/approle/role/r', { role_id: 'r', local_secret_ids: true });
  await world.settle(a.write(`${PERFORMANCE}/primary/enable`));
  await world.join(a, b);
  for (const site of [a, b])
    await world.settle(site.write('auth/approle/role/r/custom-secret-id', { secret_id: 's' }));
  const login = (site: Site) =>
    world.settle(site.send('update', 'auth/approle/login', { role_id: 'r', secret_id: 's' }, ''));
  const token = (await login(b)).text('auth.client_token');
  const past = await world.snapshot(a);
  world.network.cut(a.address, b.address);
  await world.remove(a, 'sys/mounts/pki', 'sys/auth/approle');
  assert.match((await past.recover('pki/')).notes.join(), /revocations of performance secondaries/);
  await past.recover('auth/approle/');
  await world.reunite(a, b);
  assert.equal((await b.read('pki/issuer/default')).at('data.usage'), 'issuing-certificates,read-only');
  assert.deepEqual([(await login(a)).status, (await login(b)).status], [200, 400]);
  assert.equal((await b.send('read', 'auth/token/lookup-self', {}, token)).status, 403);
});

test('a recovery that outlasts its request completes', async () => {
  const { world, a, past } = await disabled();
  halfway(a, () => world.env.timers.sleep(6000));
  const { id, state } = await past.send({
    path: 'kv/',
    plan_id: (await past.send({ path: 'kv/', dry_run: true })).id,
  });
  await world.env.clock.advance(4000);
  assert.deepEqual(
    [state, (await a.read(`sys/recovery/status/${id}`)).at('data.state'), await count(a)],
    ['running', 'done', SECRETS],
  );
});

test('a client that writes waits behind one transaction of a recovery at most', async () => {
  const { world, a } = await filled();
  const past = await world.snapshot(a);
  const { id } = await past.send({ path: 'kv/', to: 'copy/', dry_run: true });
  const runs = [0];
  a.vault.core.barrier.ledger.onChange((keys) => {
    const copied = keys.filter((key) => /^shared\/logical\/.*\/\d+$/.test(key)).length;
    runs.push((runs.pop() ?? 0) + copied);
    if (keys.some((key) => key.endsWith('/client'))) runs.push(0);
  });
  const client = async () => {
    for (let v = 0; v < 20; v++) await world.env.timers.sleep(1).then(() => a.write('kv/client', { v }));
  };
  await Promise.all([past.send({ path: 'kv/', to: 'copy/', plan_id: id }), world.settle(client())]);
  assert.deepEqual([Math.max(...runs), await count(a, 'copy')], [64, SECRETS]);
});

test('each cluster recovers its local mounts, and no snapshot read passes a paths filter', async () => {
  const { world, a } = await RecoveryWorld.with({ kv: 'kv', open: 'kv' });
  const b = await world.add('b');
  for (const mount of ['kv', 'open']) await a.write(`${mount}/x`, { v: mount });
  await world.settle(a.write(`${PERFORMANCE}/primary/enable`));
  await world.join(a, b);
  for (const site of [a, b]) {
    await world.settle(site.write(`sys/mounts/${site.name}`, { type: 'kv', local: true }));
    await site.write(`${site.name}/x`, { v: site.name });
  }
  const [ofA, ofB] = [await world.snapshot(a), await world.snapshot(b)];
  await world.settle(a.write(FILTER, { mode: 'deny', paths: ['kv/'] }));
  await world.until('the filter applies', async () => (await count(b)) === undefined);
  for (const [site, past] of [
    [a, ofA],
    [b, ofB],
  ] as const) {
    await world.remove(site, `sys/mounts/${site.name}`);
    await past.recover(`${site.name}/`);
    assert.equal((await site.read(`${site.name}/x`)).at('data.v'), site.name);
  }
  assert.deepEqual([await count(b, 'a'), await count(a, 'b')], [undefined, undefined]);
  for (const isDisabled of [false, true]) {
    if (isDisabled) await world.remove(a, 'sys/mounts/kv');
    for (const [name, past] of Object.entries({ ofA, ofB })) {
      const values = [];
      for (const mount of ['open', 'kv', 'a']) values.push((await past.read(`${mount}/x`, b)).data?.['v']);
      assert.deepEqual(values, ['open', undefined, undefined], `${name} ${isDisabled}`);
    }
  }
});
