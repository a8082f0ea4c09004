/** Backups and drills of the clusters of a performance replication set. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createRootToken } from '@holdfast/core/model/tokens/create';
import { tokenDeps } from '@holdfast/core/requests/kernel/core';
import { until } from '../../../../tools/cluster/node.ts';
import { DR, OPERATION_TOKEN, type Site, sites } from '../testing/sites.ts';

const PERFORMANCE = 'sys/replication/performance';

async function rootTokenOf({ vault: { core } }: Site): Promise<string> {
  return core.store.transact((tx) => createRootToken(tx, tokenDeps(core)));
}

test('restore tests, drills and point-in-time recovery work on a primary and on a secondary', async (t) => {
  const world = sites(t);
  const unwrapAt = (site: Site) => ({
    unwrapAtPrimary: ({ token }: { readonly token: string }) =>
      site.call('POST', 'sys/wrapping/unwrap', {}, token),
  });
  const a = await world.start('a');
  const b = await world.start('b', unwrapAt(a));
  await a.call('POST', `${PERFORMANCE}/primary/enable`);
  const { wrap_info } = await a.call('POST', `${PERFORMANCE}/primary/secondary-token`, { id: 'b' });
  await b.call('POST', `${PERFORMANCE}/secondary/enable`, { token: wrap_info.token });
  b.keys.token = await rootTokenOf(b);
  const arrives = (value: string) =>
    until(
      `${value} arrives`,
      async () => (await b.call('GET', 'secret/app').catch(() => ({}))).value === value,
    );
  await a.call('POST', 'secret/app', { value: 'first' });
  await arrives('first');

  for (const site of [a, b]) {
    await site.configure();
    await site.task('run');
    assert.partialDeepStrictEqual((await site.task('verify')).proof, { passed: true, error: '' });

    const dr = await world.start(`dr-of-${site === a ? 'a' : 'b'}`, unwrapAt(site));
    await site.call('POST', `${DR}/primary/enable`);
    const made = await site.call('POST', `${DR}/primary/secondary-token`, { id: 'dr' });
    await dr.call('POST', `${DR}/secondary/enable`, { token: made.wrap_info.token });
    await until('DR streams', async () => (await dr.call('GET', `${DR}/status`)).state === 'stream-wals');
    await dr.vault.core.replication.storeOperationToken(OPERATION_TOKEN);
    // A copy that dialled would report the refusal as its problem.
    const checks = [
      { path: 'secret/app', expect: { 'data.value': 'first' } },
      {
        path: `${PERFORMANCE}/status`,
        expect: { 'data.mode': site === a ? 'primary' : 'secondary', 'data.problem': null },
      },
    ];
    const { id } = await dr.call(
      'POST',
      `${DR}/drill/start`,
      { checks, token: site.keys.token },
      OPERATION_TOKEN,
    );
    await dr.vault.core.drills.stopped();
    const { record } = await dr.call('GET', `${DR}/drill/record/${id}`, {}, OPERATION_TOKEN);
    assert.partialDeepStrictEqual(record, { passed: true, error: '' });
  }

  const moment = world.pass();
  await a.call('POST', 'secret/app', { value: 'mistake' });
  await arrives('mistake');
  await a.call('POST', `${DR}/backup/restore`, { name: 'main', time: moment });
  await arrives('first');
});
