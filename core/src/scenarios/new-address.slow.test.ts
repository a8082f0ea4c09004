/** No stored secret follows a changed address without a warning that names it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CONFIG, MemoryDirectory } from '../backends/directory/testing/memory-directory.ts';
import { DEFAULTS, endpointWarnings } from '../backup/settings.ts';
import type { Json } from '../model/logical/request.ts';
import { worldWith } from '../testing/backends/accounts.ts';
import { CONNECTION, databaseWorld } from '../testing/backends/database.ts';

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
