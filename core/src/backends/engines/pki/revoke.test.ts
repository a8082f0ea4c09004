import assert from 'node:assert/strict';
import { createPrivateKey } from 'node:crypto';
import { test } from 'node:test';
import { EMPTY } from '../../../base/bytes.ts';
import { UNPACED } from '../../../base/pace.ts';
import { visitCrlEntries } from '../../../base/x509/write-crl.ts';
import { mountPrefix } from '../../../model/mounts/mount.ts';
import { findMount } from '../../../model/mounts/table.ts';
import { viewOf } from '../../../storage/barrier/view.ts';
import { HOUR_MS, pkiWorld, serialsOn } from '../../../testing/backends/pki.ts';
import { authorityOf, getCatalog, requireIssuer } from './catalog.ts';
import { listedKey } from './stored.ts';

test('a CRL shows each acknowledged revocation, while others revoke and read', async () => {
  const { issue, write, read, list } = await pkiWorld();
  await Promise.all(
    Array.from({ length: 8 }, async () => {
      const { serial_number } = await issue();
      await Promise.all([read('crl'), write('revoke', { serial_number })]);
      assert.ok(serialsOn(await read('crl')).includes(serial_number));
    }),
  );
  assert.deepEqual(serialsOn(await read('unified-crl')), await list('certs/revoked'));
  await write('config/crl', { disable: true });
  assert.deepEqual(serialsOn(await read('crl')), []);
});

test('readers share one CRL until it nears its end', async () => {
  const { read, ask, clock } = await pkiWorld();
  const [first, ...others] = await Promise.all([read('crl'), read('crl'), read('crl')]);
  await clock.advance(59 * HOUR_MS);
  assert.deepEqual([...others, await read('crl')], [first, first, first]);
  const headers = { 'if-modified-since': new Date(clock.now()).toUTCString() };
  assert.equal((await ask('read', 'crl', { headers })).status, 304);
  await clock.advance(2 * HOUR_MS);
  assert.equal((await ask('read', 'crl', { headers })).status, 200);
});

test('a delta lists the revocations that the complete CRL lacks', async () => {
  const { issue, write, read, clock } = await pkiWorld();
  const both = async () => [serialsOn(await read('crl')), serialsOn(await read('crl/delta'))];
  const [one, two] = [(await issue()).serial_number, (await issue()).serial_number];
  await write('config/crl', { auto_rebuild: true, enable_delta: true });
  await write('revoke', { serial_number: one });
  await read('crl/rotate-delta');
  assert.deepEqual(await both(), [[], [one]]);
  await read('crl/rotate');
  assert.deepEqual(await both(), [[one], []]);
  await write('revoke', { serial_number: two });
  await clock.advance(HOUR_MS / 4);
  assert.deepEqual(await both(), [[one], [two]]);
});

test('a CRL of several parts comes back from storage as it was built', async () => {
  const { node, read } = await pkiWorld();
  await node.core.store.transact(async (tx) => {
    const view = viewOf(tx, mountPrefix((await findMount(tx, 'pki/'))?.mount ?? assert.fail()));
    const list = authorityOf(requireIssuer(await getCatalog(view)));
    for (let n = 0; n < 1000; n++)
      view.put(listedKey(String(n).padStart(600, 'a'), { list, time: 0, notAfter: 0 }), EMPTY);
  });
  const built = await read('crl');
  const serials = new Set<bigint>();
  await visitCrlEntries(Buffer.from(built, 'base64'), UNPACED, ({ serial }) => serials.add(serial));
  assert.equal(serials.size, 1000);
  assert.equal((await read('crl/pem')).replace(/-----[^-]+-----|\n/g, ''), built);
});

test('only the true key revokes a certificate, also one that was never stored', async () => {
  const { issue, patch, write, read, refuses } = await pkiWorld();
  await patch('roles/web', { no_store: true });
  const [{ certificate, private_key, serial_number }, other] = [await issue(), await issue()];
  const [mine, theirs] = [private_key, other.private_key].map((key) =>
    createPrivateKey(key).export({ type: 'sec1', format: 'der' }),
  ) as [Buffer, Buffer];
  const mixed = Buffer.concat([theirs.subarray(0, -64), mine.subarray(-64)]).toString('base64');
  await refuses('revoke', { serial_number }, /not found/);
  await refuses('revoke-with-key', { certificate, private_key: other.private_key }, /does not match/);
  await refuses(
    'revoke-with-key',
    { certificate, private_key: private_key.replace(/\n[^-]+/, mixed) },
    /Error parsing key/,
  );
  await refuses(
    'revoke',
    { certificate: (await (await pkiWorld()).issue()).certificate },
    /unable to verify/,
  );
  await write('revoke-with-key', { certificate, private_key });
  assert.deepEqual(serialsOn((await read('cert/crl')).certificate), [serial_number]);
});

test('the revocation of a lease revokes its certificate', async () => {
  const { ask, patch, write, list } = await pkiWorld();
  await patch('roles/web', { generate_lease: true });
  const { lease_id, lease_duration, data } = (
    await ask('update', 'issue/web', { body: { common_name: 'a.example.com' } })
  ).body;
  await write('/sys/leases/revoke', { lease_id });
  assert.deepEqual([lease_duration, await list('certs/revoked')], [86_400, [data.serial_number]]);
});

test('an issuer signs given entries, and combines its own lists alone', async () => {
  const { write, refuses } = await pkiWorld();
  const listOf = async (...serials: string[]) =>
    (
      await write('issuer/root/sign-revocation-list', {
        revoked_certs: serials.map((serial_number) => ({ serial_number, revocation_time: 1e9 })),
      })
    ).crl;
  const { crl } = await write('issuer/root/resign-crls', {
    crls: [await listOf('01', '02'), await listOf('02', '03')],
  });
  assert.deepEqual(serialsOn(crl), ['01', '02', '03']);
  await refuses(
    'issuer/root/resign-crls',
    { crls: [await (await pkiWorld()).read('crl/pem')] },
    /not signed/,
  );
  await refuses(
    'issuer/root/sign-revocation-list',
    { revoked_certs: [{ serial_number: {} }] },
    /serial_number/,
  );
});

test('a CRL is not built with more entries than max_crl_entries', async () => {
  const { write, issue, read, ask } = await pkiWorld();
  await write('config/crl', { max_crl_entries: 1 });
  const revoke = async () => write('revoke', { serial_number: (await issue()).serial_number });
  await revoke();
  assert.equal(serialsOn(await read('crl')).length, 1);
  await revoke();
  assert.match((await ask('read', 'crl')).body.errors[0], /max_crl_entries \(1\)/);
  await write('config/crl', { max_crl_entries: -1 });
  assert.equal(serialsOn(await read('crl')).length, 2);
});

test('an issuer without a CRL is named when it loses it, at a revocation and at a rotation', async () => {
  const { issue, ask } = await pkiWorld();
  const { serial_number } = await issue();
  const warns = async (...request: Parameters<typeof ask>) =>
    /has no CRL/.test(JSON.stringify(await ask(...request)));
  assert.equal(await warns('read', 'crl/rotate'), false);
  assert.ok(await warns('update', 'issuer/default', { body: { usage: 'issuing-certificates' } }));
  assert.ok(await warns('update', 'revoke', { body: { serial_number } }));
  assert.ok(await warns('read', 'crl/rotate'));
});
