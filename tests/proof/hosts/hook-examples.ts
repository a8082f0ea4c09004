/** What every example in docs/hooks promises. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { runHook } from '../../../server/src/hooks/testing/configured.ts';
import { ROOT } from '../../../tools/layers.ts';

export const example = (name: string): string => join(ROOT, 'docs/hooks', name);

/** Later than any real event of a test. */
const BEGAN_MS = Date.UTC(2100, 0);

/** `stanzaOf` gives the hook of a site, and `leadsTo` the site that has the traffic. */
export async function followsTheHighestEpoch(
  stanzaOf: (site: string) => string,
  leadsTo: () => Promise<string>,
): Promise<void> {
  const began = (ms: number, restored = false) => ({ epoch_time_ms: BEGAN_MS + ms, restored });
  for (const [site, type, epoch, origin, isAccepted, primary] of [
    ['a', 'dr.promote', 9, began(9), true, 'a'],
    ['b', 'dr.promote', 10, began(10), true, 'b'],
    // A node that has not opened its journal yet.
    ['a', 'test', 10, {}, true, 'b'],
    ['a', 'dr.promote', 9, began(11), false, 'b'],
    ['a', 'test', 10, began(10), true, 'b'],
    ['a', 'test', 9, began(9), false, 'b'],
    ['a', 'dr.promote', 2, began(2, true), false, 'b'],
    ['a', 'dr.promote', 2, began(20, true), true, 'a'],
    ['a', 'dr.promote', 2, began(20, true), true, 'a'],
    ['b', 'dr.promote', 10, began(10), false, 'a'],
    ['b', 'dr.promote', 3, began(21), true, 'b'],
  ] as const) {
    const { error, output } = await runHook(stanzaOf(site), { type, epoch, cluster_id: site, ...origin });
    assert.equal(error === null, isAccepted, `${type} ${epoch}: ${output}`);
    if (!isAccepted) assert.match(output, /rejected: .* epoch (10|2) /);
    assert.equal(await leadsTo(), primary);
  }
}
