import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DR, type Site, Sites } from '../../../testing/sites.ts';
import { keysCheck } from './keys-check.ts';

async function ceremony(site: Site, path: string, token?: string): Promise<void> {
  const nonce = (await site.write(`${path}/attempt`, {}, token)).at('nonce');
  await site.write(`${path}/update`, { nonce, key: site.keys.unseal }, token);
}

async function rekey(site: Site, require_verification: boolean): Promise<void> {
  const begun = await site.write('sys/rekey/init', {
    secret_shares: 1,
    secret_threshold: 1,
    require_verification,
  });
  const made = await site.write('sys/rekey/update', { nonce: begun.at('nonce'), key: site.keys.unseal });
  site.keys.unseal = made.text('keys.0');
  if (require_verification)
    await site.write('sys/rekey/verify', { nonce: made.at('verification_nonce'), key: site.keys.unseal });
}

test('new shares warn until a quorum has used them on either cluster, and stop no promotion', async () => {
  const { sites, a, b } = await Sites.pair();
  const state = async () => {
    await sites.inSync(a, b);
    return (await b.vault.core.replication.readiness()).checks.find(({ name }) => name === 'keys')?.state;
  };
  assert.equal(await state(), 'go');
  await b.vault.core.replication.storeOperationToken('operation');
  for (const prove of [
    () => sites.settle(rekey(a, true)),
    () => ceremony(a, 'sys/generate-root'),
    () => ceremony(b, `${DR}/secondary/generate-operation-token`, 'operation'),
    () => b.vault.core.seal.seal().then(() => b.write('sys/unseal', { key: b.keys.unseal })),
  ]) {
    await sites.settle(rekey(a, false));
    assert.equal(await state(), 'warn');
    await prove();
    assert.equal(await state(), 'go');
  }
  await sites.settle(rekey(a, false));
  await sites.part(a, b);
  assert.doesNotMatch((await sites.settle(b.operate('promote'))).text('warnings'), /quorum/);
});

test('a use of the shares counts for half a year, also with an operation token', () => {
  const after = (days: number) =>
    keysCheck({ seal: { shares: 5, threshold: 3 }, quorumTime: 0, hasToken: true }, days * 86_400_000);
  assert.deepEqual([after(183).state, after(184).state], ['go', 'warn']);
  assert.match(after(184).reason, /184 days ago.*3 of 5 key shares/);
});
