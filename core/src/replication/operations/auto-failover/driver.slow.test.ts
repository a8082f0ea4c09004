/** Automatic failover through the API of complete servers. `dr/witness/` tests when it may happen. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Fault } from '../../../base/refusal.ts';
import { testDevice } from '../../../model/audit/testing/device.ts';
import { DR, type Site, Sites } from '../../../testing/sites.ts';
import { DELAY_MS, isPrimary, witnessedPair } from '../../../testing/witnessed-pair.ts';

const AUTO = `${DR}/auto-failover`;

const stateOf = async (site: Site, field = '') => (await site.read(AUTO)).at(`data${field && `.${field}`}`);
const checksOf = async (site: Site) =>
  (await site.read(`${DR}/verdict`))
    .rows('data.checks', 'name', 'state')
    .filter((row) => /^(witness|auto-failover)/.test(row));

test('without a witness it cannot be enabled, and no status mentions it', async () => {
  const { sites, a } = await Sites.pair();
  const refused = await sites.settle(a.send('update', AUTO, { mode: 'on' }));
  assert.match(`${refused.status} ${refused.text('errors')}`, /^400 .*"witness" block/);
  assert.partialDeepStrictEqual(await stateOf(a), { mode: 'off', armed: false, witness: null });
  assert.deepEqual([await a.status('auto_failover'), await checksOf(a)], [undefined, []]);
});

test('a write changes the fields that it names, and a refused one changes nothing', async () => {
  const { sites, a, b, armed } = await witnessedPair({ mode: 'off' });
  await sites.settle(a.write(AUTO, { mode: 'ON ', delay: '1m30s', max_loss: 0 }));
  await sites.settle(a.write(AUTO, { cooldown: '600' }));
  await armed();
  for (const [body, cause] of [
    [{ mode: 'auto' }, /"mode" must be/],
    [{ delay: '1s' }, /"delay" must be at least/],
    [{ delay: 'soon' }, /invalid duration/],
    [{ max_loss: '-1s' }, /negative/],
    [{ max_loss: '' }, /"max_loss" is empty/],
    [{ secondary: 'paris' }, /unknown secondary.*Valid IDs: b/],
    [{ maxloss: 1 }, /no parameter maxloss/],
  ] as const) {
    const refused = await sites.settle(a.send('update', AUTO, { cooldown: 1, ...body }));
    assert.equal(refused.status, 400);
    assert.match(refused.text('errors'), cause);
  }
  const expected = {
    mode: 'on',
    secondary: 'b',
    delay: 90,
    max_loss: 0,
    cooldown: 600,
    armed: true,
    reason: '',
  };
  assert.partialDeepStrictEqual(await stateOf(a), { ...expected, witness: { state: 'reachable' } });
  assert.partialDeepStrictEqual((await b.send('read', AUTO, {}, '')).at('data'), expected);
  for (const path of [`${DR}/status`, `${DR}/topology`, 'sys/replication/topology'])
    assert.partialDeepStrictEqual((await sites.settle(a.read(path))).at('data.auto_failover'), expected);

  const paused = await sites.settle(a.write(`${AUTO}/pause`));
  assert.partialDeepStrictEqual(paused.at('data'), { paused: true, armed: false });
  assert.deepEqual(await checksOf(a), ['witness go', 'auto-failover warn']);
  await sites.settle(a.write(`${AUTO}/resume`));
  await armed();
});

test('a cluster name designates its secondary, and the response does not deny that', async () => {
  const { sites, a, b } = await witnessedPair({ mode: 'off' });
  const secondary = String(await b.status('cluster_name'));
  assert.notEqual(secondary, 'b');
  const written = await sites.settle(a.write(AUTO, { mode: 'on', secondary }));
  assert.equal(written.at('data.secondary'), 'b');
  assert.doesNotMatch(written.text('data.reason'), /not the designated/);
});

test('a primary whose lease has lapsed shows its state, and turns it off only after a suspension', async () => {
  const { sites, a, witness, isolate, write } = await witnessedPair();
  isolate();
  witness.b.link = 'down';
  await sites.until('lapsed', () => a.vault.core.replication.isOutOfService());
  assert.equal(await stateOf(a, 'armed'), false);
  assert.equal((await sites.settle(a.send('update', AUTO, { mode: 'off' }))).status, 503);
  await sites.settle(a.write(`${DR}/safety/suspend`));
  await sites.settle(a.write(AUTO, { mode: 'off' }));
  assert.equal(await write(a), 200);
});

test('the report of an automatic failover has its cause, timeline and loss bound', async () => {
  const { sites, a, b, isolate, pass, armed } = await witnessedPair();
  await sites.enable(a, await sites.add('c'));
  await pass(3000);
  await armed();
  isolate();
  await sites.until('b takes over', () => isPrimary(b));
  await pass(6000);
  const { metrics, log } = sites.env;
  assert.ok(
    metrics.measurements.some(({ name, value }) => name.endsWith('since_auto_failover') && value >= 0),
  );
  assert.ok(
    log.lines.some(
      ({ message, fields }) => message === 'DR operation' && fields['path'] === `${DR}/failover`,
    ),
  );
  const report = await sites.settle(b.read(`${DR}/reports/latest`));
  assert.partialDeepStrictEqual(report.at('data'), {
    verb: 'failover',
    state: 'done',
    automatic: true,
    auto_failover: { delay: DELAY_MS / 1000, max_loss: 10 },
  });
  assert.deepEqual(report.at('data.skipped'), []);
  assert.match(
    report.text('data.text'),
    /automatically.*Cause.*may be valid again.*Timeline.*claimed.*promoted/s,
  );
  assert.match(report.text('data.next'), /follows this cluster by itself.*auto-failover resume/);
  assert.doesNotMatch(report.text('data.next'), /dr follow" on/);
  assert.partialDeepStrictEqual(await stateOf(b), { armed: false, last_failover: { epoch: 2, report: 1 } });
  assert.ok(
    (await b.read(`${DR}/events`)).rows('data.events', 'kind', 'level').includes('failover-done warn'),
  );
});

test('with max_loss 0 the report warns of no loss', async () => {
  const { sites, b, isolate } = await witnessedPair({ maxLossMs: 0 });
  isolate();
  await sites.until('b takes over', () => isPrimary(b));
  const text = (await sites.settle(b.read(`${DR}/reports/latest`))).text('data.text');
  assert.match(text, /Missing +No acknowledged writes/);
  assert.doesNotMatch(text, /may be missing|revived|valid again/);
});

test('a secondary that fails a readiness check does not take over, and is not armed again', async () => {
  const { sites, a, b, witness, isolate, pass } = await witnessedPair();
  sites.openAuditDevice = async () => testDevice();
  await sites.settle(a.write('sys/audit/file', { type: 'file', options: { file_path: '/audit.log' } }));
  sites.openAuditDevice = () => Promise.reject(new Fault('no such directory'));
  await sites.inSync(a, b);
  isolate();
  await pass(2 * DELAY_MS);
  assert.equal(isPrimary(b), false);
  witness.a.link = 'up';
  sites.network.heal(a.address, b.address);
  await sites.until('a knows why', async () =>
    /readiness check "audit"/.test(String(await stateOf(a, 'reason'))),
  );
});

test('observe mode records what it would have done, on both clusters and across restarts', async () => {
  const { sites, a, b, witness, isolate, cut, armed, restart } = await witnessedPair({ mode: 'observe' });
  const outcomes = async (site: Site) =>
    (await site.read(AUTO)).rows('data.observations', 'would_fail_over').join();
  assert.equal(await stateOf(a, 'armed'), false);
  for (const [fail, expected] of [
    [isolate, 'true'],
    [cut, 'false,true'],
  ] as const) {
    await armed();
    fail();
    await sites.until('b records it', async () => (await outcomes(b)) === expected);
    await restart(b);
    witness.a.link = 'up';
    sites.network.heal(a.address, b.address);
    await sites.until('a has the record', async () => (await outcomes(a)) === expected);
  }
  assert.equal(isPrimary(b), false);
  assert.doesNotMatch(JSON.stringify((await a.read(`${DR}/events`)).json), /is armed/);
});

test('the doctor warns of a link on which nothing arrives', async () => {
  const { sites, a, b, pass } = await witnessedPair({ delayMs: 30_000 });
  sites.network.hold(a.address, b.address);
  await pass(3100);
  const report = await sites.settle(a.write(`${DR}/doctor`));
  assert.match(report.rows('data.links', 'state', 'reason').join(), /^warn Nothing has arrived for \d s/);
});

for (const command of ['failover', 'secondary/promote']) {
  test(`${command} needs without_witness while the witness is down, which readiness and doctor show`, async () => {
    const { sites, a, b, witness, isolate, pass, write } = await witnessedPair();
    isolate();
    witness.b.link = 'down';
    await pass(2 * DELAY_MS);
    assert.ok((await checksOf(b)).includes('witness warn'));
    assert.equal((await sites.settle(a.write(`${DR}/doctor`))).at('data.wrong_hop.port'), 'witness');
    assert.match((await sites.settle(b.read(`${DR}/failover`))).text('data.needs'), /without_witness/);
    await b.vault.core.replication.storeOperationToken('operation');
    const refused = await sites.settle(b.send('update', `${DR}/${command}`, { force: true }, 'operation'));
    assert.match(`${refused.status} ${refused.text('errors')}`, /^400 .*without_witness/);
    await sites.settle(b.write(`${DR}/${command}`, { without_witness: true }, 'operation'));
    assert.deepEqual([await write(b), await stateOf(b, 'last_failover')], [200, null]);
    assert.equal((await sites.settle(b.read(`${DR}/status`))).at('data.safety_suspended.lease_only'), true);
    const [report] = await sites.settle(b.vault.core.replication.workflows.reports());
    assert.match(String(report?.text), /if .* served until its last heartbeat.*write lease is suspended/s);
  });
}
