import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EC, HOUR_MS, pkiWorld, serialsOn } from '../../../testing/backends/pki.ts';
import { tidied } from '../../../testing/backends/pki-tidied.ts';

const ALL = {
  tidy_cert_store: true,
  tidy_revoked_certs: true,
  tidy_expired_issuers: true,
  tidy_cert_metadata: true,
  safety_buffer: '2h',
  issuer_safety_buffer: '2h',
};

test('tidy removes what expired before its safety buffer, and nothing else', async () => {
  const world = await pkiWorld();
  const { issue, write, read, list, clock, root } = world;
  await write('root/rotate/internal', { ...EC, ttl: '1h' });
  const [old, recent] = [await issue({ ttl: '1h', cert_metadata: 'aGk=' }), await issue({ ttl: '3h' })];
  for (const { serial_number } of [old, recent]) await write('revoke', { serial_number });
  assert.equal(serialsOn(await read('crl')).length, 2);
  await clock.advance(4 * HOUR_MS);
  await write('tidy', ALL);
  const status = await tidied(world);
  assert.deepEqual(
    [
      status.state,
      status.cert_store_deleted_count,
      status.revoked_cert_deleted_count,
      status.cert_metadata_deleted_count,
    ],
    ['Finished', 2, 1, 1],
  );
  assert.deepEqual(await list('certs'), [root.serial_number, recent.serial_number].sort());
  assert.deepEqual(
    [serialsOn(await read('crl')), await list('issuers')],
    [[recent.serial_number], [root.issuer_id]],
  );
});

test('the next active node resumes a run, until it is cancelled', async () => {
  const world = await pkiWorld();
  await world.issue();
  await world.write('tidy', { ...ALL, pause_duration: '1h' });
  for (const checked of [1, 2]) {
    await world.clock.advance(HOUR_MS);
    assert.equal((await tidied(world)).message, `Tidying: ${checked} entries checked`);
  }
  await world.write('tidy-cancel');
  assert.equal((await tidied(world)).state, 'Cancelled');
});

test('automatic tidy waits for its interval, and for the backoff after a start', async () => {
  const world = await pkiWorld();
  await world.issue({ ttl: '1h' });
  await world.write('config/auto-tidy', { ...ALL, enabled: true, maintain_stored_certificate_counts: true });
  assert.equal((await tidied(world)).current_cert_store_count, 2);
  await world.clock.advance(13 * HOUR_MS);
  assert.equal((await tidied(world)).state, 'Inactive');
  await world.write('config/auto-tidy', { min_startup_backoff_duration: 0, max_startup_backoff_duration: 0 });
  assert.equal((await tidied(world)).current_cert_store_count, 1);
});
