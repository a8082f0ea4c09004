/** A move of the mount ends the leases of certificates, and revokes none that nobody asked for. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { REVOCATION_LEASES_INLINE_MAX } from '../../../base/limits.ts';
import { EC, WEB } from '../../../testing/backends/pki.ts';
import { Regions } from '../../../testing/regions.ts';
import { PERFORMANCE, type Site } from '../../../testing/sites.ts';

const MANY = REVOCATION_LEASES_INLINE_MAX + 20;

async function mounted() {
  const sites = new Regions();
  const a = await sites.add('a');
  await a.write('sys/namespaces/team');
  await a.write('sys/mounts/pki', { type: 'pki' });
  await a.write('pki/root/generate/internal', { ...EC, common_name: 'Root', ttl: '700h' });
  await a.write('pki/roles/web', { ...WEB, generate_lease: true });
  return { sites, a };
}

async function issue(site: Site, count: number, token?: string) {
  const issued = [];
  while (issued.length < count) {
    const answer = await site.write('pki/issue/web', { common_name: 'a.example.com', ttl: '24h' }, token);
    issued.push({ leaseId: answer.text('lease_id'), serial: answer.text('data.serial_number') });
  }
  return issued;
}

/** Waits for the expiry job to end the leases, and counts the revoked certificates. */
async function revoked(sites: Regions, site: Site, mount: string, issued: readonly { serial: string }[]) {
  await sites.env.clock.advance(30_000);
  assert.equal((await site.send('list', 'sys/leases/lookup/pki/issue/web/')).status, 404);
  let count = 0;
  for (const { serial } of issued)
    if ((await site.read(`${mount}/cert/${serial}`)).at('data.revocation_time') !== 0) count += 1;
  return count;
}

for (const to of ['web', 'team/web']) {
  test(`certificates stay valid when their mount moves to ${to}`, async () => {
    const { sites, a } = await mounted();
    const issued = await issue(a, MANY);
    await sites.settle(a.write('sys/remount', { from: 'pki', to }));
    assert.equal(await revoked(sites, a, to, issued), 0);
    await a.write(`${to}/revoke`, { serial_number: issued[0]?.serial });
    assert.equal(await revoked(sites, a, to, issued), 1);
  });

  test(`a move to ${to} cancels no revocation of a lease, a token or a prefix`, async () => {
    const { sites, a } = await mounted();
    const token = (await a.write('auth/token/create')).text('auth.client_token');
    const ofPrefix = await issue(a, 2 * MANY);
    await sites.env.clock.advance(1000);
    await a.write('sys/leases/revoke-prefix/pki/issue', { sync: false });
    const others = [...(await issue(a, 2, token)), ...(await issue(a, 1))];
    await a.write('sys/leases/revoke', { lease_id: others.at(-1)?.leaseId, sync: false });
    await a.write('auth/token/revoke', { token });
    await sites.settle(a.write('sys/remount', { from: 'pki', to }));
    const issued = [...ofPrefix, ...others];
    assert.equal(await revoked(sites, a, to, issued), issued.length);
  });
}

test('so do those that a performance secondary has issued', async () => {
  const { sites, a } = await mounted();
  const b = await sites.add('b');
  await sites.settle(a.write(`${PERFORMANCE}/primary/enable`));
  await sites.join(a, b);
  const issued = await sites.settle(issue(b, 2));
  await sites.settle(a.write('sys/remount', { from: 'pki', to: 'web' }));
  assert.equal(await revoked(sites, b, 'web', issued), 0);
});
