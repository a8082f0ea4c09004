/** A stored secret follows a changed address only for a caller with sudo, and with a warning that names the address. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CONFIG, MemoryDirectory } from '../backends/directory/testing/memory-directory.ts';
import { DEFAULTS, endpointWarnings } from '../backup/settings.ts';
import type { Json } from '../model/logical/request.ts';
import { worldWith } from '../testing/backends/accounts.ts';
import { CONNECTION, databaseWorld } from '../testing/backends/database.ts';
import { pluginWorld } from '../testing/backends/database-plugin.ts';

const KEYS = { access_key: 'AKIA', secret_key: 'first' };
const NEW = 'https://new.test';
const CA = '-----BEGIN CERTIFICATE-----\nMAMCAQE=\n-----END CERTIFICATE-----';
const sql = (kind: string, connection_url: string) => ({
  plugin_name: `${kind}-database-plugin`,
  connection_url,
  verify_connection: false,
});
const moved = (kind: string, from: string, to: string) =>
  [
    'database',
    'config/c',
    { ...sql(kind, from), tls: true, username: 'u', password: 'first' },
    sql(kind, to),
    { password: 'second' },
  ] as const;

const CASES: readonly (readonly [mount: string, path: string, first: Json, change: Json, secret: Json])[] = [
  ['auth/ldap', 'config', CONFIG, { url: `${CONFIG.url},ldap://new.test` }, { bindpass: 'second' }],
  [
    'auth/ldap',
    'config',
    { ...CONFIG, rotation_url: '' },
    { rotation_url: 'ldap://new.test' },
    { bindpass: 'second' },
  ],
  [
    'ldap',
    'config',
    { ...CONFIG, url: 'ldap://new.test', starttls: true },
    { starttls: false },
    { bindpass: 'second' },
  ],
  [
    'ldap',
    'config',
    { ...CONFIG, url: 'ldap://new.test', starttls: true, insecure_tls: true },
    { starttls: false },
    { bindpass: 'second' },
  ],
  ['aws', 'config/root', { ...KEYS, iam_endpoint: '' }, { iam_endpoint: NEW }, KEYS],
  ['auth/aws', 'config/client', { ...KEYS, endpoint: '' }, { endpoint: NEW }, KEYS],
  [
    'auth/kubernetes',
    'config',
    { kubernetes_host: 'old.test' },
    { kubernetes_host: NEW },
    { token_reviewer_jwt: 't' },
  ],
  moved('postgresql', 'postgres://old.test/db', 'postgres://{{username}}:{{password}}@new.test/db'),
  moved('postgresql', 'postgres://old.test/db', 'postgres://old.test/db?%68ost=new.test'),
  moved('postgresql', 'host=old.test', 'host=old.test password=first host=new.test'),
  moved('postgresql', 'postgres://old.test/db', 'host=new.test application_name=x@tcp(old.test)/'),
  moved('postgresql', 'postgres://new.test/db?sslmode=verify-full', 'postgres://new.test/db?sslmode=require'),
  moved(
    'postgresql',
    'postgres://new.test/db?sslmode=verify-full',
    'postgres://new.test/db?sslmode=verify-ca',
  ),
  ...['tls_ca', 'tls_server_name'].map((name) => {
    const [mount, path, first, same, secret] = moved('mysql', 'u@tcp(new.test)/', 'u@tcp(new.test)/');
    return [
      mount,
      path,
      { ...first, [name]: '' },
      { ...same, [name]: name === 'tls_ca' ? CA : 'other' },
      secret,
    ] as const;
  }),
  [
    'ldap',
    'config',
    { ...CONFIG, url: 'ldaps://new.test', certificate: '' },
    { certificate: CA },
    { bindpass: 'second' },
  ],
  moved('mysql', 'u:first@tcp(old.test)/', 'u:first@tcp(new.test)/'),
];

type World = Pick<Awaited<ReturnType<typeof worldWith>>, 'must' | 'callAs'>;

/** Returns a writer whose token may write everywhere, with `sudo` only on that path. It gives the status and the errors. */
async function writerOf({ must, callAs }: World, sudoPath = 'none') {
  const rule = (path: string, more = '') => `path "${path}" { capabilities = ["create", "update"${more}] }\n`;
  const name = sudoPath.replaceAll('/', '-');
  await must('update', `sys/policies/acl/${name}`, { policy: rule('*') + rule(sudoPath, ', "sudo"') });
  const { client_token } = Object((await must('update', 'auth/token/create', { policies: [name] }))['auth']);
  return async (path: string, body: Json) => {
    const { status, json } = await callAs(client_token, 'update', path, body);
    return status < 300 ? 'stored' : `${status} ${json['errors']}`;
  };
}

test('without sudo, a new address is refused unless the write brings the secret', async () => {
  const podFiles = async () => ({ caPem: 'ca', token: 'first' });
  const world = await worldWith('', { directories: new MemoryDirectory(), podFiles });
  const write = await writerOf(world);
  for (const [at, [mount, name, first, change, secret]] of CASES.entries()) {
    const path = `${mount}${at}/${name}`;
    await world.must('update', `sys/${mount.includes('/') ? '' : 'mounts/'}${mount}${at}`, {
      type: mount.replace('auth/', ''),
    });
    assert.equal(await write(path, first), 'stored', path);
    const read = async () => (await world.must('read', path))['data'];
    const before = await read();
    const field = Object.keys(secret).at(-1);
    assert.match(
      await write(path, change),
      new RegExp(`^400 .*new\\.test.* Give ${field}.*"sudo" on ${path}$`),
    );
    assert.deepEqual(await read(), before);
    const unchanged = Object.entries(first).filter(([one]) => !(one in secret));
    assert.equal(await write(path, Object.fromEntries(unchanged)), 'stored', path);
    assert.equal(await write(path, { ...change, ...secret }), 'stored', path);
  }
});

test('a database moves after its root password is rotated only with sudo, and no refused write logs in', async () => {
  const world = await databaseWorld();
  const path = 'database/config/cache';
  const [write, writeWithSudo] = [
    await writerOf(world, 'database/config/other'),
    await writerOf(world, path),
  ];
  await world.write('rotate-root/cache');
  world.server.busyFor = 0;
  assert.match(await write(path, { host: 'new.test' }), /^400 .*Give password/);
  assert.equal(world.server.busyFor, 0);
  assert.equal(await writeWithSudo(path, { host: 'new.test' }), 'stored');
  assert.equal(world.server.busyFor, -1);
});

test('the passwords of static roles move only with sudo, also when their connection is created again', async () => {
  const world = await databaseWorld();
  const write = await writerOf(world);
  const elsewhere = { ...CONNECTION, host: 'new.test' };
  await world.write('static-roles/app', { db_name: 'cache', username: 'app', rotation_period: 3600 });
  assert.match(await write('database/config/cache', elsewhere), /^400 .*static roles.*\. Use a token/);
  assert.equal(await write('database/config/other', elsewhere), 'stored');
  assert.match(await write('database/static-roles/app', { db_name: 'other' }), /^400 .*this role/);
  assert.equal((await world.read('static-roles/app'))['db_name'], 'cache');
  await world.must('delete', 'database/config/cache');
  assert.match(await write('database/config/cache', elsewhere), /^400 .*static roles/);
});

test("a password in the stored URL and a plugin's secret fields are guarded too", async () => {
  const world = await pluginWorld({ api_token: 'hush' });
  const write = await writerOf(world);
  const move = { url: 'acme://new.test', password: 'first' };
  assert.match(await write('database/config/shop', move), /^400 (?!.*hush).*Give api_token in/);
  assert.equal(await write('database/config/shop', { ...move, api_token: 'hush' }), 'stored');
  const inUrl = sql('mysql', 'u:hush@tcp(new.test)/');
  await world.write('config/url', { ...inUrl, tls: true });
  for (const connection_url of [undefined, 'u:xxxxx@tcp(new.test)/'])
    assert.match(
      await write('database/config/url', { ...inUrl, connection_url, tls: false }),
      /^400 (?!.*hush).*Give connection_url/,
    );
  assert.equal(await write('database/config/url', { ...inUrl, tls: false }), 'stored');
});

test("the server's own AWS credentials go to an endpoint outside AWS only with sudo", async () => {
  const world = await worldWith('', {});
  const write = await writerOf(world);
  await world.must('update', 'sys/mounts/aws', { type: 'aws' });
  await world.must('update', 'sys/auth/aws', { type: 'aws' });
  for (const path of ['aws/config/root', 'auth/aws/config/client']) {
    for (const sts_endpoint of [
      NEW,
      'http://sts.amazonaws.com',
      'https://sts.s3.amazonaws.com',
      'https://sts.s3-us-west-1.amazonaws.com',
      'https://sts.amazonaws.com.new.test',
      'https://vpce-1.vpce-svc-2.us-east-1.vpce.amazonaws.com',
    ])
      assert.match(await write(path, { sts_endpoint }), /^400 .*its own AWS credentials/, sts_endpoint);
    for (const sts_endpoint of [
      'https://sts.amazonaws.com/',
      'sts.eu-central-1.amazonaws.com',
      'https://sts-fips.us-gov-west-1.amazonaws.com',
      'https://vpce-1a-2b.sts.us-east-1.vpce.amazonaws.com',
    ])
      assert.equal(await write(path, { sts_endpoint }), 'stored', sts_endpoint);
    assert.equal(await write(path, { ...KEYS, sts_endpoint: NEW }), 'stored');
    assert.match(await write(path, { access_key: '' }), /^400 .*its own AWS credentials/);
  }
});

test("the first configuration sends the pod's token only to a host that the pod's CA verifies", async () => {
  const world = await worldWith('', { podFiles: async () => ({ caPem: 'ca', token: 'first' }) });
  const write = await writerOf(world);
  await world.must('update', 'sys/auth/kubernetes', { type: 'kubernetes' });
  const path = 'auth/kubernetes/config';
  const plain = { kubernetes_host: 'http://new.test' };
  for (const body of [plain, { kubernetes_host: NEW, kubernetes_ca_cert: CA }])
    assert.match(await write(path, body), /^400 .*token of its pod/);
  assert.equal(await write(path, { ...plain, disable_local_ca_jwt: true }), 'stored');
  assert.match(await write(path, plain), /^400 .*token of its pod/);
});

test('the response and the log name a new address, unless the write brings the secret', async () => {
  const podFiles = async () => ({ caPem: 'ca', token: 'first' });
  const { must, env } = await worldWith('', { directories: new MemoryDirectory(), podFiles });
  for (const [at, [mount, path, first, change, secret]] of CASES.entries()) {
    await must('update', `sys/${mount.includes('/') ? '' : 'mounts/'}${mount}${at}`, {
      type: mount.replace('auth/', ''),
    });
    const write = async (body: Json) =>
      String((await must('update', `${mount}${at}/${path}`, body))['warnings']);
    assert.doesNotMatch(await write(first), /new address/);
    assert.match(await write(change), /new address: (?!.*first).*new\.test/, mount);
    assert.match(JSON.stringify(env.log.lines.at(-1)), new RegExp(`${mount}${at}/.*new\\.test`));
    assert.doesNotMatch(await write(change), /new address/);
    await write(first);
    assert.doesNotMatch(await write({ ...change, ...secret }), /new address/, mount);
  }
});

test('the TLS settings of a database count as its driver reads them', async () => {
  const { must } = await worldWith('', {});
  await must('update', 'sys/mounts/db', { type: 'database' });
  const [url, dsn] = ['postgres://new.test/db', 'u@tcp(new.test)/'];
  const full = `${url}?sslmode=verify-full`;
  const cases: readonly (readonly [from: string, to: string, fields?: Json])[] = [
    [full, `${url}?sslmode=require`, { tls_ca: CA }],
    [full, 'postgres://u:sslmode=verify-full@new.test/db'],
    [full, `${url}?pool_sslmode=verify-full`],
    [full, `${url}&sslmode=verify-full`],
    [full, `${full}&sslmode=`],
    [`${url}?sslrootcert=system`, url],
    [`${url}?sslmode=require`, `${url}?sslmode=disable`],
    [`${dsn}?tls=true`, `${dsn}?tls=false&tls=true`],
    [`${dsn}?tls=true`, 'u:&tls=true@tcp(new.test)/'],
    [`${dsn}?tls=true`, `${dsn}?tls=skip%2Dverify`, { tls_ca: CA }],
    [`${dsn}?tls=skip-verify`, dsn],
  ];
  const missed: string[] = [];
  for (const [at, [from, to, fields]] of cases.entries()) {
    const warns = async (text: string, more?: Json) => {
      const body = { ...sql(from.startsWith(url) ? 'postgresql' : 'mysql', text), ...more };
      return /new address/.test(String((await must('update', `db/config/c${at}`, body))['warnings']));
    };
    await warns(from, { ...fields, username: 'u', password: 'first' });
    assert.equal(await warns(`${from}&connect_timeout=5`), false, from);
    if (!(await warns(to))) missed.push(to);
  }
  assert.deepEqual(missed, []);
});

test('a failed check of a database warns too, and so do the passwords of static roles', async () => {
  const { server, refusal, write } = await databaseWorld();
  server.isAway = true;
  assert.match(
    await refusal('update', 'config/cache', { host: 'new.test' }),
    /^400 .*stored password.*new\.test:6379/,
  );
  server.isAway = false;
  await write('static-roles/app', { db_name: 'cache', username: 'app', rotation_period: 3600 });
  assert.match(
    String((await write('config/cache', { port: 1, password: 'first' }))['warnings']),
    /static roles.*cache\.test:1\./,
  );
  await write('config/other', { ...CONNECTION, host: 'new.test' });
  assert.match(
    String((await write('static-roles/app', { db_name: 'other' }))['warnings']),
    /this role.*new\.test/,
  );
});

test('a backup names the endpoint that its stored key follows', () => {
  const before = { ...DEFAULTS, storage_type: 'aws-s3', aws_secret_access_key: 'first' };
  const after = { ...before, aws_s3_endpoint: NEW };
  assert.match(String(endpointWarnings(before, {}, after)), /aws_secret_access_key.*new\.test/);
  const trusting = (aws_s3_ca_certificate: string) => ({ ...after, aws_s3_ca_certificate });
  assert.match(String(endpointWarnings(after, {}, trusting(CA))), /new\.test with another CA/);
  assert.deepEqual(endpointWarnings(trusting(CA), {}, trusting(`${CA}\n`)), []);
  assert.deepEqual(endpointWarnings(before, { aws_secret_access_key: 'first' }, after), []);
});
