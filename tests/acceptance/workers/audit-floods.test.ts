/** No caller erases the audit entries of others or fills their disk, on whichever thread its requests run. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { type Answer, jsonLines } from '../../../tools/cluster/api.ts';
import { until } from '../../../tools/cluster/node.ts';
import { needRoot } from '../../../tools/need.ts';
import { type Client, connectClients, metricsOf, startWithWorkers } from './server.ts';

const MIB = 1024 * 1024;
/** Enough to fill the entry of a refused request. */
const PADDED = { batch: Array(200).fill(1) };
const WIDE = { batch: Array(2).fill(Array(3000).fill(1)) };

/** A server whose only audit device is on a small disk, with a tenant and a user. */
async function audited(t: TestContext, diskMib: number, extraConfig = '') {
  needRoot('the test mounts a small file system');
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-audit-'));
  execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${diskMib}m`, 'audit', folder]);
  t.after(() => {
    execFileSync('umount', ['--lazy', folder]);
    rmSync(folder, { recursive: true });
  });
  const site = await startWithWorkers(t, { extraConfig });
  await site.must('PUT', 'sys/audit/small', { type: 'file', options: { file_path: join(folder, 'log') } });
  await site.must('DELETE', 'sys/audit/file');
  await site.must('POST', 'sys/namespaces/shop', {});
  await site.must('POST', 'shop/sys/mounts/kv', { type: 'kv' });
  await site.must('POST', 'sys/auth/approle', { type: 'approle' });
  await site.must('POST', 'auth/approle/role/app', {
    bind_secret_id: false,
    secret_id_bound_cidrs: '127.0.0.0/8',
  });
  await site.must('POST', 'auth/approle/role/app/role-id', { role_id: 'app' });
  await site.must('POST', 'secret/data/payroll', { data: { a: 'b' } });
  const clients = await connectClients(t, site);
  const flood = async (times: number, ...call: Parameters<Client>) => {
    const statuses = new Set<number>();
    const send = async (client: Client) => {
      for (let n = 0; n < times / clients.length; n++) statuses.add((await client(...call)).status);
    };
    await Promise.all(clients.map(send));
    return [...statuses].sort();
  };
  /** The answers to a read and to a login on each thread. */
  const serve = async (): Promise<readonly Answer[]> => {
    const answers = await Promise.all(
      clients.flatMap((client) => [
        client('GET', 'secret/data/payroll'),
        client('POST', 'auth/approle/login', { role_id: 'app' }, ''),
      ]),
    );
    assert.deepEqual(new Set(answers.map(({ status }) => status)), new Set([200]));
    return answers;
  };
  // A file may be trimmed while the others are read.
  const text = () =>
    until('the files hold still', async () => {
      try {
        const names = () => readdirSync(folder).toSorted();
        const before = names();
        const all = before.map((name) => readFileSync(join(folder, name), 'utf8')).join('');
        return before[0] === 'log' && names().join() === before.join() && all;
      } catch {
        return false;
      }
    });
  const entries = async () => jsonLines(await text());
  const typesOf = async (answers: readonly Answer[]) => {
    const all = await entries();
    const of = ({ json }: Answer) => all.filter(({ request }) => request.id === json.request_id);
    return new Set(
      answers.map((answer) =>
        of(answer)
          .map(({ type }) => type)
          .sort()
          .join(),
      ),
    );
  };
  return { site, flood, serve, text, entries, typesOf };
}

test('within a size limit, floods of strangers and of a tenant erase only their own entries', async (t) => {
  const { site, flood, serve, text, typesOf } = await audited(t, 64, 'audit_log_max_size = "4MiB"');
  const served = [...(await serve())];
  assert.deepEqual(await flood(200, 'POST', 'secret/data/a', PADDED, ''), [403]);
  served.push(...(await serve()));
  assert.deepEqual(
    await flood(600, 'GET', `sys/internal/ui/mounts?${'x'.repeat(3000)}=1`, undefined, ''),
    [200],
  );
  served.push(...(await serve()));
  assert.deepEqual(await flood(24, 'POST', 'shop/kv/a', WIDE), [204]);

  assert.deepEqual(await typesOf(served.filter(({ json }) => !json.auth)), new Set(['request,response']));
  // The response line of a login repeats its request line.
  for (const types of await typesOf(served)) assert.match(types, /response/);
  assert.ok((await text()).length <= 4 * MIB);
  const metrics = await metricsOf(site);
  assert.ok(metrics.values('holdfast_audit_deleted_bytes').every((bytes) => bytes > 4 * MIB));
  assert.ok(metrics.sum('holdfast_audit_deleted_bytes') > 16 * MIB);
});

test('without a limit, strangers and a tenant get a share of the disk, and others are served and audited', async (t) => {
  const { site, flood, serve, text, entries, typesOf } = await audited(t, 24);
  assert.deepEqual(await flood(600, 'POST', 'secret/data/a', PADDED, ''), [403]);
  assert.deepEqual(
    await flood(600, 'POST', 'auth/approle/login', { role_id: 'wrong', ...PADDED }, ''),
    [400],
  );
  assert.deepEqual(await flood(8, 'GET', 'sys/internal/ui/mounts', undefined, ''), [429]);
  assert.ok((await text()).length < 12 * MIB);
  assert.deepEqual(await typesOf(await serve()), new Set(['request,response']));

  assert.deepEqual(await flood(60, 'POST', 'shop/kv/a', { batch: Array(2000).fill(1) }), [204, 429]);
  assert.deepEqual(await flood(8, 'GET', 'shop/kv/missing'), [429]);
  assert.deepEqual(await typesOf(await serve()), new Set(['request,response']));
  assert.equal((await metricsOf(site)).sum('vault_audit_sink_failure'), 0);
  await until('a summary counts the refusals', async () =>
    (await entries()).some(({ request }) => request.path === 'sys/audit/omitted' && request.data.count > 0),
  );
});

test('a flood of failed logins is summarized, and a login that succeeds meanwhile has both entries', async (t) => {
  const { site, flood, serve, entries, typesOf } = await audited(t, 512);
  assert.deepEqual(
    await flood(1600, 'POST', 'auth/approle/login', { role_id: 'wrong', ...PADDED }, ''),
    [400],
  );
  const served = await serve();
  const omitted = (await metricsOf(site)).sum('holdfast_audit_refusals_omitted');
  const failed = (await entries()).filter(({ type, error }) => type === 'response' && error);
  assert.ok(omitted > 0);
  assert.equal(omitted + failed.length, 1600);
  assert.deepEqual(await typesOf(served), new Set(['request,response']));
});
