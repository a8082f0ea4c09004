/** A node whose Merkle index has damaged pages starts and unseals, because only then can anybody repair it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SealedSite } from '../testing/seal-node.ts';

async function stoppedWithDamagedPages(): Promise<SealedSite> {
  const site = new SealedSite();
  await site.begin();
  await site.core.barrier.ledger.compact();
  await site.close();
  for (const path of site.disk.files.keys()) if (path.includes('pages-')) site.disk.bytesOf(path).fill(7);
  return site;
}

test('the start rebuilds the pages that it needs from intact data', async () => {
  const site = await stoppedWithDamagedPages();
  await site.start();
  assert.equal(site.logged('the Merkle tree is damaged and is being rebuilt'), 1);
  assert.equal((await site.unseal()).json['sealed'], false);
  assert.ok(await site.serves());
  assert.equal(site.core.barrier.ledger.integrity.isDamaged, false);
  await site.close();
});

test('when the data is damaged too, the node starts, and knows of the damage', async () => {
  const site = await stoppedWithDamagedPages();
  site.disk.tables.get('generations/1/data')?.durable.rows.set('shared/surplus', Uint8Array.of(1));
  await site.start();
  assert.equal((await site.unseal()).json['sealed'], false);
  assert.ok(await site.serves());
  const { isIndexLost, isSealed } = site.core.barrier.ledger.integrity;
  assert.deepEqual({ isIndexLost, isSealed }, { isIndexLost: true, isSealed: false });
  await site.close();
});
