import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import { outboxKey } from '../backends/engines/pki/unified.ts';
import { toBase64 } from '../base/bytes.ts';
import { readCertificate } from '../base/x509/certificate.ts';
import { certificateId, readOcspStatus } from '../base/x509/ocsp.ts';
import { testRequest } from '../model/logical/testing/request.ts';
import { mountPrefix } from '../model/mounts/mount.ts';
import { mountAt } from '../model/mounts/table.ts';
import { MOUNT_MESSAGE_CALL } from '../requests/kernel/mounts/messages.ts';
import { putJson } from '../storage/barrier/json-entry.ts';
import { EC, numberOf } from '../testing/backends/pki.ts';
import { engineKeys, issue, listed, mountPki, onCrl, revoked } from '../testing/engines.ts';
import { Regions } from '../testing/regions.ts';
import type { Site } from '../testing/sites.ts';

const UNIFIED = { auto_rebuild: true, unified_crl: true, cross_cluster_revocation: true };

async function pki(config?: object) {
  const world = await Regions.joined(async (primary) => {
    await mountPki(primary);
    if (config) await primary.write('pki/config/crl', { ...config });
  });
  const { regions, a, b, clock } = world;
  const exchange = async () => {
    await clock.advance(3500);
    await regions.inStep(a, b);
  };
  return { ...world, exchange };
}

async function certificateAt(site: Site, name: string) {
  const { raw } = new X509Certificate((await site.read(`pki/cert/${name}`)).text('data.certificate'));
  return readCertificate(new Uint8Array(raw)) ?? assert.fail();
}

/** Returns the status that the responder at `path` of `site` gives for a certificate of `origin`. */
async function ocsp(site: Site, path: string, origin: Site, serial: string): Promise<string> {
  const { env } = site.vault.core;
  const subject = {
    certificate: await certificateAt(origin, serial),
    issuer: await certificateAt(origin, 'ca'),
  };
  const req = toBase64(await env.libraries.encodeOcspRequest(certificateId(env, subject)));
  const { body: der } = await site.vault.handle(
    testRequest({ id: 'ocsp', operation: 'update', path: `pki/${path}`, body: { req } }),
  );
  const verdict = await readOcspStatus(env, der, subject, env.clock.now());
  return typeof verdict === 'string' ? verdict : verdict.status;
}

test('a certificate revoked on one cluster reaches the unified CRL of both, also after a partition', async () => {
  const { regions, a, b, exchange } = await pki(UNIFIED);
  const [ofA, ofB] = [await revoked(a), await revoked(b)];
  await exchange();
  for (const site of [a, b]) {
    assert.deepEqual(await onCrl(site, 'unified-crl'), [ofA, ofB].toSorted());
    assert.deepEqual(await listed(site, 'pki/certs/unified-revoked'), [ofA, ofB].toSorted());
    await site.read('pki/crl/rotate');
  }
  assert.deepEqual([await onCrl(a), await onCrl(b)], [[ofA], [ofB]]);
  assert.deepEqual(
    [await ocsp(a, 'ocsp', b, ofB), await ocsp(a, 'unified-ocsp', b, ofB)],
    ['good', 'revoked'],
  );
  const info = (await a.send('list', 'pki/certs/unified-revoked/')).at(`data.key_info.${ofB}`);
  assert.deepEqual(info, { revoking_clusters: [(await b.read('sys/health')).at('cluster_id')] });
  assert.equal((await a.write('pki/revoke', { serial_number: ofB })).at('data.state'), 'revoked');

  regions.network.cut(a.address, b.address);
  const cutOff = await revoked(b);
  await regions.env.clock.advance(20_000);
  const all = [ofA, ofB, cutOff].toSorted();
  assert.deepEqual(await onCrl(b, 'unified-crl'), all);
  const number = async (site: Site) =>
    numberOf((await site.read('pki/cert/unified-crl')).text('data.certificate'));
  const before = await number(b);
  regions.network.heal(a.address, b.address);
  await regions.until('it arrives', async () => (await listed(a, 'pki/certs/unified-revoked')).length === 3);
  await exchange();
  assert.deepEqual(await onCrl(a, 'unified-crl'), all);
  assert.ok((await number(a)) > before);
  assert.ok(!(await engineKeys(b, 'local')).some((key) => key.startsWith('outbox/')));
});

test('revocations stay local until unified_crl is enabled, and those that the primary loses are reported again', async () => {
  const { regions, a, b, clock, exchange } = await pki();
  const serial = await revoked(b);
  await exchange();
  assert.deepEqual([await onCrl(a, 'unified-crl'), await onCrl(b)], [[], [serial]]);
  assert.match(
    (await a.send('update', 'pki/revoke', { serial_number: serial })).text('errors'),
    /not found\. If another cluster/,
  );
  await a.write('pki/config/crl', { unified_crl: true, unified_crl_on_existing_paths: true });
  await exchange();
  assert.deepEqual([await onCrl(a), await ocsp(a, 'ocsp', b, serial)], [[serial], 'revoked']);

  await a.vault.core.store.transact(async (tx) => {
    const prefix = mountPrefix((await mountAt(tx, 'mounts', 'pki/')) ?? assert.fail());
    for (const key of await tx.scan(`${prefix}unified/`, 10)) tx.delete(key);
  });
  assert.deepEqual(await onCrl(a), []);
  await clock.advance(60_000);
  await exchange();
  assert.deepEqual(await onCrl(a), [serial]);
  await a.write('pki/config/crl', { disable: true });
  await regions.inStep(a, b);
  assert.deepEqual(await onCrl(b), []);
});

test("the queue takes a serial number to the cluster that issued it, and only the primary's tidy removes shared entries", async () => {
  const { a, b, clock, exchange } = await pki(UNIFIED);
  const [ofA, ofB] = [await issue(a, '1h'), await issue(b)];
  for (const [site, serial_number] of [
    [b, ofA],
    [a, ofB],
    [b, '0b:ad'],
  ] as const)
    assert.equal((await site.write('pki/revoke', { serial_number })).at('data.state'), 'pending');
  assert.ok((await listed(b, 'pki/certs/revocation-queue')).includes('0b:ad'));
  await exchange();
  assert.deepEqual(
    [await listed(a, 'pki/certs/revoked'), await listed(b, 'pki/certs/revoked')],
    [[ofA], [ofB]],
  );
  assert.deepEqual(await listed(a, 'pki/certs/revocation-queue'), ['0b:ad']);

  clock.setNow(clock.now() + 2 * 3_600_000);
  const tidied = async (site: Site) => {
    await site.write('pki/tidy', {
      tidy_revocation_queue: true,
      tidy_cross_cluster_revoked_certs: true,
      safety_buffer: 1,
      revocation_queue_safety_buffer: 1,
    });
    await exchange();
    const status = await site.read('pki/tidy-status');
    return ['state', 'revocation_queue_deleted_count', 'cross_revoked_cert_deleted_count'].map((name) =>
      status.at(`data.${name}`),
    );
  };
  assert.deepEqual(await tidied(b), ['Finished', 0, 0]);
  assert.deepEqual(await tidied(a), ['Finished', 1, 1]);
  assert.deepEqual(
    [await onCrl(b, 'unified-crl'), await listed(b, 'pki/certs/revocation-queue')],
    [[ofB], []],
  );
});

test('with deltas a revocation is in the unified delta CRL, until the primary rotates the lists of all clusters', async () => {
  const { a, b, exchange } = await pki({ ...UNIFIED, enable_delta: true });
  assert.deepEqual(await onCrl(b, 'unified-crl'), []);
  const serial = await revoked(a);
  await exchange();
  const lists = async () => [await onCrl(b, 'unified-crl'), await onCrl(b, 'unified-crl/delta')];
  assert.deepEqual(await lists(), [[], [serial]]);
  await a.read('pki/crl/rotate');
  await exchange();
  assert.deepEqual(await lists(), [[serial], []]);
});

test('a revoked issuer is on the CRL of every cluster, and certificates name the cluster that issued them', async () => {
  const { regions, a, b } = await pki();
  const csr = (await a.write('pki/intermediate/generate/internal', { ...EC, common_name: 'Sub CA' })).text(
    'data.csr',
  );
  const signed = await a.write('pki/root/sign-intermediate', { csr, common_name: 'Sub CA' });
  const imported = await a.write('pki/intermediate/set-signed', {
    certificate: signed.text('data.certificate'),
  });
  await a.write('pki/config/urls', { enable_templating: true, ocsp_servers: '{{cluster_path}}/ocsp' });
  assert.deepEqual(await onCrl(b), []);
  await a.write(`pki/issuer/${imported.text('data.imported_issuers.0')}/revoke`);
  await regions.inStep(a, b);
  const serial = signed.text('data.serial_number');
  assert.deepEqual(
    [await onCrl(a), await onCrl(b), await ocsp(b, 'ocsp', a, serial)],
    [[serial], [serial], 'revoked'],
  );
  for (const site of [a, b])
    await site.write('pki/config/cluster', { path: `https://${site.name}.test/v1/pki` });
  for (const site of [a, b]) {
    const { infoAccess } = new X509Certificate(
      (await site.read(`pki/cert/${await issue(site)}`)).text('data.certificate'),
    );
    assert.match(String(infoAccess), new RegExp(`https://${site.name}.test/v1/pki/ocsp`));
  }

  const { uuid } = (await a.vault.core.store.read((tx) => mountAt(tx, 'mounts', 'pki/'))) ?? assert.fail();
  const message = {
    cluster: 'b',
    reports: [{ kind: 'revoked', serial: '../key', time: 1, notAfter: 2, list: '' }],
  };
  const call = b.vault.core.replication.performance.call(
    MOUNT_MESSAGE_CALL,
    { table: 'mounts', uuid, message },
    0,
  );
  await assert.rejects(regions.settle(call), /malformed revocation reports/);
});

test('a serial number that is longer than anybody types does not hold up the revocations after it', async () => {
  const { a, b, exchange } = await pki(UNIFIED);
  const { store } = b.vault.core;
  const mount = (await store.read((tx) => mountAt(tx, 'mounts', 'pki/'))) ?? assert.fail();
  const long = { kind: 'confirmed', serial: '0a'.repeat(70) } as const;
  await store.transact(async (tx) =>
    putJson(tx, mountPrefix({ ...mount, local: true }) + outboxKey(long), long),
  );
  const serial = await revoked(b);
  await exchange();
  assert.deepEqual(await onCrl(a, 'unified-crl'), [serial]);
  assert.deepEqual(
    (await engineKeys(b, 'local')).filter((key) => key.startsWith('outbox/')),
    [],
  );
});
