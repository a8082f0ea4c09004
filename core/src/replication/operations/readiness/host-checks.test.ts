/** Tests the host checks with which a DR secondary verifies, in advance, what it needs as a primary. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { badRequest } from '../../../base/refusal.ts';
import type { TestEnv } from '../../../base/testing/env.ts';
import { isRefusal } from '../../../base/testing/refusal.ts';
import { addAuditEntry, newAuditEntry } from '../../../model/audit/table.ts';
import { testDevice } from '../../../model/audit/testing/device.ts';
import { pairInSync, promote } from '../../testing/pair.ts';
import type { Cluster } from '../../testing/world.ts';
import type { HostFacts } from '../deps.ts';
import { probeChecks } from './host-checks.ts';

const DAY_MS = 86_400_000;
const NOW = 1_800_000_000_000;
const GIB = 1024 ** 3;

const FINE: HostFacts = {
  clusterPorts: [{ address: '[::]:8201' }],
  certificates: [{ listener: '[::]:8200', validFrom: 0, validUntil: NOW + 90 * DAY_MS }],
  disk: { freeBytes: 20 * GIB },
};

const found = (host: HostFacts, clockSkewMs = 3) =>
  probeChecks({ audit: [{ path: 'file/', problem: undefined }], host }, { now: NOW, clockSkewMs });

test('a host that has everything passes every check, and needs no remedy', () => {
  const checks = found(FINE);
  assert.deepEqual(
    checks.map(({ name, state, remedy }) => [name, state, remedy]),
    [
      ['audit', 'go', ''],
      ['cluster-port', 'go', ''],
      ['certificate', 'go', ''],
      ['clock', 'go', ''],
      ['disk', 'go', ''],
    ],
  );
});

for (const [what, host, skewMs, name, state, reason] of [
  [
    'a port in use',
    { ...FINE, clusterPorts: [{ address: 'x:1', problem: 'taken' }] },
    0,
    'cluster-port',
    'stop',
    /taken/,
  ],
  ['an ended certificate', withCertificate(NOW - DAY_MS), 0, 'certificate', 'stop', /expired 24 h ago/],
  [
    'a certificate that ends soon',
    withCertificate(NOW + 3 * DAY_MS),
    0,
    'certificate',
    'warn',
    /another 3 days/,
  ],
  [
    'an unreadable one',
    { ...FINE, certificates: [{ listener: 'x', problem: 'ENOENT' }] },
    0,
    'certificate',
    'stop',
    /ENOENT/,
  ],
  ['a slow clock', FINE, 20_000, 'clock', 'warn', /20 s behind .* later/],
  ['a fast clock', FINE, -3_600_000, 'clock', 'stop', /60 min ahead of .* earlier/],
  ['little room', { ...FINE, disk: { freeBytes: GIB / 2 } }, 0, 'disk', 'warn', /512 MiB/],
  ['no room', { ...FINE, disk: { freeBytes: 1024 } }, 0, 'disk', 'stop', /0 MiB/],
] as const) {
  test(`${what} is detected, with a remedy`, () => {
    const checks = found(host, skewMs).filter((check) => check.state !== 'go');
    assert.deepEqual(
      checks.map((check) => [check.name, check.state]),
      [[name, state]],
    );
    assert.match(checks[0]?.reason ?? '', reason);
    assert.notEqual(checks[0]?.remedy, '');
  });
}

function withCertificate(validUntil: number): HostFacts {
  return { ...FINE, certificates: [{ listener: '[::]:8200', validFrom: 0, validUntil }] };
}

/** b cannot open the audit devices whose paths are in `broken`. */
async function pairWithAudit(...paths: readonly string[]) {
  const broken = new Set<string>();
  const openAuditDevice = async (_type: string, options: Readonly<Record<string, string>>) => {
    if (broken.has(String(options['file_path']))) throw badRequest('the folder cannot be made');
    return testDevice();
  };
  const pair = await pairInSync({ b: { openAuditDevice, hostFacts: async () => FINE } });
  const { world, a, b } = pair;
  for (const path of paths) {
    const entry = { path, type: 'file', description: '', options: { file_path: path }, local: false };
    await a.barrier.transact((tx) => addAuditEntry(tx, newAuditEntry(a.env, entry)));
  }
  await world.until('b has the devices', () => b.inSync(a));
  return { ...pair, broken };
}

const audit = async (cluster: Cluster) =>
  ((await cluster.status())['checks'] as readonly { name: string; subject: string; state: string }[])
    .filter(({ name }) => name === 'audit')
    .map(({ subject, state }) => `${subject} ${state}`);

const gauge = (cluster: Cluster, name: string) =>
  (cluster.env.metrics as TestEnv['metrics']).value(`vault.replication.dr.${name}`);

test('a secondary that can open no audit device says so, and is promoted by force alone', async () => {
  const { world, a, b, broken } = await pairWithAudit('one', 'two');
  await world.env.clock.advance(61_000);
  assert.deepEqual(await audit(b), ['one/ go', 'two/ go']);
  broken.add('one');
  await world.env.clock.advance(61_000);
  assert.deepEqual(await audit(b), ['one/ warn', 'two/ go']);
  broken.add('two');
  await world.env.clock.advance(66_000);
  assert.deepEqual(await audit(b), ['one/ stop', 'two/ stop']);
  assert.equal(gauge(b, 'checks_stop'), 2);
  const outlook = (await b.status())['if_promoted'] as { possible: string; reason: string };
  assert.equal(outlook.possible, 'force');
  await a.halt();
  await assert.rejects(promote(b), isRefusal(400, /one\/ \(the folder/));
  assert.equal((await b.status())['mode'], 'secondary');
  const { warnings } = await promote(b, true);
  assert.match(warnings?.join('\n') ?? '', /one\/: The audit device cannot be opened on this host/);
  assert.equal((await b.status())['mode'], 'primary');
});

test('one audit device that works is enough', async () => {
  const { b, broken } = await pairWithAudit('one', 'two');
  broken.add('one');
  await promote(b);
  assert.equal((await b.status())['mode'], 'primary');
});

test('a device that does not answer times out', async () => {
  const never = () => new Promise<never>(() => undefined);
  const { world, a, b } = await pairInSync({ b: { openAuditDevice: never, hostFacts: never } });
  const entry = { path: 'nfs', type: 'file', description: '', options: {}, local: false };
  await a.barrier.transact((tx) => addAuditEntry(tx, newAuditEntry(a.env, entry)));
  await world.until('b has the device', () => b.inSync(a));
  await assert.rejects(promote(b), /nfs\/ \(it did not open in time\)/);
});

test('a device that opens slowly on an overloaded host needs no force', async () => {
  let wait = async () => undefined as unknown;
  const openAuditDevice = () => wait().then(() => testDevice());
  const { world, a, b } = await pairInSync({ b: { openAuditDevice } });
  wait = () => b.env.timers.sleep(8000);
  const entry = { path: 'slow', type: 'file', description: '', options: {}, local: false };
  await a.barrier.transact((tx) => addAuditEntry(tx, newAuditEntry(a.env, entry)));
  await world.until('b has the device', () => b.inSync(a));
  await promote(b);
  assert.equal((await b.status())['mode'], 'primary');
});
