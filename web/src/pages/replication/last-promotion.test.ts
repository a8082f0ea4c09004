import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseDr } from '../../cluster/facts.ts';
import { costText } from './last-promotion.ts';

test('nothing is said to be lost or saved before the old primary is back, and then where its writes are', () => {
  for (const [told, text] of [
    [{ planned: true }, 'No data was lost.'],
    [{ known_lost_records: 0 }, 'Data loss is unknown until the former primary is back.'],
    [
      { known_lost_records: 2, stranded_records: null },
      'Data loss is unknown until the former primary is back, at least 2 writes.',
    ],
    [{ known_lost_records: 0, stranded_records: 0 }, 'No data was lost.'],
    [
      { known_lost_records: 0, stranded_records: 1 },
      'The former primary is back, and has 1 write that this cluster lacks.',
    ],
    [
      { stranded_records: 2, stranded_records_kept: 0 },
      'The former primary is back. It had 2 writes that this cluster lacked, since dropped.',
    ],
  ] as const) {
    const { last_promotion: lastPromotion } = parseDr({ mode: 'primary', last_promotion: told });
    assert.equal(lastPromotion && costText(lastPromotion), text);
  }
});
