import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SealedSite } from '../../testing/seal-node.ts';
import { NEXT_SEAL_MS } from './first-unwrap.ts';
import { SEAL_CHECK_MS, SEAL_RETRY_MS } from './seal-checks.ts';
import { sealsOf, TestKeyService } from './testing/key-service.ts';

const BACKEND_STATUS = 'sys/seal-backend-status';

/** Initialized with one unnamed seal, `east`. */
async function setUp() {
  const site = new SealedSite();
  const services = {
    east: new TestKeyService(site.env, 'awskms'),
    west: new TestKeyService(site.env, 'awskms'),
    hsm: new TestKeyService(site.env, 'pkcs11'),
  };
  await site.begin(services.east.wrapper());
  /** Returns these seals, in the order of their priority. */
  const seals = (...names: (keyof typeof services)[]) =>
    names.map((name, n) => services[name].wrapper({ name, priority: n + 1 })).reverse();
  const reload = (...names: (keyof typeof services)[]) => {
    site.seals = sealsOf(...seals(...names));
    return site.core.seal.checkNow();
  };
  return { site, ...services, seals, reload };
}

test('init takes only one seal', async () => {
  const site = new SealedSite();
  await site.start(...['awskms', 'transit'].map((type) => new TestKeyService(site.env, type).wrapper()));
  const { errors } = await site.write('sys/init', { recovery_shares: 1, recovery_threshold: 1 });
  assert.match(errors, /initialize with one, then add the others/);
});

test('a seal is added by a restart or a reload, and then any one unseals', async () => {
  const { site, east, west, hsm, seals, reload } = await setUp();
  await site.start(...seals('east', 'west'));
  await reload('east', 'west', 'hsm');
  assert.deepEqual(await site.status('type'), ['multiseal']);
  assert.deepEqual(await site.read(BACKEND_STATUS, 'healthy', 'fully_wrapped'), [true, true]);
  for (const working of [east, west, hsm]) {
    for (const service of [east, west, hsm]) service.state = service === working ? 'working' : 'unreachable';
    await site.start(...seals('east', 'west', 'hsm'));
    assert.ok(await site.serves());
    assert.deepEqual(await site.read(BACKEND_STATUS, 'healthy'), [false]);
    assert.equal(site.env.metrics.value('vault.seal.can_unseal'), 1);
  }
});

test('a start finds the copy of a renamed seal, although a new seal of its type has the lower priority', async () => {
  const { site, east, seals } = await setUp();
  await site.start(...seals('west', 'east'));
  assert.ok(await site.serves());
  assert.deepEqual(await site.read(BACKEND_STATUS, 'healthy', 'fully_wrapped'), [true, true]);
  east.state = 'unreachable';
  await site.start(...seals('west', 'east'));
  assert.ok(await site.serves());
});

test('the lowest priority is asked first, and one that hangs delays the next only briefly', async () => {
  const { site, east, west, seals, reload } = await setUp();
  await reload('east', 'west');
  east.state = 'hanging';
  const { calls } = west;
  await site.start(...seals('east', 'west'));
  assert.deepEqual([await site.serves(), west.calls], [false, calls]);
  await site.pass(NEXT_SEAL_MS);
  assert.ok(await site.serves());
});

test('a seal that is down when it is added gets its copy when it is back', async () => {
  const { site, west, reload } = await setUp();
  west.state = 'unreachable';
  await reload('east', 'west');
  const rewrap = async () => (await site.read('sys/sealwrap/rewrap', 'data'))[0];
  assert.deepEqual(await site.read(BACKEND_STATUS, 'fully_wrapped'), [false]);
  assert.deepEqual(await rewrap(), { entries: { failed: 1, processed: 1, succeeded: 0 }, is_running: false });
  assert.match((await site.write('sys/sealwrap/rewrap')).errors, /seal "west": connection refused/);
  west.state = 'working';
  await site.pass(SEAL_RETRY_MS);
  assert.deepEqual(await rewrap(), { entries: { failed: 0, processed: 1, succeeded: 1 }, is_running: false });
  assert.equal((await site.write('sys/sealwrap/rewrap')).status, 204);
});

test('a removed seal loses its copy, but only while another seal works', async () => {
  const { site, east, hsm, seals, reload } = await setUp();
  await reload('east', 'hsm');
  hsm.state = 'denied';
  await reload('hsm');
  await site.start(east.wrapper());
  assert.ok(await site.serves());

  hsm.state = 'working';
  await site.start(...seals('east', 'hsm'));
  await reload('hsm');
  await site.start(east.wrapper());
  assert.deepEqual(await site.status('sealed', 'seal_state'), [true, 'misconfigured']);
});

test('two changes at once are refused, at a reload and at a start, unless the safety rule is off', async () => {
  const { site, east, seals, reload } = await setUp();
  await reload('east', 'west', 'hsm');
  await site.pass(SEAL_CHECK_MS);
  const [healthy, error] = await site.read(BACKEND_STATUS, 'healthy', 'error');
  assert.deepEqual([healthy, await site.serves()], [false, true]);
  assert.match(String(error), /more than one seal at a time/);
  await site.start(...seals('east', 'west', 'hsm'));
  assert.match(String(await site.status('seal_reason')), /more than one seal at a time/);

  site.seals = { ...site.seals, rewrapSafety: false };
  await site.pass(SEAL_RETRY_MS);
  east.state = 'key-unusable';
  await site.start(...seals('east', 'west', 'hsm'));
  assert.ok(await site.serves());
});

test('a rewrap that waits for its key service does not delay a seal, and ends with it', async () => {
  const { site, east } = await setUp();
  east.state = 'hanging';
  const rewrap = site.write('sys/sealwrap/rewrap');
  await site.pass(0);
  assert.equal((await site.write('sys/seal')).status, 204);
  const answer = await Promise.race([rewrap, site.pass(0)]);
  assert.deepEqual([answer?.status, answer?.errors], [503, 'Vault is sealed']);
});
