import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import type { NodeReport } from '@holdfast/api/doctor/report';
import { freePort } from '../../../tools/cluster/ports.ts';
import { loadConfig } from '../config/load.ts';
import { changedNames } from '../config/setting-digests.ts';
import { edges } from '../edges.ts';
import { testCertificates } from '../http/testing/certificates.ts';
import { release } from '../release.ts';
import { startServer } from '../start-server.ts';
import { serverHome } from '../testing/server-process.ts';

test('the doctor and the gauges follow the files through edits and reloads', async (t) => {
  using home = serverHome();
  using files = await testCertificates();
  using renewed = await testCertificates();
  const [plain, secure] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`];
  const file = join(home.path, 'c.hcl');
  const write = (more = '', listener = '') =>
    writeFileSync(
      file,
      `${more}\nstorage "inmem" {}\ndisable_clustering = true\nrequest_workers = 1
listener "tcp" { address = "${plain}", tls_disable = true\n${listener}\n}
listener "tcp" { address = "${secure}", tls_cert_file = "${files.certFile}", tls_key_file = "${files.keyFile}" }`,
    );
  write();
  const server = await startServer({
    config: loadConfig([file], {}),
    onDisk: { read: () => loadConfig([file], {}), systemd: false },
    release: release({}),
    edges,
    logSink: { write: () => undefined, mustWrite: async () => undefined },
    storageFailed: assert.fail,
  });
  t.after(() => server.stop());
  const reload = () => server.reload(() => loadConfig([file], {}, 'reload'));
  const headers: Record<string, string> = {};
  const ask = async (path: string, body?: object) => {
    const sent = body && { method: 'POST', body: JSON.stringify(body) };
    return (await fetch(`http://${plain}/v1/sys/${path}`, { headers, ...sent })).text();
  };
  const { keys, root_token } = JSON.parse(await ask('init', { secret_shares: 1, secret_threshold: 1 }));
  await ask('unseal', { key: keys[0] });
  headers['x-vault-token'] = root_token;
  /** The gauges of the failed reload and of the pending restart, then each check. */
  const shown = async () => {
    const { checks }: NodeReport = JSON.parse(await ask('replication/dr/doctor/node', {})).data;
    const metrics = await ask('metrics?format=prometheus');
    return [
      ...['reload_failed', 'pending_restart'].map(
        (name) => new RegExp(`^holdfast_config_${name}\\S* (\\d+)`, 'm').exec(metrics)?.[1],
      ),
      ...checks
        .filter(({ name }) => name === 'configuration')
        .map(({ state, subject, reason }) => (state === 'go' ? state : `${state} ${subject}: ${reason}`)),
    ].join(' | ');
  };
  write('# A comment moves every line.\n');
  assert.equal(await shown(), '0 | 0 | go');

  write('log_level = "warn"\nmax_lease_ttl = "900h"', 'redact_version = true\nhttp_idle_timeout = "1m"');
  const restart = `warn restart: Changed on disk, and waiting for a restart: max_lease_ttl, http_idle_timeout of the listener ${plain}.`;
  assert.equal(
    await shown(),
    `0 | 0 | ${restart} | warn reload: Changed on disk, and not loaded yet: log_level, redact_version of the listener ${plain}.`,
  );
  await reload();
  assert.equal(await shown(), `0 | 2 | ${restart}`);
  write();
  await reload();
  assert.equal(await shown(), '0 | 0 | go');

  writeFileSync(files.certFile, readFileSync(renewed.certFile));
  assert.match(await shown(), /^0 \| 0 \| warn next start: .* does not belong to certificate/);
  await reload();
  writeFileSync(files.keyFile, readFileSync(renewed.keyFile));
  assert.match(
    await shown(),
    /^1 \| 0 \| warn last reload: The reload at .* UTC failed: .* does not belong .* warn reload: .* the certificate of/,
  );
  await reload();
  assert.equal(await shown(), '0 | 0 | go');

  write('hook "exec" { command = ["/nonexistent"] }');
  await reload();
  assert.match(await shown(), /^1 \| 0 \| warn last reload: .* not loaded yet: hook.exec.command\.$/);
  for (const mistake of ['ui = "hidden"', 'ui = hidden', 'ui = true "hidden" "hidden" = }']) {
    write(mistake);
    await reload();
    assert.match(await shown(), /^1 \| 0 \| warn last reload: .*c.hcl:1:.* warn next start: /);
    assert.doesNotMatch(await shown(), /hidden/);
  }
});

test('a new secret in a referenced file changes its setting', () => {
  using home = serverHome();
  const [file, secret] = [join(home.path, 'c.hcl'), join(home.path, 'secret')];
  writeFileSync(
    file,
    `storage "inmem" {}\nlistener "tcp" { tls_disable = true }
witness "etcd" { address = "https://witness.test:2379", username = "u", password = "file://${secret}" }`,
  );
  const [before, after] = ['one', 'two'].map((text) => {
    writeFileSync(secret, text);
    return loadConfig([file], {}).written;
  });
  assert.deepEqual(changedNames(before, after), ['witness.etcd.password']);
});
