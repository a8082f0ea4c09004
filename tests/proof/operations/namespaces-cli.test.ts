/** The command line with namespaces, against a real server. Each test builds on the one before. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { startSite } from '../../../tools/cluster/builder.ts';
import { runInProcess } from '../../../tools/cluster/cli-in-process.ts';

const site = await startSite({ after }, 'teams');

const cli = (line: string, env: Readonly<Record<string, string>> = {}) =>
  runInProcess(line.split(' '), { ...site.node.clientEnv(site.rootToken), ...env });

async function must(line: string, env: Readonly<Record<string, string>> = {}): Promise<string> {
  const { status, stdout, stderr } = await cli(line, env);
  assert.equal(status, 0, `${line}: ${stderr}`);
  return stdout.trim();
}

async function refused(line: string, words: RegExp, env: Readonly<Record<string, string>> = {}, code = 2) {
  const { status, stderr } = await cli(line, env);
  assert.match(stderr, words, line);
  assert.equal(status, code, line);
}

const IN_A = { VAULT_NAMESPACE: 'a' };

test('namespaces are created, listed, patched and looked up', async () => {
  await refused('namespace list', /^No namespaces found/);
  assert.equal(await must('namespace create -field=path -custom-metadata=x=1 -custom-metadata=y=2 a'), 'a/');
  assert.equal(await must('namespace create -field=path b/', IN_A), 'a/b/');
  assert.equal(await must('namespace list', IN_A), 'Keys\n----\nb/');
  await must('namespace patch -custom-metadata=z=3 -remove-custom-metadata=x a');
  await must('namespace create a');
  assert.deepEqual(JSON.parse(await must('namespace list -detailed -format=json'))['a/'].custom_metadata, {
    y: '2',
    z: '3',
  });
  assert.match(await must('namespace lookup -ns=a b'), /^path +a\/b\/$/m);
  await refused('namespace lookup nope', /^Namespace not found/);
  await refused('namespace patch nope', /^Namespace not found/);
  await refused('namespace delete ../mounts/x', /Invalid namespace name/, {}, 1);
});

test('kv commands take any part of the namespace from the flag, and the rest from the path', async () => {
  await must('secrets enable -namespace=a/b -path=secret kv-v2');
  await must('kv put -mount=b/secret app v=1', IN_A);
  for (const where of [
    'a/b/secret/app',
    '-ns=a b/secret/app',
    '-ns=a/b secret/app',
    '-mount=a/b/secret app',
    '-ns=a/b -mount=secret app',
  ])
    assert.equal(await must(`kv get -field=v ${where}`), '1', where);
  assert.equal(await must('kv list b/secret', IN_A), 'Keys\n----\napp');
  assert.equal(await must('kv search -ns=a/b app'), 'secret/app');
  assert.match(await must('kv get -output-policy b/secret/app', IN_A), /^path "b\/secret\/data\/app"/);
  await refused('kv get -ns=typo secret/app', /^Namespace: typo\/$.*namespace not found/ms);
  await refused('read -ns=typo secret/app', /namespace not found/);
});

test('a mount moves to another namespace', async () => {
  await must('secrets move a/b/secret a/secret');
  assert.equal(await must('kv get -field=v secret/app', IN_A), '1');
});

test('a login, its token and wrapped responses work with and without the namespace', async () => {
  await must('auth enable userpass', IN_A);
  await site.must('PUT', 'a/sys/policies/acl/below', { policy: 'path "b/x" { capabilities = ["read"] }' });
  await must('write auth/userpass/users/ann password=pw token_policies=below', IN_A);
  const token = await must('login -token-only -method=userpass username=ann password=pw', IN_A);
  assert.match(await must('token lookup', { VAULT_TOKEN: token }), /^namespace_path +a\/$/m);
  assert.equal(await must('token capabilities -ns=a/b x', { VAULT_TOKEN: token }), 'read');
  await refused('token capabilities x', /permission denied/, { VAULT_TOKEN: token });
  await refused('audit list', /permission denied.*only in the root namespace/s, {
    ...IN_A,
    VAULT_TOKEN: token,
  });
  await must(`token renew ${token}`);
  await must(`token revoke ${token}`, IN_A);
  await refused('token lookup', /403/, { VAULT_TOKEN: token });
  for (const env of [{}, IN_A]) {
    const wrapping = await must('read -wrap-ttl=1m -field=wrapping_token secret/data/app', IN_A);
    assert.match(await must(`unwrap ${wrapping}`, env), /map\[v:1\]/);
  }
});

test('a command for the whole cluster names the namespace as the cause, or does without it', async () => {
  for (const line of ['audit list', 'operator raft list-peers', 'operator key-status', 'operator seal'])
    await refused(line, /only in the root namespace\. Unset VAULT_NAMESPACE/, IN_A);
  assert.match(await must('operator key-status -namespace=root', IN_A), /Key Term/);
  assert.equal(await must('status -field=sealed', IN_A), 'false');
  const [plain, inside] = [await cli('operator dr status'), await cli('operator dr status', IN_A)];
  assert.deepEqual([inside.status, inside.stdout], [plain.status, plain.stdout]);
  assert.match(inside.stderr, /VAULT_NAMESPACE is ignored/);
  await refused('operator dr put-back -namespace=a', /does not take -namespace/, {}, 1);
});

test('a namespace is locked, unlocked and deleted', async () => {
  const key = await must('namespace lock -field=unlock_key', IN_A);
  await refused('kv get secret/app', /has been locked/, IN_A);
  await refused('namespace unlock -unlock-key=wrong a', /incorrect unlock key/);
  assert.equal(await must(`namespace unlock -unlock-key=${key}`, IN_A), '');
  await refused('namespace lock ', /Invalid namespace name/, IN_A, 1);
  await must('namespace lock a/b');
  // What Vault's command line sends without -unlock-key.
  await site.must('PUT', 'sys/namespaces/api-lock/unlock/a/b', { unlock_key: '(not set)' });
  await refused('namespace delete a', /containing child namespaces/);
  assert.equal(await must('namespace delete b', IN_A), 'Success! Namespace deleted at: b/');
  await refused('namespace delete b', /WARNING!.*nothing was deleted/s, IN_A, 0);
});
