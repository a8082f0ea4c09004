import assert from 'node:assert/strict';
import { test } from 'node:test';
import { backupFields } from './backup-block.ts';
import { readDescription } from './read-description.ts';
import { describe, type Lines, ON_KUBERNETES, workspace } from './testing/example.ts';

const SECRET = '73519846';
const hosts = (...names: string[]) => ({ first: `site "a" { hosts = ${JSON.stringify(names)} }` });
const transit = (settings: string) => ({
  seal: `seal "transit" { mount_path = "t", key_name = "k", ${settings} }`,
});
const etcd = (address: string) => ({ more: `witness "etcd" { address = "${address}" }` });
const postgresql = (url: string) => ({ more: `witness "postgresql" { connection_url = "${url}" }` });
const bucket = (settings: string) => ({ backup: `backup { to = "s3://b", ${settings} }` });
const config = (settings: string) => ({ more: `config { ${settings} }` });

const REFUSED: readonly (readonly [Lines, line: number, cause: string])[] = [
  [{ address: '' }, 1, '"public_addr" is required'],
  [{ address: 'public_addr = "http://vault.test"' }, 1, 'must be an https URL'],
  [{ address: 'public_addr = "https://A1.test:443"' }, 1, 'could not follow a failover'],
  [{ balancers: 'load_balancers = ["0.0.0.0/0"]' }, 2, 'may speak for any client'],
  [hosts('a1'), 3, '3, 5 or 7 nodes, not 1'],
  [hosts('a1', 'a2', 'a3', 'a4'), 3, '3, 5 or 7 nodes, not 4'],
  [hosts('a1', 'a2', 'A1.'), 3, 'lists a1 twice'],
  [hosts('a1', 'a2', 'FD00:0::3'), 4, 'is in both sites'],
  [hosts('a1', 'a2', 'localhost'), 3, 'loopback'],
  ...['../x', 'a\nb', 'a"', '$(id)', '{{ a }}', '-a', 'a:8200', '010.1.0.1', '0.0.0.0', '*.test', ''].map(
    (name) => [hosts('a1', 'a2', name), 3, 'must be a DNS name'] as const,
  ),
  [{ first: 'site "../a" { hosts = "x,y,z" }' }, 3, 'the name of a site'],
  [{ first: 'site "b" { hosts = "x,y,z" }' }, 4, 'both sites are named'],
  ...['a1', '10.1.0.1', 'vault.test'].map(
    (name) =>
      [{ first: `site "a" { hosts = "a1,a2,a3", address = "${name}" }` }, 3, 'of that site alone'] as const,
  ),
  [{ second: ON_KUBERNETES.replace('{', '{ address = "c.test",') }, 4, 'from the "kubernetes" block'],
  [{ second: '' }, 3, 'exactly two'],
  [{ seal: '' }, 3, 'needs a "seal" block'],
  [{ seal: 'seal "awskms" {}' }, 5, '"kms_key_id" is required'],
  [{ seal: 'seal "static" { colour = 1 }' }, 5, 'unknown setting "colour"'],
  [{ seal: 'seal "shamir" {}', second: ON_KUBERNETES }, 4, 'needs an auto seal'],
  [transit(''), 5, 'the node itself'],
  [transit('address = "vault.test:8200"'), 5, 'an address of this deployment'],
  [transit('address = "https://[fd00::3]"'), 5, 'lost with site "b"'],
  [transit('address = "http://keys.test"'), 5, 'must use https'],
  [transit('address = "keys.test", tls_skip_verify = true'), 5, 'unverified server'],
  [{ backup: '' }, 1, '"backup" block is required'],
  [{ backup: 'backup { to = "backups" }' }, 6, 'absolute path'],
  [{ backup: 'backup { to = "/var/lib/holdfast/b" }' }, 6, 'outside the data directory'],
  [{ backup: 'backup { to = "/mnt/b" }', second: ON_KUBERNETES }, 6, 'pods share no directory'],
  [bucket('aws_s3_endpoint = "a2.test:9000"'), 6, 'lost with site "a"'],
  [bucket('aws_s3_endpoint = "s3.test", aws_s3_disable_tls = true'), 6, 'must use https'],
  [bucket('retain = 0'), 6, 'at least 1'],
  [etcd('https://w.test,https://a3.test.'), 7, 'lost with site "a"'],
  [etcd('https://127.0.0.1'), 7, 'local address'],
  [etcd('http://w.test'), 7, 'must use https'],
  [postgresql('postgres://u@w.test/db'), 7, 'verify-full'],
  [{ more: 'witnes "etcd" {}' }, 7, 'unknown setting "witnes"'],
  [{ more: 'load_balancers = []' }, 7, 'set twice'],
  [{ more: 'key_threshold = 1' }, 7, 'from 2 to 5'],
  [{ more: 'administrators = ["../root"]' }, 7, 'lowercase letters'],
  [{ more: 'ports { api = 8201 }' }, 3, 'different ports'],
  [{ more: 'directories { data = "/a; reboot" }' }, 7, 'absolute path'],
  [{ more: 'directories { config = "/etc" }' }, 7, 'belongs to the system'],
  [{ more: 'directories { plugins = "/usr/bin" }' }, 7, 'belongs to the system'],
  [{ more: 'directories { plugins = "/var/log/holdfast/plugins" }' }, 7, 'must not overlap the log'],
  [{ more: 'directories { plugins = "/run/user/plugins" }' }, 7, 'the systemd unit hides'],
  [{ more: 'files = ["absent"]' }, 7, 'ENOENT'],
  [{ more: 'files = ["other/tls.pem"]' }, 7, 'another file of that name'],
  [config('StrictParsing = false'), 7, 'which is generated'],
  [config('raw_storage_endpoint = true'), 7, 'bypasses'],
  [config('listener { tls_disable = true }'), 7, 'over TLS'],
  [config('listener "tcp" {}'), 7, 'without a label'],
  [config('raft { performance_multiplier = 11 }'), 7, 'from 0 to 10'],
  [config('disable_cache = true'), 7, 'has no effect'],
  [transit(`Token = "${SECRET}"`), 5, 'contains a secret'],
  [transit(`token = "string://${SECRET}"`), 5, 'contains a secret'],
  [{ seal: `seal "pkcs11" { pin = ${SECRET} }` }, 5, 'contains a secret'],
  [{ seal: `seal "static" { current_key = "${SECRET}" }` }, 5, 'contains a secret'],
  [{ seal: `seal "awskms" { secret_key = "${SECRET}" }` }, 5, 'contains a secret'],
  [{ seal: `seal "azurekeyvault" { client_secret = "${SECRET}" }` }, 5, 'contains a secret'],
  [{ seal: `seal "gcpckms" { credentials = "{${SECRET}}" }` }, 5, 'contains a secret'],
  [bucket(`aws_secret_access_key = "${SECRET}"`), 6, 'contains a secret'],
  [postgresql(`postgres://u:${SECRET}@w.test/db`), 7, 'passfile'],
  [postgresql(`postgres://u@server:${SECRET}@w.test/db`), 7, 'passfile'],
  [postgresql(`host=w.test password = ${SECRET}`), 7, 'passfile'],
  [config(`hook "http" { headers = { x-functions-key = "${SECRET}" } }`), 7, 'contains a secret'],
  [config(`hook "http" { url = "https://hook.test/?code=${SECRET}" }`), 7, 'contains a secret'],
  [config(`hook "http" { headers = { Authorization = "${SECRET}" } }`), 7, 'contains a secret'],
];

test('an unsafe description is refused with its line and cause, and without its secrets', async (t) => {
  const { plan } = workspace(t);
  for (const [lines, line, cause] of REFUSED) {
    const said = await plan(lines).then(() => 'accepted', String);
    const isNamed = said
      .split('\n')
      .some((text) => text.includes(`deployment.hcl:${line}:`) && text.includes(cause));
    assert.ok(isNamed && !said.includes(SECRET), `${JSON.stringify(lines)}: ${said}`);
  }
});

test('references to what only the hosts have are accepted, and the missing files are named', async (t) => {
  const { notes } = await workspace(t).plan({
    ...transit(
      'address = "keys.test", token = "env://SEAL_TOKEN", tls_ca_cert = "/nonexistent/etc/keys.pem"',
    ),
    more: `directories { config = "/nonexistent/etc" }
      witness "etcd" { address = "https://w.test", username = "u", password = "file:///nonexistent/etc/password" }
      config { hook "http" { url = "env://HOOK", secret_file = "/nonexistent/hook" } }`,
  });
  assert.match(notes.join(), /site "a" need keys.pem, password /);
});

test('the keys of the backup are read only when it is configured', (t) => {
  const { write, path } = workspace(t);
  write(
    'd.hcl',
    describe(
      bucket('interval = "1h", aws_access_key_id = "env://ID", aws_secret_access_key = "file://secrets/s3"'),
    ),
  );
  const description = readDescription(path('d.hcl'));
  assert.throws(() => backupFields(description, {}), /d.hcl:6:1: "aws_access_key_id".* not set/);
  write('secrets/s3', `${SECRET}\r\n`);
  assert.deepEqual(backupFields(description, { ID: 'id' }), {
    ...{ storage_type: 'aws-s3', aws_s3_bucket: 'b', path_prefix: '', interval: '3600s' },
    ...{ aws_access_key_id: 'id', aws_secret_access_key: SECRET },
  });
});
