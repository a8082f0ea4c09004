/** What every example in docs/hooks promises. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { runHook } from '../../server/src/hooks/testing/configured.ts';
import { ROOT } from '../../tools/layers.ts';

export const example = (name: string): string => join(ROOT, 'docs/hooks', name);

/** `stanzaOf` gives the hook of a site, and `leadsTo` the site that has the traffic. */
export async function followsTheHighestEpoch(
  stanzaOf: (site: string) => string,
  leadsTo: () => Promise<string>,
): Promise<void> {
  for (const [site, type, epoch, isAccepted, primary] of [
    ['a', 'dr.promote', 9, true, 'a'],
    ['b', 'dr.promote', 10, true, 'b'],
    ['b', 'dr.promote', 10, true, 'b'],
    ['a', 'dr.promote', 9, false, 'b'],
    ['a', 'test', 11, true, 'b'],
  ] as const) {
    const { error, output } = await runHook(stanzaOf(site), { type, epoch, cluster_id: site });
    assert.equal(error === null, isAccepted, output);
    if (!isAccepted) assert.match(output, /rejected: .* epoch 10/);
    assert.equal(await leadsTo(), primary);
  }
}
