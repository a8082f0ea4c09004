import assert from 'node:assert/strict';
import { createPublicKey, X509Certificate } from 'node:crypto';
import { chmodSync, cpSync, existsSync, statSync } from 'node:fs';
import { test } from 'node:test';
import { type CertificateOptions, CLIENT, certify, SERVER } from '@holdfast/core/base/x509/testing/authority';
import { parse } from 'yaml';
import { loadConfig, parseConfig } from '../config/load.ts';
import { applyChanges } from './apply.ts';
import type { Plan } from './plan.ts';
import { examplesIn, ON_KUBERNETES, workspace } from './testing/example.ts';

const DAY_MS = 86_400_000;
const CONFIG = 'nodes/a1.test/holdfast.hcl';
const CERTIFICATE = 'nodes/a1.test/tls.pem';
const KEY = 'secrets/nodes/a1.test/tls-key.pem';
const DEBUG = { more: 'config { log_level = "debug" }' };

const changedNames = ({ changes }: Plan) => [...new Set(changes.map(({ path }) => path.replace(/.*\//, '')))];

test('a node loads its hardened files without a warning, and secrets stay in secrets/', async (t) => {
  const { generate, path, read, write } = workspace(t);
  write('.gitignore', '*.bak');
  write('secrets/pin', 'a short secret');
  const lines = {
    more: `directories { config = "${path('etc')}", data = "${path('data')}" }\nfiles = ["secrets/pin"]`,
  };
  const { changes } = await generate(lines);
  for (const from of ['nodes/a1.test', 'secrets/nodes/a1.test'])
    cpSync(path(from), path('etc'), { recursive: true });
  const config = loadConfig([path('etc/holdfast.hcl')], {});
  assert.deepEqual(
    [
      config.warnings,
      config.unauthenticatedAccess,
      config.strictParsing,
      config.publicAddr,
      config.clusterName,
    ],
    [[], [], true, 'https://vault.test:8200', 'a'],
  );
  const [api, metrics] = config.listeners;
  assert.deepEqual(
    [api?.statusEndpointsDisabled, api?.unauthenticatedMetrics, metrics?.metrics],
    [true, false, 'alone'],
  );
  assert.equal(new X509Certificate(read(CERTIFICATE)).subjectAltName, 'DNS:a1.test, DNS:vault.test');
  assert.notEqual(read('secrets/seals/a.key'), read('secrets/seals/b.key'));
  const secrets = ['PRIVATE KEY', read('secrets/seals/a.key').trim(), read('etc/pin'), 'secrets/nodes'];
  for (const { path: name } of changes) {
    if (name.startsWith('secrets/')) assert.equal(statSync(path(name)).mode & 0o777, 0o600, name);
    else assert.ok(!secrets.some((secret) => read(name).includes(secret)), name);
  }
  assert.equal(read('.gitignore'), '*.bak\n/secrets/\n');
  assert.ok(read('etc/holdfast.service').includes(`\nReadWritePaths=-${path('data')} -/var/log/holdfast\n`));
  assert.ok(read('etc/holdfast.service').includes(`SSL_CERT_FILE=${path('etc/ca.pem')}\n`));
  assert.deepEqual((await generate(lines)).changes, []);

  chmodSync(path(KEY), 0o644);
  write('secrets/pin', 'another');
  assert.deepEqual(
    (await generate(lines)).changes.flatMap(({ diff }) => diff),
    [],
  );
  assert.deepEqual([statSync(path(KEY)).mode & 0o777, read('secrets/nodes/a1.test/pin')], [0o600, 'another']);
});

test('hosts and pods get the plugin directory, to which the server cannot write', async (t) => {
  const { generate, read } = workspace(t);
  await generate({ second: ON_KUBERNETES, more: 'directories { plugins = "/nonexistent/plugins" }' });
  for (const file of [CONFIG, 'helm/b.yaml'])
    assert.match(read(file), /plugin_directory += "\/nonexistent\/plugins"/);
  assert.match(read('nodes/a1.test/install.sh'), /-o root -g holdfast -m 0750 \/nonexistent\/plugins\n/);
  assert.doesNotMatch(read('nodes/a1.test/holdfast.service'), /nonexistent/);
});

test('log rotation and a reload signal the server alone, because SIGHUP terminates its etcd and plugins', async (t) => {
  const { generate, read } = workspace(t);
  await generate({});
  assert.deepEqual(read('nodes/a1.test/holdfast.logrotate').match(/systemctl [^|\n]*\w/g), [
    'systemctl kill --kill-who=main --signal=HUP holdfast.service',
  ]);
  assert.match(read('nodes/a1.test/holdfast.service'), /^ExecReload=.*kill -HUP \$\{MAINPID\}'$/m);
});

test('a later run shows its changes, keeps the keys, and follows the hosts', async (t) => {
  const { generate, plan, read, path } = workspace(t);
  await generate({}, { now: Date.now() - 250 * DAY_MS });
  assert.deepEqual(changedNames(await generate()), ['tls.pem', 'deployment.lock.json']);
  assert.ok(new X509Certificate(read(CERTIFICATE)).validToDate.getTime() > Date.now() + 360 * DAY_MS);
  assert.deepEqual(changedNames(await plan({ more: 'tls { extra_names = ["x.test"] }' })), [
    'tls.pem',
    'deployment.lock.json',
  ]);
  assert.match(
    String((await plan(DEBUG)).changes.find((change) => change.path === CONFIG)?.diff),
    /^\+ log_level += "debug"$/,
  );
  const { notes, changes } = await generate({ first: 'site "a" { hosts = "a1.test, a2.test, a4.test" }' });
  assert.match(notes.join(), /a4.test is new.*a3.test .* remains a Raft peer/);
  assert.ok(!existsSync(path('nodes/a3.test')) && !existsSync(path('secrets/nodes/a3.test')));
  assert.equal(
    read(changes.find((change) => change.path.includes('a4.test/seal-'))?.path ?? ''),
    read('secrets/seals/a.key'),
  );
  assert.ok(!changes.some((change) => [KEY, CERTIFICATE].includes(change.path)));
});

test('a supplied seal key changes only with -change-seal, which keeps the former one', async (t) => {
  const { generate, plan, write } = workspace(t);
  const supplied = {
    seal: 'seal "static" { current_key_id = "k", current_key = "file:///etc/holdfast/my.key" }',
    more: 'files = ["my.key"]',
  };
  write('my.key', 'a'.repeat(64));
  await generate(supplied);
  write('my.key', 'b'.repeat(64));
  await assert.rejects(plan(supplied, { overwrites: true }), /my.key differs from secrets\/nodes\/a1.test/);
  const [first] = (await plan(supplied, { changesSeal: true })).changes;
  assert.ok(first?.action === 'create' && first.path.startsWith('secrets/replaced/'));
  assert.equal(String(first.content), 'a'.repeat(64));
});

test('an existing deployment never gets a new seal key or CA', async (t) => {
  const { generate, plan, read, write, remove } = workspace(t);
  await generate();
  await assert.rejects(
    plan({ first: 'site "c" { hosts = "a1.test, a2.test, a3.test" }' }),
    /are "a" and "b"/,
  );
  await assert.rejects(
    plan({ first: 'site "a" { hosts = "x,y,z" }', second: 'site "b" { hosts = "a1.test,v,w" }' }),
    /data of the other site/,
  );
  const shamir = { seal: 'seal "shamir" {}' };
  await assert.rejects(plan(shamir, { overwrites: true }), /:5:1: .* from static to shamir/);
  assert.ok(
    !(await plan(shamir, { changesSeal: true })).changes.some(({ path }) => path.startsWith('secrets/seals')),
  );
  const foreign = await workspace(t).plan();
  const forced = () => plan({}, { overwrites: true, changesSeal: true });
  for (const name of ['secrets/seals/a.key', 'secrets/ca-key.pem']) {
    const [own, other] = [read(name), foreign.changes.find(({ path }) => path === name)];
    assert.ok(other?.action === 'create');
    write(name, other.content);
    await assert.rejects(forced(), /of this deployment/);
    remove(name);
    await assert.rejects(forced(), /never gets a new/);
    write(name, own);
  }
  write(
    'deployment.lock.json',
    read('deployment.lock.json').replace('"ca.pem"', '"nodes/../deployment.hcl"'),
  );
  await assert.rejects(forced(), /is damaged/);
  remove('deployment.lock.json');
  await assert.rejects(plan(shamir), /not known as a generated file/);
  remove('secrets');
  await assert.rejects(forced(), /as in a git clone/);
});

test('an interrupted first run is completed with its keys, and a concurrent one replaces none', async (t) => {
  for (const count of [3, 7, 40]) {
    const { plan, folder } = workspace(t);
    const [first, concurrent] = [await plan(), await plan()];
    await applyChanges(folder, first.changes.slice(0, count));
    await assert.rejects(applyChanges(folder, concurrent.changes), /ca-key.pem: EEXIST/);
    assert.deepEqual(
      (await plan()).changes.map(({ action }) => action),
      Array(first.changes.length - count).fill('create'),
    );
  }
});

test('a hand edit is kept or refused, and never shown', async (t) => {
  const { generate, read, write } = workspace(t);
  await generate();
  const edited = `${read(CONFIG)}# a password\n`;
  write(CONFIG, edited);
  assert.match((await generate()).notes.join(), /edited by hand. It is kept/);
  await assert.rejects(generate(DEBUG), /holdfast.hcl was edited by hand/);
  const { changes } = await generate(DEBUG, { overwrites: true });
  assert.doesNotMatch(changes.flatMap(({ diff }) => diff).join() + read(CONFIG), /password/);
  assert.equal(read(changes.find(({ path }) => path.startsWith('secrets/replaced/'))?.path ?? ''), edited);
});

test('certificates of an external CA are requested, checked and taken', async (t) => {
  const { generate, read, write, path } = workspace(t);
  const external = { more: 'tls { ca = "external" }' };
  assert.equal((await generate(external)).unsigned.length, 6);
  assert.deepEqual((await generate(external)).changes, []);
  const { Pkcs10CertificateRequest } = await import('@peculiar/x509');
  const requested = Buffer.from(new Pkcs10CertificateRequest(read('requests/a1.test.csr')).publicKey.rawData);
  const publicKey = createPublicKey({ key: requested, format: 'der', type: 'spki' }).toCryptoKey(
    { name: 'ECDSA', namedCurve: 'P-256' },
    true,
    ['verify'],
  );
  const valid = { from: Date.now() - 2 * DAY_MS, until: Date.now() + 90 * DAY_MS };
  const root = await certify('CN=root', { ...valid, authority: {} });
  const issuer = await certify('CN=issuing', { ...valid, authority: {}, issuer: root });
  const sign = async (wish: CertificateOptions = {}) => {
    const keys = { ...issuer.keys, publicKey };
    const leaf = await certify('CN=a1.test', {
      ...valid,
      issuer,
      keys,
      dns: ['a1.test', 'vault.test'],
      usages: [SERVER],
      ...wish,
    });
    write('signed/a1.test.pem', (issuer.pem + leaf.pem).replaceAll('\n', '\r\n'));
    return leaf.pem;
  };
  write('ca.pem', root.pem);
  for (const [wish, cause] of [
    [{ dns: ['a1.test'] }, /lack vault.test/],
    [{ keys: root.keys }, /not a certificate for the key/],
    [{ until: Date.now() - DAY_MS }, /expired/],
    [{ usages: [CLIENT] }, /purpose/],
    [{ authority: {} }, /is a CA certificate/],
    [{ issuer: await certify('CN=other', { ...valid, authority: {} }) }, /unable to verify/],
  ] as const) {
    await sign(wish);
    await assert.rejects(generate(external), cause);
  }
  const leaf = await sign();
  assert.ok(!(await generate(external)).unsigned.includes('a1.test'));
  assert.deepEqual([read(CERTIFICATE), read('nodes/a1.test/ca.pem')], [leaf + issuer.pem, root.pem]);
  assert.ok(!existsSync(path('requests/a1.test.csr')) && !existsSync(path('secrets/ca-key.pem')));

  await generate(external, { now: Date.now() + 70 * DAY_MS });
  const renewal = read('requests/a1.test.csr');
  assert.ok(
    (await generate({ ...external, address: 'public_addr = "https://new.test"' })).unsigned.includes(
      'a1.test',
    ),
  );
  assert.notEqual(read('requests/a1.test.csr'), renewal);
  assert.equal(read(CERTIFICATE), leaf + issuer.pem);
});

test('the Helm values give a site a Raft cluster that finds its pods and has its own seal', async (t) => {
  const { generate, read, path } = workspace(t);
  await generate({
    second: ON_KUBERNETES,
    more: 'config { hook "exec" { command = ["/bin/echo", "{{ a }}"] } }',
  });
  const { server } = parse(read('helm/b.yaml'));
  assert.deepEqual(server.image, { repository: 'registry.test:5000/holdfast', tag: '1.10' });
  assert.deepEqual(server.auditStorage, { enabled: true, mountPath: '/var/log/holdfast', size: '20Gi' });
  assert.doesNotMatch(server.ha.raft.config, /\{\{/);
  const text = server.ha.raft.config.replaceAll(
    server.volumeMounts[1].mountPath,
    path('secrets/nodes/b.test'),
  );
  const config = parseConfig([{ file: 'chart', text }], {
    ...{ VAULT_API_ADDR: server.ha.apiAddr, VAULT_CLUSTER_ADDR: 'https://vault-0.vault-internal:8201' },
    ...{ VAULT_K8S_NAMESPACE: 'vault', VAULT_K8S_POD_NAME: 'vault-0' },
    ...{ KUBERNETES_SERVICE_HOST: '10.96.0.1', KUBERNETES_SERVICE_PORT: '443' },
  });
  assert.deepEqual(
    [config.warnings, config.apiAddr, config.registration?.type, config.seals.seals[0]?.type],
    [[], 'https://b.test:8200', 'kubernetes', 'static'],
  );
  assert.ok(config.storage.type === 'raft' && config.storage.raft.retryJoin[0]?.kind === 'discovery');
  assert.deepEqual(
    config.hooks?.map((hook) => hook.type === 'exec' && hook.args),
    [['{{ a }}']],
  );
});

test('only the hosts of a site with an address advertise it', async (t) => {
  const { generate, read } = workspace(t);
  await generate({
    first: 'site "a" { hosts = "a1.test,a2.test,a3.test", address = "a.test", ports { cluster = 9201 } }',
  });
  assert.match(read(CONFIG), /^site_addr += "https:\/\/a\.test:9201"$/m);
  assert.doesNotMatch(read('nodes/10.1.0.1/holdfast.hcl'), /site_addr/);
});

test('a host loads a renewed certificate by itself, unless the description turns that off', async (t) => {
  const { generate, read } = workspace(t);
  const reloading = () =>
    read(CONFIG)
      .match(/(?<=tls_auto_reload += )\w+/g)
      ?.join();
  await generate();
  assert.equal(reloading(), 'true,true');
  await generate({ more: 'config { listener { tls_auto_reload = false } }' });
  assert.equal(reloading(), 'false,false');
});

test('a shared region and a secret beside the description are pointed out', async (t) => {
  const { plan, write } = workspace(t);
  const seal = (region: string) => `seal "awskms" { region = "${region}", kms_key_id = "alias/a" }`;
  write('token', 'x');
  const shared = await plan({ seal: seal('eu-west-1'), more: 'files = ["token"]' });
  assert.match(shared.notes.join(), /Both seals are in the region eu-west-1.*git does not ignore token/);
  const apart = await plan({
    seal: seal('eu-west-1'),
    second: `site "b" { hosts = "x,y,z", ${seal('us-east-1')} }`,
  });
  assert.match(apart.notes.join(), /^The backup is in the region of the seal of b/);
});

test('the examples of the manual are accepted', async (t) => {
  const { plan, write } = workspace(t);
  for (const name of ['secrets/witness-password', 'secrets/transit-token']) write(name, 'x');
  write('witness-ca.pem', (await certify('CN=witness')).pem);
  const [settings = '', seal = '', more = ''] = examplesIn('deploy-reference.md');
  const [second = ''] = examplesIn('kubernetes.md');
  for (const given of [examplesIn('deploy.md').join(''), { more: settings }, { seal, more }, { second }])
    assert.deepEqual((await plan(given)).notes, []);
});

test('files that git has checked out with CRLF are repaired, and it is told to leave them', async (t) => {
  const { generate, read, write } = workspace(t);
  write('.gitattributes', '* text=auto');
  const { changes } = await generate();
  assert.match(read('.gitattributes'), /^\* text=auto\n\/nodes\/\*\* -text\n/);
  const texts = changes
    .filter(({ path }) => !/^(?:secrets\/|\.git)/.test(path))
    .map(({ path }) => [path, read(path)] as const);
  for (const [path, text] of texts) write(path, text.replaceAll('\n', '\r\n'));
  await generate();
  for (const [path, text] of texts) assert.equal(read(path), text, path);
});

test('a setting chooses the primary, whatever the order of the sites', async (t) => {
  const { generate, read } = workspace(t);
  await assert.rejects(generate({ more: 'primary = "c"' }), /"primary" must be "a" or "b", not "c"/);
  await generate({ more: 'primary = "b"' });
  assert.equal(JSON.parse(read('deployment.lock.json')).sites[0].name, 'b');
  await assert.rejects(generate(), /primary = "b" gives that order/);
});

test('the lock remembers the hosts that are no longer described', async (t) => {
  const { generate, read } = workspace(t);
  const former = async (host: string) => {
    await generate({ first: `site "a" { hosts = ["a1.test", "a2.test", "${host}"] }` });
    return JSON.parse(read('deployment.lock.json')).sites[0].formerHosts;
  };
  assert.equal(await former('a3.test'), undefined);
  assert.deepEqual(await former('a4.test'), ['a3.test']);
  assert.deepEqual(await former('a3.test'), ['a4.test']);
});

test('the unit limits the audit log, unless the description does', async (t) => {
  const { generate, read } = workspace(t);
  const unit = () => read('nodes/a1.test/holdfast.service');
  await generate();
  assert.match(unit(), /^Environment=VAULT_AUDIT_LOG_MAX_SIZE=25%%$/m);
  await generate({ more: 'config { audit_log_max_size = "9GiB" }' });
  assert.doesNotMatch(unit(), /AUDIT_LOG/);
  assert.match(read(CONFIG), /audit_log_max_size += "9GiB"/);
});
