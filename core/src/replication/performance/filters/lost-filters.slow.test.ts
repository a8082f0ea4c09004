/** No failover, promotion, restore or put-back sends a secondary what its filter withheld. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UNPACED } from '../../../base/pace.ts';
import type { Json } from '../../../model/logical/request.ts';
import { filterKey, resolveFilter } from '../../../model/mounts/paths-filter.ts';
import { putJson } from '../../../storage/barrier/json-entry.ts';
import {
  data,
  FILTER,
  isOnDisk,
  mount,
  mounted,
  SECRET,
  withFilter,
} from '../../../testing/performance/filters.ts';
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

const LATER = 'name-of-a-later-secret';
const deny = (...paths: string[]) => ({ mode: 'deny', paths });
const allow = (...paths: string[]) => ({ mode: 'allow', paths });
const undecided = (site: Site) => statusOf(site, 'undecided_filters');
const pathsOn = async (site: Site) => (await site.read(`${FILTER}/b`)).at('data.paths');

async function failOver(regions: Regions, from: Site, to: Site, secondary: Site): Promise<string> {
  regions.network.cut(from.address, secondary.address);
  regions.network.reset(from.address, secondary.address);
  const promoted = await regions.settle(to.operate('promote', { force: true }));
  await regions.inStep(to, secondary);
  return promoted.text('warnings');
}

/** Writes a change that no other cluster can confirm. */
async function unconfirmed(regions: Regions, site: Site, path: string, body: Json): Promise<void> {
  const answer = await regions.settle(site.send('update', path, body));
  assert.equal(answer.status, 504);
  assert.match(answer.text('errors'), /a failover could lose its paths filter/);
}

/** The performance secondary goes away, and then the DR secondary. */
async function bothAway() {
  const set = await withFilter();
  const { regions, a, b, clock } = set;
  const spare = await addDrSecondary(regions, a, 'spare');
  await clock.advance(2000);
  regions.network.cut(a.address, b.address);
  await clock.advance(1);
  await regions.part(a, spare);
  return { ...set, spare };
}

async function putBack(regions: Regions, site: Site, body: { all: true; to?: string } | { paths: string[] }) {
  const sets = (await regions.settle(site.read(`${DR}/put-back`))).rows('data.sets', 'id');
  for (const id of sets) await regions.settle(site.write(`${DR}/put-back/${id}`, body));
}

test('a filter that a DR failover has lost stays in effect until an operator decides', async () => {
  const { regions, a, b, wasSent } = await withFilter();
  const spare = await cutOffSpare(regions, a);
  const written = await a.write(`${FILTER}/b`, deny('eu/'));
  await regions.inStep(a, b);
  const warnings = await failOver(regions, a, spare, b);
  await spare.write(`eu/${LATER}`, { value: 'eu' });
  await regions.inStep(spare, b);
  assert.deepEqual([await mounted(b), wasSent(LATER)], [['kv/'], false]);
  assert.match(`${written.status} ${written.headerWarnings}`, /^204 No DR secondary is connected/);
  assert.match(warnings, /paths filters/);
  assert.deepEqual([await undecided(spare), await undecided(b)], [['b'], ['b']]);
  assert.deepEqual((await spare.read(`${FILTER}/b`)).at('data.undecided.previous'), deny());
  const checks = (await spare.read(`${PERFORMANCE}/verdict`)).rows('data.checks', 'name', 'subject', 'state');
  assert.ok(checks.includes('filter b warn'));

  // The secondary is away for the decision, and reports the filter once more.
  regions.network.cut(spare.address, b.address);
  await spare.send('delete', `${FILTER}/b`);
  await regions.reunite(spare, b);
  assert.deepEqual([await mounted(b), await undecided(spare)], [['eu/', 'kv/'], undefined]);
});

test('a failover pauses the link to a secondary that was away, which keeps its data until the decision', async () => {
  const { regions, a, b, spare, clock, wasSent } = await bothAway();
  await a.write(`${FILTER}/b`, deny('eu/'));
  await regions.settle(spare.operate('promote'));
  for (const path of ['eu', 'kv']) await spare.write(`${path}/${path}-${LATER}`, { value: path });
  await reopen(regions, spare, a.keys.unseal);
  await regions.until('b is told', async () => /has paused/.test(String(await statusOf(b, 'problem'))));
  await clock.advance(3000);
  assert.deepEqual(
    [wasSent(LATER), await mounted(b), await statusOf(b, 'state')],
    [false, ['eu/', 'kv/'], 'idle'],
  );
  assert.deepEqual([await undecided(spare), await statusOf(spare, 'paused_secondaries')], [['b'], ['b']]);
  assert.match((await spare.read(`${DR}/reports/latest`)).text('data.next'), /secondary "b" is paused/);
  assert.match((await b.send('update', 'kv/x', { value: 'x' })).text('errors'), /has paused/);

  await regions.settle(spare.write(`${FILTER}/b`, deny('eu/')));
  await regions.inStep(spare, b);
  assert.deepEqual(
    [wasSent(`eu-${LATER}`), wasSent(`kv-${LATER}`), await undecided(spare)],
    [false, true, undefined],
  );
});

test('a secondary that came back before the failover needs no decision', async () => {
  const { regions, a, b, spare } = await bothAway();
  await regions.reunite(a, b);
  await failOver(regions, a, spare, b);
  assert.equal(await undecided(spare), undefined);
});

test('a recorded absence confirms no filter once the secondary has been back', async () => {
  const { regions, a, b } = await bothAway();
  await regions.reunite(a, b);
  regions.network.cut(a.address, b.address);
  await unconfirmed(regions, a, `${FILTER}/b`, deny('eu/'));
  await regions.settle(a.write(`${DR}/primary/revoke-secondary`, { id: 'spare' }));
  await a.write(`${FILTER}/b`, deny('eu/'));
});

test('a paused secondary stays paused under a new ID', async () => {
  const { regions, b, spare, clock } = await bothAway();
  await regions.settle(spare.operate('promote'));
  const token = await regions.activationToken(spare, 'renamed');
  await regions.settle(b.write(`${PERFORMANCE}/secondary/update-primary`, { token }));
  await clock.advance(1000);
  assert.deepEqual(await statusOf(spare, 'paused_secondaries'), ['b', 'renamed']);
});

test('a switchover pauses no link', async () => {
  const { regions, a, b, spare } = await bothAway();
  await regions.reconnect(a, spare);
  await regions.settle(a.write(`${DR}/primary/demote`));
  await regions.settle(spare.operate('promote'));
  await regions.inStep(spare, b);
});

test('a failover pauses the link of an activation token that was unused', async () => {
  const { regions, a, b } = await withFilter();
  await regions.activationToken(a, 'new');
  const spare = await cutOffSpare(regions, a);
  assert.equal((await regions.settle(a.send('update', `${FILTER}/new`, deny('eu/')))).status, 204);
  await failOver(regions, a, spare, b);
  assert.deepEqual(await statusOf(spare, 'paused_secondaries'), ['new']);
});

test('a primary that is restored onto a new server pauses the link to a former secondary', async () => {
  const { regions, a, b, clock, wasSent } = await withFilter();
  const snapshot = await snapshotOf(a.vault.core);
  regions.network.cut(a.address, b.address);
  await a.write(`${FILTER}/b`, deny('eu/'));
  const copy = await regions.add('copy');
  await restore(regions, copy, snapshot, true);
  copy.keys = a.keys;
  await reopen(regions, copy, a.keys.unseal);
  await regions.settle(copy.write(`${PERFORMANCE}/secondary/promote`));
  await copy.write(`eu/${LATER}`, { value: 'eu' });
  const token = await regions.activationToken(copy, 'b');
  await regions.settle(b.write(`${PERFORMANCE}/secondary/update-primary`, { token }));
  await clock.advance(3000);
  assert.deepEqual([wasSent(LATER), await statusOf(copy, 'paused_secondaries')], [false, ['b']]);
  await copy.send('delete', `${FILTER}/b`);
  await regions.inStep(copy, b);
  assert.equal(wasSent(LATER), true);
});

for (const [rule, to, kept] of [
  [deny('closed/'), 'closed/app', ['closed/', 'open/app/']],
  [
    allow('open/'),
    'app',
    ['open/auth/token/', 'open/child/', 'open/cubbyhole/', 'open/identity/', 'open/other/', 'open/sys/'],
  ],
] as const)
  test(`a mount stays withheld when its move is lost (${rule.mode})`, async () => {
    const { regions, a, b, wasSent } = await withFilter();
    for (const name of ['open', 'closed']) await a.write(`sys/namespaces/${name}`);
    await a.write('open/sys/namespaces/child');
    for (const path of ['app', 'other']) await a.write(`open/sys/mounts/${path}`, { type: 'kv' });
    await a.write(`${FILTER}/b`, rule);
    const spare = await cutOffSpare(regions, a);
    await regions.settle(a.write('sys/remount', { from: 'open/app', to }));
    await regions.inStep(a, b);
    await failOver(regions, a, spare, b);
    await spare.write(`open/app/${LATER}`, { value: 'eu' });
    await spare.write('open/other/x', { value: 'global' });
    await regions.inStep(spare, b);
    assert.deepEqual([wasSent(LATER), await data(b, 'open/other/x')], [false, { value: 'global' }]);
    assert.deepEqual(await pathsOn(spare), kept);
  });

test('a lost filter of 0.2.0 withholds a mount that is created again, and so does the present filter', async () => {
  const { regions, a, b, wasSent } = await withFilter(deny('kv/'));
  const spare = await cutOffSpare(regions, a);
  await mount(a, 'gdpr');
  await a.vault.core.store.transact(async (tx) =>
    putJson(tx, filterKey('b'), await resolveFilter(tx, 'b', { mode: 'deny', paths: ['gdpr/'] }, UNPACED)),
  );
  await regions.inStep(a, b);
  await failOver(regions, a, spare, b);
  await mount(spare, 'gdpr');
  await spare.write(`gdpr/${LATER}`, { value: 'eu' });
  await regions.inStep(spare, b);
  assert.deepEqual([await mounted(b), wasSent(LATER)], [['eu/'], false]);
});

test('a former primary brings the filter of another secondary, which keeps it under a new ID', async () => {
  const { regions, a, b, wasSent } = await withFilter();
  const c = await regions.addRegion(a, 'c');
  for (const site of [b, c]) regions.network.cut(a.address, site.address);
  await unconfirmed(regions, a, `${FILTER}/b`, allow('kv/'));
  const promoted = await regions.settle(c.write(`${PERFORMANCE}/secondary/promote`));
  assert.match(promoted.text('warnings'), /paths filters/);
  await regions.settle(a.write(`${PERFORMANCE}/primary/demote`));
  regions.network.heal(a.address, c.address);
  await regions.follow(c, a);
  await regions.follow(c, b);
  assert.deepEqual([await mounted(b), await undecided(c)], [['kv/'], ['b']]);
  await c.write(`${FILTER}/b`, allow('kv/'));
  await c.write(`${PERFORMANCE}/primary/revoke-secondary`, { id: 'a' });
  await c.write(`eu/${LATER}`, { value: 'eu' });
  await regions.follow(c, b, 'renamed');
  assert.deepEqual([await mounted(b), await undecided(c), wasSent(LATER)], [['kv/'], ['renamed'], false]);
});

test('a put-back withholds what the lost filter did before it writes a secret, and lifts nothing', async () => {
  const { regions, a, b, wasSent } = await withFilter(deny('eu/'));
  const spare = await cutOffSpare(regions, a);
  regions.network.cut(a.address, b.address);
  await unconfirmed(regions, a, `${FILTER}/b`, deny('kv/'));
  assert.deepEqual(await pathsOn(a), ['kv/']);
  await a.write(`kv/${LATER}`, { value: 'eu' });
  await failOver(regions, a, spare, b);
  await regions.rejoin(spare, a);
  await putBack(regions, spare, { paths: [`kv/${LATER}`] });
  await putBack(regions, spare, { all: true });
  assert.equal(await undecided(spare), undefined);
  await regions.inStep(spare, b);
  assert.deepEqual(await data(spare, `${FILTER}/b`), deny('eu/', 'kv/'));
  assert.deepEqual([wasSent(LATER), wasSent(SECRET)], [false, false]);
});

test('a put-back withholds a mount that was moved off an allow list, and none that was created since', async () => {
  const { regions, a, b, wasSent } = await withFilter();
  await a.write('sys/namespaces/open');
  await a.write('open/sys/mounts/app', { type: 'kv' });
  await a.write(`${FILTER}/b`, allow('open/'));
  const spare = await cutOffSpare(regions, a);
  regions.network.cut(a.address, b.address);
  await unconfirmed(regions, a, 'sys/remount', { from: 'open/app', to: 'app' });
  await a.write(`app/${LATER}`, { value: 'eu' });
  await failOver(regions, a, spare, b);
  await spare.write('open/sys/mounts/new', { type: 'kv' });
  await spare.write('open/new/x', { value: 'global' });
  await regions.rejoin(spare, a);
  await putBack(regions, spare, { all: true });
  assert.equal(await data(spare, `open/app/${LATER}`), undefined);
  await putBack(regions, spare, { all: true, to: 'open/app' });
  await regions.inStep(spare, b);
  assert.deepEqual(await data(spare, `open/app/${LATER}`), { value: 'eu' });
  assert.deepEqual([wasSent(LATER), await data(b, 'open/new/x')], [false, { value: 'global' }]);
});

for (const rule of [deny('gdpr/'), allow('draft/')])
  test(`a mount stays withheld through a restore that lacks it, until the filter is written (${rule.mode})`, async () => {
    const { regions, a, b } = await withFilter();
    const without = await snapshotOf(a.vault.core);
    await mount(a, 'draft');
    const beforeMove = await snapshotOf(a.vault.core);
    await regions.settle(a.write('sys/remount', { from: 'draft', to: 'gdpr' }));
    await mount(a, 'draft');
    await a.write(`${FILTER}/b`, rule);
    for (const snapshot of [without, beforeMove]) await restore(regions, a, snapshot);
    await regions.inStep(a, b);
    assert.deepEqual([(await mounted(b)).includes('draft/'), await undecided(a)], [false, ['b']]);
    await a.write(`${FILTER}/b`, rule);
    await regions.until('the mount arrives', async () => (await mounted(b)).includes('draft/'));
  });

test('a restore on a secondary that is cut off brings no filtered mount back', async () => {
  const { regions, a, b, clock } = await withFilter();
  const snapshot = await snapshotOf(b.vault.core);
  await a.write(`${FILTER}/b`, deny('eu/'));
  await regions.separate(a, b);
  await restore(regions, b, snapshot);
  assert.deepEqual([await mounted(b), (await b.read(`eu/${SECRET}`)).status], [['kv/'], 404]);
  await clock.advance(15_000);
  assert.equal(isOnDisk(b, SECRET), false);
});

test('a mount that was lost with its move stays withheld when a restore brings it back', async () => {
  const { regions, a, b } = await withFilter();
  await a.write('sys/namespaces/closed');
  await a.write(`${FILTER}/b`, deny('closed/'));
  const spare = await cutOffSpare(regions, a);
  await mount(a, 'app');
  const snapshot = await snapshotOf(a.vault.core);
  await regions.settle(a.write('sys/remount', { from: 'app', to: 'closed/app' }));
  await regions.inStep(a, b);
  await failOver(regions, a, spare, b);
  await restore(regions, spare, snapshot);
  assert.deepEqual(await pathsOn(spare), ['closed/', 'app/']);
});

test('an earlier allow list that a failover brings back deletes neither local data nor a lost mount', async () => {
  const { regions, a, b, clock } = await withFilter(allow('kv/'));
  await a.write('sys/auth/apps', { type: 'approle' });
  await a.write('auth/apps/role/r', { role_id: 'r', local_secret_ids: true });
  const spare = await cutOffSpare(regions, a);
  await a.send('delete', `${FILTER}/b`);
  await mount(a, 'new');
  await a.write('new/x', { value: 'only copy' });
  await regions.until('the mounts arrive', async () => (await mounted(b)).length === 3);
  await b.write('auth/apps/role/r/custom-secret-id', { secret_id: 's' });
  await failOver(regions, a, spare, b);
  await clock.advance(15_000);
  assert.deepEqual([await statusOf(b, 'retained.0.path'), isOnDisk(b, SECRET)], ['auth/apps/', false]);
  await putBack(regions, spare, { all: true });
  assert.deepEqual(await data(spare, 'new/x'), { value: 'only copy' });
  await spare.send('delete', `${FILTER}/b`);
  await regions.until('the mounts are back', async () => (await mounted(b)).length === 3);
  await regions.settle(b.write('auth/apps/login', { role_id: 'r', secret_id: 's' }));
});

test('a restore cancels no purge', async () => {
  const { regions, a, b, clock } = await withFilter();
  const snapshot = await snapshotOf(b.vault.core);
  await mount(a, 'gdpr');
  await regions.inStep(a, b);
  await a.write(`${FILTER}/b`, deny('gdpr/'));
  await clock.advance(2000);
  assert.equal(await statusOf(b, 'filter_purge'), 'pending');
  await restore(regions, b, snapshot);
  await clock.advance(10_000);
  assert.match(String(await statusOf(b, 'filter_purge')), /erased|deleted/);
});

test('a revocation that a DR failover has lost is repeated when the secondary knows of it, and else is listed', async () => {
  const { regions, a, b, clock, wasSent } = await withFilter();
  const c = await regions.addRegion(a, 'c');
  const spare = await cutOffSpare(regions, a);
  regions.network.cut(a.address, c.address);
  for (const id of ['b', 'c']) await a.write(`${PERFORMANCE}/primary/revoke-secondary`, { id });
  await clock.advance(2000);
  await failOver(regions, a, spare, c);
  await spare.write(`kv/${LATER}`, { value: 'later' });
  await regions.rejoin(spare, a);
  await regions.until('both are revoked', async () => `${await statusOf(spare, 'known_secondaries')}` === '');
  assert.equal(wasSent(LATER), false);
  await spare.send('delete', `${FILTER}/b`);
  await regions.follow(spare, b);
});
