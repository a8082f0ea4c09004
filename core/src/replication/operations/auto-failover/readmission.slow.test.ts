/** A third cluster after an automatic failover, with complete servers. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import { DR, type Site } from '../../../testing/sites.ts';
import { isPrimary, TTL_MS, witnessedPair } from '../../../testing/witnessed-pair.ts';
import { findSecondary } from '../../dr/known-secondaries.ts';
import { ROSTER_KEY, readRevocations } from '../../dr/roster.ts';
import { fileOf, snapshotOf } from '../../testing/snapshot.ts';

const UNKNOWN = /^stopped: .* may have been revoked/;

const enrolment = (on: Site, id = 'c') => on.vault.core.barrier.read((tx) => findSecondary(tx, id));
const undelivered = (on: Site) => on.vault.core.barrier.read(readRevocations);
const history = async (on: Site) => JSON.stringify((await on.read(`${DR}/events`)).at('data'));

/** Creates three clusters. The third has a witness only if its name is `c`. */
async function three(name = 'c') {
  const world = await witnessedPair();
  const { sites, a, b, witness, pass, armed } = world;
  const c = await sites.add(name);
  await sites.enable(a, c);
  await pass(2000);
  await armed();
  const links = (change: 'cut' | 'heal', ...others: Site[]) => {
    for (const other of others) sites.network[change](c.address, other.address);
  };
  return {
    ...world,
    c,
    links,
    async failOver(to = b) {
      witness[to === b ? 'a' : 'b'].link = 'down';
      world.cut();
      await sites.until(`${to.name} takes over`, () => isPrimary(to));
      await pass(500);
    },
    async rearm() {
      witness.a.link = 'up';
      sites.network.heal(a.address, b.address);
      await sites.inSync(b, a);
      await world.configure({ paused: false }, b);
      await armed(b);
    },
    revoke: async (on: Site, id = name) =>
      (await sites.settle(on.send('update', `${DR}/primary/revoke-secondary`, { id }))).status,
    delivered: (by: Site) => sites.until('delivered', async () => (await undelivered(by)).length === 0),
    async enrollAgain(site: Site, on: Site, id = site.name) {
      const made = await sites.settle(on.write(`${DR}/primary/secondary-token`, { id }));
      await sites.settle(site.operate('update-primary', { token: made.text('wrap_info.token') }));
      await sites.inSync(on, site);
    },
    async rotate(on: Site) {
      await sites.settle(on.write('sys/rotate/root'));
      await pass(3000);
    },
    shows: (text: RegExp) =>
      sites.until(`c shows ${text}`, async () => {
        const { rejoin } = await c.vault.core.replication.autoFailover.status();
        return text.test(`${rejoin?.state}: ${rejoin?.reason}`);
      }),
  };
}

/** `a` has revoked `c`, which neither `c` nor the new primary `b` knows. */
async function lostRevocation() {
  const world = await three();
  world.isolate();
  world.links('cut', world.a, world.b);
  assert.equal(await world.revoke(world.a), 204);
  await world.failOver();
  return world;
}

for (const name of ['c', 'unwitnessed']) {
  test(`${name} leaves a primary that still runs, keeps what only they had, and follows each failover`, async () => {
    const { sites, a, b, c, isolate, write, failOver, rearm } = await three(name);
    isolate();
    assert.equal(await write(a), 200);
    await failOver();
    await sites.inSync(b, c);
    const report = await c.read(`${DR}/reports/latest`);
    assert.deepEqual(
      [report.at('data.automatic'), report.at('data.missing.stranded_sets.length')],
      [true, 1],
    );
    assert.equal(await c.status('auto_failover.rejoin'), null);
    await rearm();
    await failOver(a);
    await sites.inSync(a, c);
  });
}

test('an absent secondary is no grantor, and follows after two failovers and restarts', async () => {
  const { sites, a, b, c, witness, links, failOver, rearm, pass, write, armed, restart, shows } =
    await three();
  links('cut', a, b);
  await failOver();
  await shows(/^retrying: The witness names a newer primary/);
  const next = (await b.read(`${DR}/reports/latest`)).text('data.next');
  assert.match(next, /"c" follows by itself/);
  assert.doesNotMatch(next, /dr follow/);
  await rearm();
  witness.b.link = 'down';
  await pass(2 * TTL_MS);
  assert.equal(await write(b), 200);
  witness.b.link = 'up';
  await armed(b);
  await failOver(a);
  for (const site of [a, c]) await restart(site);
  links('heal', a, b);
  await sites.inSync(a, c);
  assert.equal(await a.status('write_lease.require_secondaries'), 2);
});

test('a secondary that the old primary revoked stays out, also after a restore', async () => {
  const { sites, a, b, links, revoke, armed, failOver, shows } = await three();
  links('cut', a);
  const snapshot = await snapshotOf(a.vault.core);
  assert.equal(await revoke(a), 204);
  await sites.settle(
    a.vault.core.replication.restore({
      file: fileOf(snapshot),
      force: false,
      seal: () => assert.fail('sealed'),
    }),
  );
  assert.equal(await a.vault.core.barrier.read((tx) => tx.get(ROSTER_KEY)), undefined);
  await sites.inSync(a, b);
  await armed();
  await failOver();
  await shows(UNKNOWN);
});

test('a revocation that a failover has lost holds once repeated', async () => {
  const { b, links, revoke, shows } = await lostRevocation();
  assert.match(await history(b), /inherited these DR secondaries: c\./);
  assert.equal(await revoke(b), 204);
  assert.doesNotMatch(await history(b), /former-primary-revoked|revocation-unconfirmed/);
  links('heal', b);
  await shows(UNKNOWN);
});

for (const hasFollowed of [false, true]) {
  test(`a restarted primary delivers a lost revocation ${hasFollowed ? 'after' : 'before'} the readmission`, async () => {
    const { sites, a, b, c, links, restart, rearm, delivered, write } = await lostRevocation();
    await restart(a);
    if (hasFollowed) {
      links('heal', b);
      await sites.inSync(b, c);
    }
    await rearm();
    await delivered(a);
    assert.equal(await enrolment(b), undefined);
    assert.match(await history(a), /does not know of this revocation.*revoke-secondary id=c/);
    assert.match(await history(b), /revocation-applied/);
    assert.equal(await write(b), 200);
  });
}

test('a lost revocation spares an enrolment that an operator has made on the new primary', async () => {
  const { a, b, rearm, delivered, sites } = await lostRevocation();
  await sites.settle(b.write(`${DR}/primary/secondary-token`, { id: 'c' }));
  await rearm();
  await delivered(a);
  assert.ok(await enrolment(b));
});

test('a replicated revocation spares a later enrolment on the old primary', async () => {
  const { sites, a, b, c, revoke, enrollAgain, pass, armed, failOver, rearm, delivered } = await three();
  assert.equal(await revoke(a), 204);
  await pass(2000);
  await enrollAgain(c, a);
  await pass(2000);
  await armed();
  await failOver();
  await rearm();
  await delivered(a);
  await sites.inSync(b, c);
  assert.ok(await enrolment(b));
});

test('a revoked former primary revokes nobody, until an operator enrolls it again', async () => {
  const { sites, a, b, witness, revoke, pass, enrollAgain, delivered } = await lostRevocation();
  assert.equal(await revoke(b, (await b.vault.core.replication.autoFailover.status()).secondary), 204);
  assert.match(await history(b), /former-primary-revoked/);
  witness.a.link = 'up';
  sites.network.heal(a.address, b.address);
  await pass(15_000);
  assert.equal((await a.vault.core.replication.autoFailover.status()).rejoin?.state, 'stopped');
  assert.ok(await enrolment(b));
  await sites.settle(a.write(`${DR}/primary/demote`));
  await enrollAgain(a, b);
  await delivered(a);
  assert.equal(await enrolment(b), undefined);
});

test('a secondary that was never the primary revokes nobody', async () => {
  const { sites, b, c, failOver, restart, delivered } = await three();
  await failOver();
  await sites.inSync(b, c);
  const pins = [(await enrolment(b))?.origin?.pin];
  await c.vault.core.barrier.transact(async (tx) => putJson(tx, 'own/replication/dr/revocations', pins));
  await restart(c);
  await delivered(c);
  assert.ok(await enrolment(b));
});

test('a secondary that has learned of its revocation does not ask for readmission', async () => {
  const { a, b, c, configure, armed, isolate, links, revoke, pass, failOver, restart, shows } = await three();
  await configure({ maxLossMs: 0 });
  await armed();
  isolate();
  links('cut', b);
  assert.equal(await revoke(a), 204);
  await pass(2000);
  await failOver();
  links('cut', a);
  await restart(c);
  links('heal', b);
  await shows(/^stopped: .* rejected this cluster as revoked/);
});

test('a revocation after the takeover, on a primary without its write lease, is delivered too', async () => {
  const { a, b, links, failOver, revoke, rearm, delivered } = await three();
  links('cut', a);
  await failOver();
  assert.equal(await revoke(a), 204);
  await rearm();
  await delivered(a);
  assert.equal(await enrolment(b), undefined);
});

test('an absent secondary that is revoked just before the second failover is not inherited', async () => {
  const { a, b, links, revoke, failOver, rearm, armed } = await three();
  links('cut', a, b);
  await failOver();
  await rearm();
  assert.equal(await revoke(b), 204);
  assert.doesNotMatch(
    JSON.stringify(await b.vault.core.barrier.read((tx) => getJson(tx, ROSTER_KEY))),
    /"c"/,
  );
  await armed(b);
  await failOver(a);
  assert.equal(await a.status('known_secondaries.length'), 1);
});

test('a disk from before a root key rotation stays out, and the present one follows', async () => {
  const { sites, a, b, c, links, rotate, armed, failOver, restart, shows } = await three();
  const old = c.volume.crashed();
  await rotate(a);
  await armed();
  const present = c.volume.crashed();
  links('cut', a, b);
  await failOver();
  await restart(c, old);
  links('heal', b);
  await shows(UNKNOWN);
  await restart(c, present);
  await sites.inSync(b, c);
  await rotate(b);
  await sites.inSync(b, c);
});

for (const id of ['c', 'other']) {
  test(`a secondary that missed a rotation needs a token, whose ID "${id}" replaces the inherited one`, async () => {
    const { a, b, c, links, rotate, failOver, shows, enrollAgain } = await three();
    // The first rotation needs every secondary.
    await rotate(a);
    links('cut', a, b);
    await failOver();
    await rotate(b);
    links('heal', b);
    await shows(/^stopped: .* rotation that this cluster missed/);
    await enrollAgain(c, b, id);
    assert.equal(await b.status('known_secondaries.length'), 2);
  });
}

for (const field of ['software', 'epochId']) {
  test(`a roster with another ${field} is not inherited`, async () => {
    const { a, b, pass, failOver, shows } = await three();
    await a.vault.core.barrier.transact(async (tx) =>
      putJson(tx, ROSTER_KEY, { ...(await getJson<object>(tx, ROSTER_KEY)), [field]: 'earlier' }),
    );
    await pass(20);
    await failOver();
    await shows(UNKNOWN);
    assert.match((await b.read(`${DR}/reports/latest`)).text('data.next'), /dr follow/);
  });
}

test('after a manual promotion the third cluster waits for an operator', async () => {
  const { sites, b, shows } = await three();
  await sites.settle(b.operate('promote'));
  await shows(/^stopped: .* promoted by an operator/);
  assert.deepEqual(await b.status('known_secondaries'), []);
});

test('a secondary does not follow a successor that its primary has revoked', async () => {
  const { sites, a, b, witness, cut, revoke, pass, shows } = await three();
  witness.a.link = witness.b.link = 'down';
  cut();
  assert.equal(await revoke(a, 'b'), 204);
  await pass(1000);
  witness.b.link = 'up';
  await sites.until('b takes over', () => isPrimary(b));
  await shows(/^stopped: .* cannot prove that it was the designated secondary/);
});
