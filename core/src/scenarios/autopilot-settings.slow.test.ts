/** Terraform reads the same autopilot settings after a migration and a promotion. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DEFAULT_SETTINGS, readSettings } from '../model/ha/autopilot-settings.ts';
import { converted } from '../testing/convert/converted.ts';
import { TestSource } from '../testing/convert/source.ts';
import { DR, Sites } from '../testing/sites.ts';

const PATH = 'sys/storage/raft/autopilot/configuration';
const CLEANUP = { cleanup_dead_servers: true, min_quorum: 3, max_trailing_logs: 500 };

function pair() {
  const sites = new Sites();
  sites.config = { storageType: 'raft' };
  return Sites.pair({}, sites);
}

test('a promoted cluster inherits the settings, and a change keeps the other fields', async () => {
  const { sites, a, b } = await pair();
  await a.write(PATH, CLEANUP);
  const before = Object((await a.read(PATH)).at('data'));
  await sites.part(a, b);
  await sites.settle(b.operate('promote'));
  assert.deepEqual((await b.read(PATH)).at('data'), before);
  await b.write(PATH, { min_quorum: 5 });
  assert.deepEqual((await b.read(PATH)).at('data'), { ...before, min_quorum: 5 });
});

test('a cluster with its own settings inherits nothing', async () => {
  const { sites, a, b } = await pair();
  await a.write(PATH, CLEANUP);
  await a.write('sys/policy/raft', { policy: `path "${PATH}" { capabilities = ["update"] }` });
  const batch = await a.write('auth/token/create-orphan', { type: 'batch', policies: ['raft'] });
  await sites.part(a, b);
  await b.write(PATH, { min_quorum: 5, dr_operation_token: batch.text('auth.client_token') });
  await sites.settle(b.operate('promote'));
  const own = await b.read(PATH);
  assert.deepEqual([own.at('data.cleanup_dead_servers'), own.at('data.min_quorum')], [false, 5]);
});

test('a lost change is reported, and not put back', async () => {
  const { sites, a, b } = await pair();
  await sites.part(a, b);
  await a.write(PATH, CLEANUP);
  await sites.settle(b.operate('promote'));
  await sites.rejoin(b, a);
  const id = (await b.read(`${DR}/put-back`)).text('data.sets.0.id');
  const plan = await sites.settle(b.read(`${DR}/put-back/${id}`));
  assert.match(JSON.stringify(plan.at('data')), /Autopilot settings are not put back/);
  await sites.settle(b.write(`${DR}/put-back/${id}`, { all: true }));
  assert.equal((await b.read(PATH)).at('data.cleanup_dead_servers'), false);
});

test("Vault's settings arrive, without a cleanup that would remove servers too soon", async (t) => {
  for (const [value, seconds, unknown, cleanupDeadServers] of [
    [1, 60, '', true],
    [2, 60, '', false],
    [1, 30, '', false],
    [1, 60, 'set', false],
  ] as const) {
    const source = new TestSource();
    source.put('core/raft/autopilot/configuration', {
      cleanup_dead_servers: false,
      cleanup_dead_servers_value: value,
      dead_server_last_contact_threshold: `${seconds}s`,
      last_contact_threshold: '0s',
      min_quorum: 5,
      unknown,
    });
    const { site } = await converted(t, source);
    assert.deepEqual(await site.vault.core.store.read((tx) => readSettings(tx, true)), {
      ...DEFAULT_SETTINGS,
      cleanupDeadServers,
      deadServerLastContactThresholdMs: seconds * 1000,
      minQuorum: 5,
    });
  }
});
