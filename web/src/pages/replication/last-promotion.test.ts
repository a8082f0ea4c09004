import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseDr } from '../../cluster/facts.ts';
import { costText } from './last-promotion.ts';

test('nothing is said to be lost or saved before the old primary is back, and then where its writes are', () => {
  for (const [told, text] of [
    [{ planned: true }, 'Nothing was lost.'],
    [{ known_lost_records: 0 }, 'The loss is unknown until the old primary is back.'],
    [
      { known_lost_records: 2, stranded_records: null },
      'The loss is unknown until the old primary is back, at least 2 writes.',
    ],
    [{ known_lost_records: 0, stranded_records: 0 }, 'Nothing was lost.'],
    [
      { known_lost_records: 0, stranded_records: 1 },
      'The old primary is back, and keeps 1 write that this cluster lacks.',
    ],
    [
      { stranded_records: 2, stranded_records_kept: 0 },
      'The old primary is back. It kept 2 writes that this cluster lacked; they were dropped since.',
    ],
  ] as const) {
    const { lastPromotion } = parseDr({ mode: 'primary', last_promotion: told });
    assert.equal(lastPromotion && costText(lastPromotion), text);
  }
});
