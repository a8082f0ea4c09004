/** A CA keeps working on the promoted cluster, with its key, its revocations, its leases and its tidy. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { numberOf, parsed, serialsOn, WEB } from '@holdfast/core/testing/backends/pki';
import { type Site, startPair, startSite } from '../../../tools/cluster/builder.ts';
import { runInProcess } from '../../../tools/cluster/cli-in-process.ts';
import { until } from '../../../tools/cluster/node.ts';
import { settled } from '../../../tools/cluster/settled.ts';

const issue = (site: Site) => site.must('POST', 'pki/issue/web', { common_name: 'a.example.com' });
const crl = async (site: Site) =>
  (await site.call('GET', 'pki/unified-crl/pem', undefined, { token: '' })).text;

test('the promoted cluster issues under the same root, and lists the revocations of both clusters', async (t) => {
  const { a, b } = await startPair(t);
  await a.must('POST', 'sys/mounts/pki', { type: 'pki' });
  const root = await a.must('POST', 'pki/root/generate/internal', { common_name: 'Root CA', key_type: 'ec' });
  await a.must('POST', 'pki/roles/web', { ...WEB, generate_lease: true });
  const [revoked, leased] = [await issue(a), await issue(a)];
  await a.must('POST', 'pki/revoke', { serial_number: revoked.data.serial_number });
  const before = await crl(a);
  await settled(a, b);
  await b.node.stop('SIGTERM');
  const stranded = await issue(a);
  await a.must('GET', 'pki/crl/rotate');
  const lost = await crl(a);
  await a.node.stop('SIGKILL');
  await b.resume();
  await b.promote();

  assert.deepEqual(serialsOn(await crl(b)), serialsOn(before));
  assert.ok(numberOf(await crl(b)) > numberOf(lost));
  assert.ok(parsed((await issue(b)).data).verify(parsed(root.data).publicKey));
  await b.must('PUT', 'sys/leases/revoke', { lease_id: leased.lease_id });
  assert.equal(await b.statusOf(`pki/cert/${stranded.data.serial_number}`), 404);
  await b.must('POST', 'pki/revoke', { certificate: stranded.data.certificate });
  assert.deepEqual(
    serialsOn(await crl(b)),
    [revoked, leased, stranded].map(({ data }) => data.serial_number).sort(),
  );

  await b.must('POST', 'pki/issue/web', {
    common_name: 'old.example.com',
    not_after: new Date(Date.now() - 10_000).toISOString(),
  });
  await b.must('POST', 'pki/tidy', { tidy_cert_store: true, safety_buffer: '1s' });
  await until(
    'tidy has removed the expired certificate',
    async () => (await b.read('pki/tidy-status')).cert_store_deleted_count === 1,
  );
});

test('CRL numbers go on rising when a snapshot is restored, here and on another server', async (t) => {
  const site = await startSite(t, 'pki');
  await site.must('POST', 'sys/mounts/pki', { type: 'pki' });
  await site.must('POST', 'pki/root/generate/internal', { common_name: 'Root CA', key_type: 'ec' });
  await site.must('POST', 'pki/config/crl', { auto_rebuild: true, enable_delta: true });
  const numbers: bigint[] = [];
  const look = async (at: Site) => {
    for (const path of ['crl', 'delta-crl'])
      numbers.push(numberOf((await at.read(`pki/cert/${path}`)).certificate));
  };
  const file = join(site.node.folder, 'pki.snap');
  const snapshot = (at: Site, ...args: string[]) => at.command('operator', 'raft', 'snapshot', ...args, file);
  await look(site);
  assert.deepEqual(numbers, [1n, 2n]);
  await snapshot(site, 'save');
  for (const _ of [1, 2]) {
    await site.must('GET', 'pki/crl/rotate');
    await look(site);
    await snapshot(site, 'restore');
    await look(site);
  }
  const fresh = await startSite(t, 'fresh');
  await snapshot(fresh, 'restore', '-force');
  [fresh.keys, fresh.rootToken] = [site.keys, site.rootToken];
  await fresh.unseal();
  await look(fresh);
  assert.ok(
    numbers.every((number, at) => number > (numbers[at - 1] ?? 0n)),
    numbers.join(),
  );
});

test('the pki commands build a hierarchy, and check it', async (t) => {
  const site = await startSite(t, 'pki');
  const pki = async (verb: string, ...args: readonly string[]) => {
    const env = site.node.clientEnv(site.rootToken);
    const { status, stdout, stderr } = await runInProcess(['pki', verb, '-format=json', ...args], env);
    assert.notEqual(stdout, '', stderr);
    return { code: status, json: JSON.parse(stdout) };
  };
  for (const mount of ['pki', 'sub']) await site.must('POST', `sys/mounts/${mount}`, { type: 'pki' });
  await site.must('POST', 'pki/root/generate/internal', {
    common_name: 'Root CA',
    key_type: 'ec',
    issuer_name: 'root',
  });
  const first = await pki(
    'issue',
    '-issuer_name=a',
    'pki/issuer/root',
    'sub',
    'common_name=A CA',
    'key_type=ec',
    'ou=x,y',
    'street_address=1 Way',
    'permitted_ip_ranges=10.0.0.0/9',
  );
  const twin = await pki(
    'reissue',
    '-issuer_name=twin',
    '-type=existing',
    'pki/issuer/root',
    'sub/issuer/a',
    'sub',
  );
  assert.deepEqual(
    [parsed(twin.json.data).subject, twin.json.data.key_id],
    [parsed(first.json.data).subject, first.json.data.key_id],
  );
  assert.ok(parsed(twin.json.data).raw.includes('0a000000ff800000', 0, 'hex'));
  await pki('reissue', '-issuer_name=b', 'sub/issuer/a', 'sub/issuer/a', 'sub', 'common_name=B CA');
  assert.deepEqual((await pki('verify-sign', 'pki/issuer/root', 'sub/issuer/b')).json, {
    key_id_match: false,
    path_match: true,
    signature_match: false,
    subject_match: false,
    trust_match: true,
  });
  const listed = await pki('list-intermediates', '-use_names', 'pki/issuer/root');
  assert.deepEqual([listed.json['sub/issuer/a'], listed.json['sub/issuer/b']], [true, false]);

  await site.putPolicy('wide', 'path "pki/sign*" { capabilities = ["update"] }');
  await site.must('POST', 'pki/roles/web', WEB);
  await issue(site);
  const { code, json } = await pki('health-check', 'pki');
  const expected = {
    ca_validity_period: 'critical',
    crl_validity_period: 'ok',
    policy_allow_endpoints: 'critical',
    root_issued_leaves: 'warning',
    role_allows_localhost: 'warning',
    role_allows_glob_wildcards: 'ok',
    too_many_certs: 'ok',
  };
  for (const [name, status] of Object.entries(expected)) assert.equal(json[name][0].status, status, name);
  assert.deepEqual([code, (await pki('health-check', '-return-indicator=permission', 'pki')).code], [4, 0]);
});
