import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type DatabaseAddress, parseDatabaseAddress } from './database-address.ts';

const read = (text: string, environment: Readonly<Record<string, string>> = {}): DatabaseAddress =>
  parseDatabaseAddress(text, environment);

test('an address is parsed as PostgreSQL does, as a URL and as keyword/value pairs', () => {
  const rows: readonly (readonly [string, Partial<DatabaseAddress>])[] = [
    [
      'postgres://user123:secret123!@localhost:5432/vault',
      {
        user: 'user123',
        password: 'secret123!',
        database: 'vault',
        hosts: [{ host: 'localhost', port: 5432 }],
      },
    ],
    ['postgresql://db/vault', { hosts: [{ host: 'db', port: 5432 }], database: 'vault' }],
    ['postgres://a%40b:p%2Fq%25@db/x%20y', { user: 'a@b', password: 'p/q%', database: 'x y' }],
    ['postgres://u:p@ss@db/x?user=me@server\n', { user: 'me@server', password: 'p@ss' }],
    ['host=db hostaddr=192.0.2.1', { hosts: [{ host: 'db', port: 5432, address: '192.0.2.1' }] }],
    [
      'host=db require_auth=!none,!md5',
      { auth: { methods: ['password', 'scram-sha-256'], bindsChannel: false } },
    ],
    ['postgres://u:50%off@db/x', { password: '50%off' }],
    ['postgres://u:p@[2001:db8::1]:6432/x', { hosts: [{ host: '2001:db8::1', port: 6432 }] }],
    [
      'postgres://u@a:1,b,c:3/x?target_session_attrs=read-write',
      {
        hosts: [
          { host: 'a', port: 1 },
          { host: 'b', port: 5432 },
          { host: 'c', port: 3 },
        ],
      },
    ],
    ['postgres://u@%2Fvar%2Frun%2Fpostgresql/x', { hosts: [{ host: '/var/run/postgresql', port: 5432 }] }],
    ['postgres://u@/x?host=/run/pg&port=6000', { hosts: [{ host: '/run/pg', port: 6000 }], database: 'x' }],
    ['postgres://u@db', { database: 'u' }],
    [
      "host=a,b port=5433 user='an owner' password = 'it\\'s' dbname=vault connect_timeout=3",
      {
        user: 'an owner',
        password: "it's",
        connectMsMax: 3000,
        hosts: [
          { host: 'a', port: 5433 },
          { host: 'b', port: 5433 },
        ],
      },
    ],
    ['host=db search_path=vault,public', { options: '-c search_path=vault,public' }],
    ["host=db options='-c work_mem=1MB'", { options: '-c work_mem=1MB' }],
    ['postgres://db/x?application_name=blue', { applicationName: 'blue' }],
  ];
  for (const [text, wanted] of rows) {
    const found: Readonly<Record<string, unknown>> = read(text);
    for (const [name, value] of Object.entries(wanted))
      assert.deepEqual(found[name], value, `${text}: ${name}`);
  }
});

test('TLS is tried unless it is switched off, and its files belong together', () => {
  const mode = (text: string) => read(text).tls.mode;
  assert.equal(mode('postgres://db/x'), 'prefer');
  assert.equal(mode('postgres://db/x?sslmode=disable'), 'disable');
  assert.equal(mode('host=db sslmode=verify-full'), 'verify-full');
  assert.equal(mode('host=db sslrootcert=system'), 'verify-full');
  assert.equal(mode('host=db sslrootcert=system sslmode=require'), 'verify-full');
  for (const needsTls of ['channel_binding=require', 'ssl_min_protocol_version=TLSv1.3', 'ssl=true'])
    assert.equal(mode(`postgres://db/x?${needsTls}`), 'require');
  assert.equal(read('host=db', { PGCHANNELBINDING: 'require' }).auth.bindsChannel, true);
  const { tls } = read('postgres://db/x?sslmode=verify-ca&sslrootcert=/ca&sslcert=/c&sslkey=/k');
  assert.deepEqual([tls.rootCertificate, tls.certificate, tls.key], ['/ca', '/c', '/k']);
});

test('the environment gives what the text leaves out', () => {
  const variables = {
    PGHOST: 'db',
    PGPORT: '6000',
    PGUSER: 'u',
    PGPASSWORD: 'p',
    PGDATABASE: 'd',
    PGSSLMODE: 'require',
  };
  const { hosts, user, password, database, tls } = read('', variables);
  assert.deepEqual([hosts, user, password, database], [[{ host: 'db', port: 6000 }], 'u', 'p', 'd']);
  assert.equal(tls.mode, 'require');
  assert.equal(read('postgres://other@a/x', variables).user, 'other');
});

test('an error does not quote the input', () => {
  const rows: readonly (readonly [string, RegExp])[] = [
    ['hunter2', /neither a URL that begins with "postgres:\/\/" nor keyword\/value pairs/],
    ['host=db hunter2', /neither a URL/],
    ['postgres://u:hunter2@a:b:c/x', /a host is not "name:port"/],
    ['postgres://u:hunter2@a/x?sslmode=hunter2', /"sslmode" must be one of disable, allow/],
    ['host=db password=hunter2 target_session_attrs=standby', /"target_session_attrs" must be "read-write"/],
    ['host=db password=hunter2 port=x', /"port" must be a port number/],
    ['host=a,b,c port=1,2 password=hunter2', /one "port" for all hosts, or one for each/],
    ['host=db password=hunter2 sslcert=/c', /"sslcert" and "sslkey" must be set together/],
    ['service=hunter2', /"service" is not supported/],
    ['postgres://v:p@hunter2/o#rd@host/db', /percent-encode/],
    ['postgres://v:p@hunter2/ord@host/db', /percent-encode/],
    ['postgres://v:p@hunter2?ord@host/db', /percent-encode/],
    ['postgres://v:123/hunter2@host/db', /percent-encode/],
    ['postgres://v@host/db?password=a#hunter2&sslmode=verify-full', /percent-encode/],
    ['host=db gssencmode=require', /"gssencmode" is not supported/],
    ['host=/run/pg requirepeer=hunter2', /"requirepeer" is not supported/],
    ['host=db sslcrldir=/hunter2', /"sslcrldir" is not supported/],
    ['host=db channel_binding=hunter2', /"channel_binding" must be one of/],
    ['host=db channel_binding=require sslmode=disable', /needs TLS/],
    ['host=db require_auth=md5,!password', /"require_auth" must list/],
    ['host=db ssl_min_protocol_version=hunter2', /must be one of TLSv1,/],
    ['host=db hostaddr=hunter2', /"hostaddr" must be one IP address/],
  ];
  for (const [text, message] of rows) {
    assert.throws(
      () => read(text),
      (error: Error) => message.test(error.message) && !error.message.includes('hunter2'),
      text,
    );
  }
});
