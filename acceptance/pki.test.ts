/** A certificate authority goes on at the promoted cluster: with its key, its revocations, its leases and its tidy. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parsed, serialsOn, WEB } from '@holdfast/core/engines/pki/testing/world';
import { until } from '../tools/cluster/node.ts';
import { inSync, operationToken, promote, type Site, startPair } from './site.ts';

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
  await inSync(a, b);
  await b.node.stop('SIGTERM');
  const stranded = await issue(a);
  await a.node.stop('SIGKILL');
  await b.node.start();
  await b.unseal();
  await promote(b, await operationToken(b));

  assert.equal(await crl(b), before);
  assert.ok(parsed((await issue(b)).data).verify(parsed(root.data).publicKey));
  await b.must('PUT', 'sys/leases/revoke', { lease_id: leased.lease_id });
  assert.equal((await b.call('GET', `pki/cert/${stranded.data.serial_number}`)).status, 404);
  await b.must('POST', 'pki/revoke', { certificate: stranded.data.certificate });
  assert.deepEqual(
    serialsOn(await crl(b)),
    [revoked, leased, stranded].map(({ data }) => data.serial_number).sort(),
  );

  await b.must('POST', 'pki/issue/web', {
    common_name: 'old.example.com',
    not_after: '2020-01-01T00:00:00Z',
  });
  await b.must('POST', 'pki/tidy', { tidy_cert_store: true });
  await until(
    'tidy has removed the expired certificate',
    async () => (await b.must('GET', 'pki/tidy-status')).data.cert_store_deleted_count === 1,
  );
});
