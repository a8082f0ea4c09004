/**
 * Tests that the old key shares, the old root key, an old snapshot and the storage of a revoked secondary are useless after a
 * rekey. Each test has a control without the rekey, in which the same steps succeed.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isObject } from '@holdfast/api/values';
import { type Bytes, EMPTY, fromHex, toHex, utf8 } from '../base/bytes.ts';
import type { Env } from '../base/env.ts';
import { decodeRecord as decodeWitness, encodeRecord } from '../replication/dr/witness/record.ts';
import { type ActivationPayload, sealActivation } from '../replication/link/enroll/activation.ts';
import { parsePublicKey } from '../replication/link/enroll/public-key.ts';
import { fileOf, type Snapshot, snapshotOf } from '../replication/testing/snapshot.ts';
import { LOG_PREFIX } from '../storage/archive/archive.ts';
import { messagesIn } from '../storage/archive/message.ts';
import { writeIncrementalBackup } from '../storage/archive/write.ts';
import { SEALED_ROOT_KEY } from '../storage/barrier/barrier.ts';
import { openEnvelope, USE_ENTRY } from '../storage/barrier/envelope.ts';
import { openKeyring } from '../storage/barrier/keyring.ts';
import { RootKeys } from '../storage/barrier/root-keys.ts';
import type { Entry } from '../storage/engine/engine.ts';
import { prefixEnd } from '../storage/engine/engine.ts';
import { decodeRecord } from '../storage/ledger/wal/record.ts';
import { quorumOf } from '../storage/seal/sealed-root-key.ts';
import { databaseWorld } from '../testing/backends/database.ts';
import {
  addDrSecondary,
  put,
  rekey,
  reopen,
  restore,
  statusOf,
  untilRenewed,
} from '../testing/performance/steps.ts';
import { RaftNodes } from '../testing/raft-nodes.ts';
import { Regions } from '../testing/regions.ts';
import { DR, PERFORMANCE, type Site, Sites } from '../testing/sites.ts';
import { witnessedPair } from '../testing/witnessed-pair.ts';

const CLASSES = ['local/', 'own/', 'shared/'];
/** A secondary stores the public ID of the old key before it fetches the new one. */
const BEFORE_THE_KEY = 'own/replication/retired-root-key';

/** A primary `a`, its DR secondary `b`, and `revoked`, which was one. */
async function afterLeak(prepare?: (sites: Regions, a: Site) => Promise<unknown>) {
  const sites = new Regions();
  const { a, b } = await Sites.pair({}, sites);
  await prepare?.(sites, a);
  const revoked = await addDrSecondary(sites, a, 'revoked');
  await sites.env.clock.advance(2000);
  const old = { keys: a.keys, snapshot: await snapshotOf(a.vault.core) };
  // The endpoint would also rotate the root key, which the controls must lack.
  await sites.settle(a.vault.core.replication.revokeSecondary({ id: 'revoked' }));
  return { sites, a, b, revoked, old };
}

async function respond(sites: Regions, primary: Site, isRekeyed: boolean): Promise<void> {
  if (!isRekeyed) return void (await sites.settle(primary.write('sys/rotate')));
  await rekey(sites, primary);
  await untilRenewed(sites, primary);
}

async function isFenced(sites: Sites, site: Site): Promise<boolean> {
  await sites.env.clock.advance(7000);
  return site.vault.core.replication.fenced();
}

/** Promotes `site` until its epoch outranks that of any other cluster here. */
async function outrank(sites: Sites, site: Site): Promise<void> {
  if ((await site.status('mode')) !== 'primary') await sites.settle(site.operate('promote', { force: true }));
  const { barrier } = site.vault.core;
  await barrier.openEpoch(barrier.ledger.epochs().at(-1)?.clusterId ?? '', async () => undefined, 10);
}

async function rowsOf({ vault }: Site): Promise<readonly Entry[]> {
  const tx = vault.core.barrier.ledger.begin();
  return (
    await Promise.all(CLASSES.map((from) => tx.range({ from, to: prefixEnd(from), limit: 1000 })))
  ).flat();
}

function writesIn(record: Bytes): readonly Entry[] {
  return decodeRecord(record).ops.flatMap(({ key, value }) => (value === undefined ? [] : [{ key, value }]));
}

async function entriesIn(state: AsyncIterable<Bytes>): Promise<readonly Entry[]> {
  const entries: Entry[] = [];
  for await (const { name, value } of messagesIn(state))
    entries.push(
      ...(name.startsWith(LOG_PREFIX) ? writesIn(value.slice()) : [{ key: name, value: value.slice() }]),
    );
  return entries;
}

const entriesOf = async (snapshot: Snapshot) => (await fileOf(snapshot).read(entriesIn)).taken;

/** Tries every key that `share` leads to among `seen`, whatever term an entry names. */
function openerOf(env: Env, share: string, seen: readonly Entry[]): (entry: Entry) => boolean {
  const rootKeyIn = ({ key, value }: Entry) =>
    key === SEALED_ROOT_KEY ? quorumOf(env, value, [fromHex(share) ?? EMPTY])?.rootKey : undefined;
  const rootKeys = seen.flatMap((entry) => rootKeyIn(entry) ?? []).slice(0, 1);
  const keyringsIn = ({ value }: Entry) =>
    rootKeys.flatMap((key) => openKeyring(value, key, env.crypto) ?? []);
  // With a second held key, the handles include the one that derives from the root key.
  const roots = new RootKeys(env.crypto, rootKeys[0] ?? EMPTY, undefined, [env.entropy.bytes(32)]);
  const keyrings = seen.flatMap(keyringsIn).map((keyring) => roots.handlesOf(keyring));
  return (entry) =>
    rootKeyIn(entry) !== undefined ||
    keyringsIn(entry).length > 0 ||
    keyrings.some(({ id, own, kept, handles }) =>
      [kept, ...own.map(({ handle }) => handle), ...handles.values()].some((handle) =>
        openEnvelope(handle, { use: USE_ENTRY, barrierId: id, name: utf8(entry.key) }, entry.value),
      ),
    );
}

for (const isRekeyed of [true, false]) {
  const when = isRekeyed ? 'after a rekey,' : 'control: without a rekey, it does not hold that';

  test(`${when} no later entry decrypts: in storage, in the WAL, in a backup or in a snapshot`, async () => {
    const others: Site[] = [];
    const { sites, a, b, revoked, old } = await afterLeak(async (regions, primary) => {
      const p = await regions.add('p');
      await regions.settle(primary.write(`${PERFORMANCE}/primary/enable`));
      await regions.join(primary, p);
      others.push(p, await addDrSecondary(regions, p, 'q'));
    });
    const all = [a, b, ...others];
    const ledgerOf = (site: Site) => site.vault.core.barrier.ledger;

    const stateOf = async (site: Site) => ({ index: ledgerOf(site).head().index, rows: await rowsOf(site) });
    await sites.env.clock.advance(10_000);
    const before = await Promise.all(all.map(stateOf));
    await respond(sites, a, isRekeyed);
    await put(a, 'later', 'secret');
    await others[0]?.write('cubbyhole/later', { value: 'secret' });
    for (const site of all) await site.vault.core.replication.storeOperationToken('hvs.later');
    await sites.env.clock.advance(3000);

    const earlier = [
      ...(await entriesOf(old.snapshot)),
      ...(await rowsOf(revoked)),
      ...before.flatMap(({ rows }) => rows),
    ];
    const known = new Set(earlier.map(({ value }) => toHex(value)));
    for (const [at, site] of all.entries()) {
      const [ledger, { index = 0 } = {}] = [ledgerOf(site), before[at]];
      const facts = { env: sites.env, software: '', own: site.vault.core.replication.ownEntries, ended() {} };
      const rows = await rowsOf(site);
      const places = {
        'replicated rows': rows.filter(({ key }) => !key.startsWith('own/')),
        'own rows': rows.filter(({ key }) => key.startsWith('own/')),
        WAL: (await ledger.read(index + 1, 1e8)).flatMap(({ bytes }) => writesIn(bytes)),
        'incremental backup': await entriesIn(writeIncrementalBackup(ledger, index, ledger.head(), facts)),
        snapshot: await entriesOf(await snapshotOf(site.vault.core)),
      };
      const opens = openerOf(sites.env, old.keys.unseal, [...earlier, ...Object.values(places).flat()]);
      for (const [place, entries] of Object.entries(places)) {
        const later = entries.filter(({ key, value }) => key !== BEFORE_THE_KEY && !known.has(toHex(value)));
        const opened = later.filter(opens).map(({ key }) => key);
        assert.ok(later.length > 0);
        assert.equal(opened.length === 0, isRekeyed, `${place} of ${site.name}: ${opened}`);
      }
    }
  });

  test(`${when} no Raft node joins`, async () => {
    const CHALLENGE = 'sys/storage/raft/bootstrap/challenge';
    const raft = new RaftNodes();
    const [a, b] = [await raft.startLone('a'), await raft.start('b')];
    const old = (await raft.write(a, CHALLENGE, { server_id: 'b' })).json['data'];
    if (isRekeyed) {
      const { nonce } = (await raft.write(a, 'sys/rekey/init', { secret_shares: 2, secret_threshold: 2 }))
        .json;
      for (const key of raft.keys) await raft.write(a, 'sys/rekey/update', { nonce, key });
    }
    // The node takes the sealed root key from before, as an old snapshot has it.
    raft.intercept = async (request, send) => {
      const reply = await send(request);
      const data = isObject(reply.json) && reply.json['data'];
      if (request.path !== CHALLENGE || !isObject(data) || !isObject(old)) return reply;
      return { status: 200, json: { data: { ...old, challenge: data['challenge'] } } };
    };
    await raft.join(b, a);
    await raft.submitKeys(b);
    assert.equal(raft.machine('b').member === undefined, isRekeyed);
    await raft.close();
  });

  for (const kind of [DR, PERFORMANCE]) {
    test(`${when} the stored certificate of an unused activation token of ${kind} enrols nobody`, async () => {
      const sites = new Regions();
      const [a, b] = [await sites.add('a'), await sites.add('b')];
      await sites.settle(a.write(`${kind}/primary/enable`));
      const issued = (await a.write(`${kind}/primary/secondary-token`, { id: 'b' })).text('wrap_info.token');
      const stored = (await a.write('sys/wrapping/unwrap', { token: issued })).at('data');
      await respond(sites, a, isRekeyed);
      const key = (await b.write(`${kind}/secondary/generate-public-key`)).text('data.secondary_public_key');
      const token = sealActivation(sites.env.crypto, parsePublicKey(key), stored as ActivationPayload);
      const answer = await sites.settle(b.send('update', `${kind}/secondary/enable`, { token }));
      assert.match(`${answer.status} ${answer.text('errors')}`, isRekeyed ? /^400 .*expired/ : /^200/);
    });
  }

  test(`${when} the old disk of a secondary of either kind does not reconnect`, async () => {
    const { regions, a, b: p } = await Regions.joined();
    const b = await addDrSecondary(regions, a, 'b');
    const disks = [p, b].map((site) => ({ site, disk: site.volume.crashed() }));
    await respond(regions, a, isRekeyed);
    for (const { site, disk } of disks) {
      await regions.settle(site.restart(disk));
      await regions.settle(site.write('sys/unseal', { key: site.keys.unseal }));
    }
    await regions.env.clock.advance(7000);
    const states = [await b.status('state'), await statusOf(p, 'state')];
    assert.deepEqual(
      states.map((state) => state !== 'stream-wals'),
      [isRekeyed, isRekeyed],
    );
  });

  test(`${when} a server that is restored from the old snapshot fences nobody`, async () => {
    const { sites, a, old } = await afterLeak();
    await respond(sites, a, isRekeyed);
    const copy = await sites.add('copy');
    sites.network.cut(a.address, copy.address);
    await restore(sites, copy, old.snapshot, true);
    await reopen(sites, copy, old.keys.unseal);
    await sites.until('the copy serves', () => copy.vault.core.barrier.ledger.epochs().length > 1);
    sites.network.heal(a.address, copy.address);
    assert.equal(await isFenced(sites, a), !isRekeyed);
  });

  test(`${when} no secondary follows such a server`, async () => {
    const { sites, a, b, old } = await afterLeak();
    if (isRekeyed) await respond(sites, a, true);
    await sites.settle(a.vault.close());
    const copy = await sites.add('copy');
    await restore(sites, copy, old.snapshot, true);
    await reopen(sites, copy, old.keys.unseal);
    await sites.until('the copy serves', () => copy.vault.core.barrier.ledger.epochs().length > 1);
    sites.network.balance(a.address, copy.address);
    await sites.env.clock.advance(7000);
    assert.equal((await b.status('primaries.0.connection_status')) === 'connected', !isRekeyed);
    assert.equal(b.vault.core.barrier.ledger.epochs().length > 1, !isRekeyed);
  });

  test(`${when} a revoked secondary does not fence the one that a failover promotes`, async () => {
    const { sites, a, b, revoked } = await afterLeak();
    await respond(sites, a, isRekeyed);
    await sites.env.clock.advance(6000);
    assert.notEqual(await revoked.status('state'), 'stream-wals');
    sites.network.cut(b.address, revoked.address);
    await outrank(sites, revoked);
    assert.equal(await isFenced(sites, a), false);
    await sites.settle(a.vault.close());
    await sites.settle(b.operate('promote'));
    sites.network.heal(b.address, revoked.address);
    assert.equal(await isFenced(sites, b), !isRekeyed);
  });

  test(`${when} a former DR primary does not fence its successor`, async () => {
    const sites = new Regions();
    const { a, b } = await Sites.pair({}, sites);
    await sites.part(a, b);
    await sites.settle(b.operate('promote'));
    await respond(sites, b, isRekeyed);
    await outrank(sites, a);
    sites.network.heal(a.address, b.address);
    assert.equal(await isFenced(sites, b), !isRekeyed);
  });

  test(`${when} a former performance primary does not fence its successor`, async () => {
    const { regions, a, b, clock } = await Regions.joined();
    await regions.settle(b.write(`${PERFORMANCE}/secondary/promote`));
    await regions.until('a is fenced', async () => (await statusOf(a, 'mode')) === 'secondary');
    await respond(regions, b, isRekeyed);
    await regions.settle(a.write(`${PERFORMANCE}/secondary/promote`, { force: true }));
    await clock.advance(7000);
    assert.equal(await statusOf(b, 'mode'), isRekeyed ? 'primary' : 'secondary');
  });

  test(`${when} a witness record under the old keys fences nobody`, async () => {
    const sites = new Regions();
    const { a, witness, armed, cut } = await witnessedPair({}, sites);
    await respond(sites, a, isRekeyed);
    await armed();
    const { barrier, replication } = a.vault.core;
    const [setId = '', mac] = [replication.drSetId(), (message: Bytes) => barrier.lineageMac(message)];
    const record = decodeWitness(witness.c.records.get(setId)?.value ?? '', setId, mac) ?? assert.fail();
    const epoch = { ...record.epoch, counter: 10, id: 'f'.repeat(32), clusterId: 'revoked' };
    witness.c.records.set(setId, { version: 'later', value: encodeRecord({ ...record, epoch }, mac) });
    cut();
    assert.equal(await isFenced(sites, a), !isRekeyed);
  });

  test(`${when} a claim in the witness under the old keys stops no write`, async () => {
    const sites = new Regions();
    const { a, witness, armed, pass } = await witnessedPair({}, sites);
    await respond(sites, a, isRekeyed);
    await armed();
    const { barrier, replication } = a.vault.core;
    const [setId = '', mac] = [replication.drSetId(), (message: Bytes) => barrier.lineageMac(message)];
    const record = decodeWitness(witness.c.records.get(setId)?.value ?? '', setId, mac) ?? assert.fail();
    const claims = [{ clusterId: 'revoked', attempt: 'first' }];
    witness.c.records.set(setId, { version: 'later', value: encodeRecord({ ...record, claims }, mac) });
    await pass(2 * record.settings.ttlMs);
    const { status } = await sites.settle(a.send('update', 'sys/policy/later', { policy: '# Empty.' }));
    assert.equal(status, isRekeyed ? 204 : 503);
  });

  test(`${when} the old keys authenticate no later snapshot`, async () => {
    const { sites, a, old } = await afterLeak();
    await respond(sites, a, isRekeyed);
    const later = { ...(await snapshotOf(a.vault.core)), sealedSums: old.snapshot.sealedSums };
    const restored = restore(sites, a, later);
    await (isRekeyed ? assert.rejects(restored, /was changed/) : restored);
  });

  test(`${when} an old disk does not yield the next database password`, async () => {
    const { disk, must, write, pass, promote } = await databaseWorld();
    const old = disk.clone();
    if (isRekeyed) await must('update', 'sys/rotate/root');
    await pass(1);
    await write('rotate-root/cache');
    assert.equal((await (await promote(old)).refusal('read', 'creds/reader')).startsWith('200'), !isRekeyed);
  });
}
