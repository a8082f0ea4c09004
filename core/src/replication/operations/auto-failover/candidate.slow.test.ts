/** Audit devices that fail at both sites. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Fault } from '../../../base/refusal.ts';
import { Sites } from '../../../testing/sites.ts';
import { DELAY_MS, isPrimary, put, viewOf, witnessedPair } from '../../../testing/witnessed-pair.ts';

type Trouble = 'does not open' | 'fails to write' | 'is full' | 'hangs';

/** Creates an audited pair in which only the device `main` fails. `other` are the options of a second one. */
async function auditedPair(other?: Readonly<Record<string, string>>) {
  const sites = new Sites();
  const main: { trouble?: Trouble | undefined } = {};
  const hang = Promise.withResolvers<void>();
  sites.openAuditDevice = async (_type, options) => {
    const meet = async (...troubles: readonly Trouble[]) => {
      if (options['file_path'] !== 'main' || !main.trouble || !troubles.includes(main.trouble)) return;
      if (main.trouble !== 'hangs') throw new Fault(main.trouble);
      await hang.promise;
    };
    await meet('does not open');
    return {
      write: () => meet('does not open', 'fails to write', 'is full', 'hangs'),
      checkFreeSpace: () => meet('is full'),
      reopen: () => meet(),
      close: () => meet('hangs'),
    };
  };
  const pair = await witnessedPair({}, sites);
  const enable = (name: string, options = {}) =>
    sites.settle(
      pair.a.write(`sys/audit/${name}`, { type: 'file', options: { file_path: name, ...options } }),
    );
  await enable('main');
  if (other) await enable('other', other);
  await pair.pass(2000);
  const auditStates = async () => {
    const { checks } = await sites.settle(pair.b.vault.core.replication.readiness());
    return new Set(checks.filter(({ name }) => name === 'audit').map(({ state }) => state));
  };
  return { ...pair, main, hang, auditStates };
}

for (const [trouble, isCut] of [
  ['does not open', false],
  ['fails to write', false],
  ['fails to write', true],
  ['hangs', false],
] as const) {
  test(`a shared audit device that ${trouble} causes no failover, nor does its repair (link cut: ${isCut})`, async () => {
    const { a, b, main, hang, cut, pass, write } = await auditedPair();
    if (isCut) cut();
    await pass(5000);
    main.trouble = trouble;
    const first = put(a);
    await pass(4 * DELAY_MS);
    assert.deepEqual([isPrimary(b), a.vault.core.fitness?.causes()], [false, ['audit']]);
    assert.match(viewOf(b).reason, /"audit" rules out/);
    main.trouble = undefined;
    hang.resolve();
    await pass(2 * DELAY_MS);
    assert.deepEqual([isPrimary(b), await write(a)], [false, 200]);
    assert.equal((await first).status, trouble === 'hangs' ? 200 : 500);
  });
}

test('an audit device that hangs beside one that works stops no request', async () => {
  const { a, main, write } = await auditedPair({});
  main.trouble = 'hangs';
  assert.deepEqual([await write(a), a.vault.core.fitness?.causes()], [200, []]);
});

test('a request waits for its hanging device if the one that works does not log it', async () => {
  const { sites, a, main, hang, pass } = await auditedPair({ filter: 'mount_type != "kv"' });
  main.trouble = 'hangs';
  const request = put(a);
  await pass(8000);
  hang.resolve();
  assert.equal((await sites.settle(request)).status, 200);
});

test('the only audit device can be disabled while it hangs', async () => {
  const { sites, a, main, write } = await auditedPair();
  main.trouble = 'hangs';
  assert.equal((await sites.settle(a.send('delete', 'sys/audit/main'))).status, 204);
  assert.equal(await write(a), 200);
});

test('with only a filtered audit device, a secondary warns, and replaces a dead primary but no unfit one', async () => {
  const { sites, a, b, main, pass, write, auditStates } = await auditedPair({ filter: 'mount_type == "kv"' });
  main.trouble = 'does not open';
  await write(a);
  await pass(61_000);
  assert.deepEqual([isPrimary(b), await auditStates()], [false, new Set(['go', 'warn'])]);
  await sites.settle(a.vault.close());
  await sites.until('promoted', () => isPrimary(b));
  assert.equal(await write(b), 200);
});

test('a full disk under every audit device is a warning, and holds back only the automatic failover', async () => {
  const { sites, a, b, main, pass, auditStates } = await auditedPair();
  main.trouble = 'is full';
  await sites.settle(a.vault.close());
  await pass(3 * DELAY_MS);
  assert.deepEqual([isPrimary(b), await auditStates()], [false, new Set(['warn'])]);
  main.trouble = undefined;
  await sites.until('promoted', () => isPrimary(b));
});

test('the plan of a failover warns that requests would fail if the only audit device is full', async () => {
  const { sites, b, main, pass } = await auditedPair();
  main.trouble = 'is full';
  await pass(61_000);
  const { verdict } = await sites.settle(b.vault.core.replication.workflows.plan('failover', ''));
  const checks = verdict.checks.filter(({ name }) => name === 'audit');
  assert.notEqual(checks.length, 0);
  for (const { state, reason } of checks)
    assert.match(`${state} ${reason}`, /^warn .*would fail after a promotion/);
});
