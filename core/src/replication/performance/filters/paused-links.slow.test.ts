/** A filter that no remaining cluster can report pauses the link. Ordinary procedures do not. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryRaft } from '../../../cluster/testing/memory-raft.ts';
import { FILTER, mounted, withFilter } from '../../../testing/performance/filters.ts';
import {
  addDrSecondary,
  cutOffSpare,
  reopen,
  restore,
  statusOf,
} from '../../../testing/performance/steps.ts';
import type { Regions } from '../../../testing/regions.ts';
import { DR, PERFORMANCE, type Site } from '../../../testing/sites.ts';
import { snapshotOf } from '../../testing/snapshot.ts';
import { storeNewerPrimary } from '../fencing/newer-primary.ts';
import { currentEpoch } from '../rows.ts';

const DENY_EU = { mode: 'deny', paths: ['eu/'] };
const LATER = 'name-of-a-later-secret';

const paused = (site: Site) => statusOf(site, 'paused_secondaries');

/** A new secret in `eu/` reaches none of `secondary`'s connections, before or after the operator writes the filter again. */
async function assertPaused(regions: Regions, primary: Site, secondary: Site, id = 'b'): Promise<void> {
  let wasSent = false;
  regions.network.onFrame = (frame, dialler) => {
    wasSent ||= dialler === secondary.address && Buffer.from(frame).includes(LATER);
  };
  await regions.settle(primary.write(`eu/${LATER}`, { value: 'eu' }));
  regions.network.heal(primary.address, secondary.address);
  const isTold = async () => /has paused/.test(String(await statusOf(secondary, 'problem')));
  await regions.until('the link is paused, or leaks', async () => wasSent || (await isTold()));
  assert.equal(wasSent, false);
  await regions.settle(primary.write(`${FILTER}/${id}`, DENY_EU));
  await regions.inStep(primary, secondary);
  assert.equal(wasSent, false);
}

const promote = (regions: Regions, next: Site, by: 'failover' | 'promotion') =>
  regions.settle(
    by === 'failover' ? next.operate('promote') : next.write(`${PERFORMANCE}/secondary/promote`),
  );

/** Only `b` gets the filter. Then `a` fails, and the returned site replaces it, unreachable from `b`. */
async function loseFilter(regions: Regions, a: Site, b: Site, by: 'failover' | 'promotion'): Promise<Site> {
  const next = by === 'failover' ? await cutOffSpare(regions, a) : await regions.add('c');
  if (by === 'promotion') await regions.join(a, next);
  await regions.env.clock.advance(1100);
  for (const site of [a, b]) regions.network.cut(site.address, next.address);
  await a.write(`${FILTER}/b`, DENY_EU);
  await regions.settle(a.vault.close());
  // What it knows of the other secondaries must survive a restart.
  if (by === 'promotion') await reopen(regions, next, a.keys.unseal);
  await promote(regions, next, by);
  return next;
}

/** Gives `secondary` a new activation token, and returns the warnings of both responses. */
async function activate(regions: Regions, primary: Site, secondary: Site, command: string, id = 'b') {
  await primary.send('update', `${PERFORMANCE}/primary/revoke-secondary`, { id: 'b' });
  const issued = await primary.write(`${PERFORMANCE}/primary/secondary-token`, { id });
  regions.network.heal(primary.address, secondary.address);
  const token = issued.text('wrap_info.token');
  const used = await regions.settle(secondary.write(`${PERFORMANCE}/secondary/${command}`, { token }));
  return issued.text('warnings') + used.text('warnings');
}

for (const by of ['failover', 'promotion'] as const) {
  test(`a secondary that loses the filter in its own DR failover is paused (${by})`, async () => {
    const { regions, a, b } = await withFilter();
    // Its DR secondary learns the address of the next primary from the new token.
    const d = await addDrSecondary(regions, b, 'd');
    await regions.part(b, d);
    const next = await loseFilter(regions, a, b, by);
    await regions.settle(d.operate('promote'));
    await activate(regions, next, d, 'update-primary');
    await assertPaused(regions, next, d);
  });

  test(`an initial sync under the ID of a secondary that has not reported is paused (${by})`, async () => {
    const { regions, a, b } = await withFilter();
    const next = await loseFilter(regions, a, b, by);
    await restore(regions, next, await snapshotOf(next.vault.core));
    const empty = await regions.add('empty');
    const warnings = await activate(regions, next, empty, 'enable');
    await assertPaused(regions, next, empty);
    assert.match(warnings, /will be paused.*is paused until an operator decides/);
  });

  test(`a new token pauses no secondary that can report its filter (${by})`, async () => {
    const { regions, a, b } = await withFilter();
    const next = await loseFilter(regions, a, b, by);
    await activate(regions, next, b, 'update-primary');
    await regions.inStep(next, b);
    assert.deepEqual([await mounted(b), await paused(next)], [['kv/'], undefined]);
  });
}

test('a secondary of a competing primary is paused, although it has learned of the winner', async () => {
  const { regions, a, b } = await withFilter();
  const [loser, winner] = [await regions.add('loser'), await regions.add('winner')];
  for (const site of [loser, winner]) await regions.join(a, site);
  await regions.settle(a.vault.close());
  for (const site of [b, loser]) regions.network.cut(site.address, winner.address);
  await regions.settle(loser.write(`${PERFORMANCE}/secondary/promote`));
  await activate(regions, loser, b, 'update-primary');
  await regions.separate(loser, b);
  await regions.settle(loser.write(`${FILTER}/b`, DENY_EU));
  for (const step of ['secondary/promote', 'primary/demote', 'secondary/promote'])
    await regions.settle(winner.write(`${PERFORMANCE}/${step}`));
  const epoch = await winner.vault.core.barrier.read(currentEpoch);
  const newer = { epoch, memberId: 'winner', clusterName: '', apiAddress: '', time: 0 };
  await b.vault.core.barrier.transact(async (tx) => storeNewerPrimary(tx, newer));
  await activate(regions, winner, b, 'update-primary');
  await assertPaused(regions, winner, b);
});

test('a secondary that is restored onto a new server is paused, under any ID', async () => {
  const { regions, a, b } = await withFilter();
  const snapshot = await snapshotOf(b.vault.core);
  const next = await loseFilter(regions, a, b, 'promotion');
  const copy = await regions.add('copy');
  await restore(regions, copy, snapshot, true);
  copy.keys = b.keys;
  await reopen(regions, copy, b.keys.unseal);
  await activate(regions, next, copy, 'update-primary', 'renamed');
  await assertPaused(regions, next, copy, 'renamed');
});

test('a secondary that is disabled and enabled under an unknown ID brings its lost filter', async () => {
  const { regions, a, b } = await withFilter();
  const next = await loseFilter(regions, a, b, 'failover');
  await regions.settle(b.write(`${PERFORMANCE}/secondary/disable`));
  await activate(regions, next, b, 'enable', 'renamed');
  await regions.inStep(next, b);
  assert.deepEqual((await next.read(`${FILTER}/renamed`)).at('data.paths'), ['eu/']);
});

test('a secondary that was revoked when its filter was written is paused', async () => {
  const { regions, a, b, clock } = await withFilter();
  const spare = await cutOffSpare(regions, a);
  await a.write(`${PERFORMANCE}/primary/revoke-secondary`, { id: 'b' });
  await clock.advance(2000);
  assert.equal((await regions.settle(a.send('update', `${FILTER}/b`, DENY_EU))).status, 504);
  await regions.settle(spare.operate('promote'));
  await activate(regions, spare, b, 'update-primary');
  await assertPaused(regions, spare, b);
});

test('after its report a secondary fails over freely, and a new one joins with a warning', async () => {
  const { regions, a, b } = await withFilter();
  const d = await addDrSecondary(regions, b, 'd');
  const next = await loseFilter(regions, a, b, 'failover');
  await regions.reunite(next, b);
  await regions.part(b, d);
  await regions.settle(d.operate('promote'));
  await regions.inStep(next, d);
  const added = await regions.add('added');
  assert.match(
    await activate(regions, next, added, 'enable', 'added'),
    /write it again before you use this token/,
  );
  await regions.inStep(next, added);
});

for (const isRebuilt of [false, true]) {
  test(`a failback keeps the lost filter of the promoted cluster, ${isRebuilt ? 'by' : 'without'} a pause`, async () => {
    const { regions, a, b, clock } = await withFilter();
    await clock.advance(2000);
    regions.network.cut(a.address, b.address);
    await a.write(`${FILTER}/b`, DENY_EU);
    await regions.settle(a.write(`${PERFORMANCE}/primary/demote`));
    await regions.settle(b.write(`${PERFORMANCE}/secondary/promote`));
    const home = isRebuilt ? await regions.add('rebuilt') : a;
    await (isRebuilt ? regions.join(b, home) : activate(regions, b, a, 'update-primary', 'a'));
    await regions.inStep(b, home);
    await regions.settle(b.write(`${PERFORMANCE}/primary/demote`));
    await regions.settle(home.write(`${PERFORMANCE}/secondary/promote`));
    await activate(regions, home, b, 'update-primary');
    if (isRebuilt) return assertPaused(regions, home, b);
    await clock.advance(3000);
    assert.equal(await paused(a), undefined);
    await regions.inStep(a, b);
    assert.deepEqual(await mounted(b), ['kv/']);
  });
}

test('a secondary that is ahead of an old disk pauses every link, once', async () => {
  const { regions, a, b, clock } = await withFilter();
  const c = await regions.addRegion(a, 'c');
  const image = a.volume.crashed();
  await a.write('kv/lost', { value: 'x' });
  for (const site of [b, c]) await regions.inStep(a, site);
  regions.network.cut(a.address, b.address);
  regions.network.cut(a.address, c.address);
  await a.write(`${PERFORMANCE}/primary/revoke-secondary`, { id: 'c' });
  await a.write(`${FILTER}/b`, DENY_EU);
  await regions.reboot(a, image);
  await assertPaused(regions, a, b);
  regions.network.heal(a.address, c.address);
  await clock.advance(3000);
  assert.deepEqual(await paused(a), ['c']);
});

test('late evidence of an old disk stops a running link', async () => {
  const { regions, a, b } = await withFilter();
  const c = await regions.addRegion(a, 'c');
  regions.network.cut(a.address, b.address);
  const image = a.volume.crashed();
  await a.write('kv/lost', { value: 'x' });
  await regions.separate(a, c);
  await regions.reboot(a, image);
  await regions.reunite(a, b);
  regions.network.heal(a.address, c.address);
  await regions.inStep(a, b);
  await regions.until('c has connected', async () => (await paused(a)) !== undefined);
  await assertPaused(regions, a, b);
});

test('an old disk that its DR secondary has fenced pauses every link when it is promoted', async () => {
  const { regions, a, b } = await withFilter();
  const spare = await addDrSecondary(regions, a, 'spare');
  const image = a.volume.crashed();
  regions.network.cut(a.address, b.address);
  await a.write(`${FILTER}/b`, DENY_EU);
  await regions.inSync(a, spare);
  await regions.reboot(a, image);
  await regions.until('a is fenced', () => a.vault.core.replication.fenced());
  await regions.settle(a.write(`${DR}/primary/demote`));
  await regions.settle(a.operate('promote', { force: true }));
  await assertPaused(regions, a, b);
});

test('a Raft recovery without a quorum pauses every link, once', async () => {
  const { regions, a, b } = await withFilter();
  const image = a.volume.crashed();
  regions.network.cut(a.address, b.address);
  await a.write(`${FILTER}/b`, DENY_EU);
  regions.raft = { ...new MemoryRaft().of('a'), lastForcedRecovery: () => 1 };
  await regions.reboot(a, image);
  await assertPaused(regions, a, b);
  await reopen(regions, a, a.keys.unseal);
  await regions.inStep(a, b);
});

test('the epoch that follows a loss of WAL entries in the storage pauses every link', async () => {
  const { regions, a, b, clock } = await withFilter();
  await a.vault.core.barrier.openEpoch('a', async () => undefined);
  await clock.advance(1);
  await assertPaused(regions, a, b);
});

test('a filter write succeeds while either its secondary or the DR secondary is down', async () => {
  const { regions, a, b } = await withFilter();
  const write = (id: string) => regions.settle(a.write(`${FILTER}/${id}`, DENY_EU));
  regions.network.cut(a.address, b.address);
  await write('b');
  const spare = await addDrSecondary(regions, a, 'spare');
  await reopen(regions, a, a.keys.unseal);
  await write('b');
  await regions.reunite(a, b);
  await regions.part(a, spare);
  await write('b');
});

for (const by of ['failover', 'promotion'] as const) {
  test(`the filter of a future secondary has a warning unless a ${by} keeps it, and that secondary keeps it too`, async () => {
    const { regions, a, b } = await withFilter();
    const next = by === 'failover' ? await addDrSecondary(regions, a, 'spare') : b;
    const write = async (id: string) => {
      const { status, headerWarnings } = await regions.settle(a.send('update', `${FILTER}/${id}`, DENY_EU));
      return `${status} ${headerWarnings}`;
    };
    assert.equal(await write('added'), '204 ');
    regions.network.cut(a.address, next.address);
    assert.match(
      await write('new'),
      by === 'failover'
        ? /^204 .*filter: DR secondary "spare"\./
        : /^204 .*filter: performance secondary "b"\./,
    );
    const added = await regions.addRegion(a, 'new');
    await regions.settle(a.vault.close());
    await promote(regions, next, by);
    assert.deepEqual((await next.read(`${FILTER}/added`)).at('data.paths'), DENY_EU.paths);
    await activate(regions, next, added, 'update-primary', 'new');
    const paths = async () => (await next.read(`${FILTER}/new`)).text('data.paths');
    await regions.until('the new primary has the filter', async () => (await paths()) === 'eu/');
    assert.equal((await added.read('sys/mounts')).at('data.eu/'), undefined);
  });
}

/** `next` can take over from `a`. `writeUnconfirmed` writes a filter for the ID "new" that it misses. */
async function withSuccessor(by: 'failover' | 'promotion') {
  const { regions, a, b, clock } = await withFilter();
  const next = by === 'failover' ? await addDrSecondary(regions, a, 'spare') : b;
  const writeUnconfirmed = async () => {
    await clock.advance(2000);
    for (const site of [b, next]) regions.network.cut(a.address, site.address);
    assert.equal((await regions.settle(a.send('update', `${FILTER}/new`, DENY_EU))).status, 204);
  };
  const takeOver = async () => {
    await regions.settle(a.vault.close());
    await promote(regions, next, by);
  };
  return { regions, a, next, added: await regions.add('new'), writeUnconfirmed, takeOver };
}

for (const by of ['failover', 'promotion'] as const) {
  for (const [trace, path, body] of [
    ['an earlier filter', `${FILTER}/new`, { mode: 'deny', paths: ['kv/'] }],
    ['an unused token', `${PERFORMANCE}/primary/secondary-token`, { id: 'new' }],
  ] as const) {
    test(`a future secondary whose filter is lost is paused if ${trace} names its ID (${by})`, async () => {
      const { regions, a, next, added, writeUnconfirmed, takeOver } = await withSuccessor(by);
      await regions.settle(a.write(path, body));
      await writeUnconfirmed();
      await takeOver();
      await next.send('update', `${PERFORMANCE}/primary/revoke-secondary`, { id: 'new' });
      await activate(regions, next, added, 'enable', 'new');
      await assertPaused(regions, next, added, 'new');
    });
  }

  test(`an ID that no remaining cluster knows needs a new token, which warns of the lost filter (${by})`, async () => {
    const { regions, a, next, added, writeUnconfirmed, takeOver } = await withSuccessor(by);
    await writeUnconfirmed();
    const issued = await a.write(`${PERFORMANCE}/primary/secondary-token`, { id: 'new' });
    await takeOver();
    const body = { token: issued.text('wrap_info.token') };
    assert.ok(
      (await regions.settle(added.send('update', `${PERFORMANCE}/secondary/enable`, body))).status >= 400,
    );
    assert.match(
      await activate(regions, next, added, 'enable', 'new'),
      /write it again before you use this token/,
    );
    await regions.inStep(next, added);
    // To `next`, this is a secondary that never had a filter (docs/decisions/0093-lost-filters.md).
    assert.deepEqual(
      [(await next.read(`${FILTER}/new`)).text('data.paths'), await paused(next)],
      ['', undefined],
    );
  });
}

test('the filter of a revoked secondary is acknowledged only when no promotion can lose it', async () => {
  const { regions, a, b } = await withFilter();
  const c = await regions.addRegion(a, 'c');
  // Neither learns of the revocation, so a promoted `c` would trust the report of `b`.
  for (const site of [b, c]) regions.network.cut(a.address, site.address);
  const write = async () => (await regions.settle(a.send('update', `${FILTER}/b`, DENY_EU))).status;
  await a.write(`${PERFORMANCE}/primary/revoke-secondary`, { id: 'b' });
  assert.equal(await write(), 504);
  await a.write(`${PERFORMANCE}/primary/revoke-secondary`, { id: 'c' });
  assert.equal(await write(), 204);
});

for (const id of ['a', 'b'] as const) {
  test(`a former ${id === 'a' ? 'primary' : 'secondary'} that never followed the lost primary is paused`, async () => {
    const { regions, clock, ...sites } = await withFilter();
    const [lost, next] = [await regions.add('lost'), await regions.add('next')];
    for (const site of [lost, next]) await regions.join(sites.a, site);
    await regions.settle(sites.a.write(`${PERFORMANCE}/primary/demote`));
    await regions.settle(lost.write(`${PERFORMANCE}/secondary/promote`));
    await activate(regions, lost, next, 'update-primary', 'next');
    await regions.inStep(lost, next);
    await clock.advance(2000);
    regions.network.cut(lost.address, next.address);
    assert.equal((await regions.settle(lost.send('update', `${FILTER}/${id}`, DENY_EU))).status, 204);
    await regions.settle(lost.vault.close());
    await regions.settle(next.write(`${PERFORMANCE}/secondary/promote`));
    await activate(regions, next, sites[id], 'update-primary', id);
    await assertPaused(regions, next, sites[id], id);
  });
}
