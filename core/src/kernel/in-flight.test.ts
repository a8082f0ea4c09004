import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Request } from '../logical/request.ts';
import { createInFlight } from './in-flight.ts';

test('exactly the requests at work are shown, in whatever order they end', () => {
  const inFlight = createInFlight({ now: () => 0 });
  const works = new Map(
    [...'abcde'].map((id) => [id, inFlight.enter({ id, remoteAddress: '::1' } as Request)]),
  );
  for (const id of 'becad') {
    inFlight.leave(works.get(id) ?? assert.fail());
    works.delete(id);
    assert.deepEqual(Object.keys(inFlight.shown()).sort(), [...works.keys()]);
    assert.equal(inFlight.count(), works.size);
  }
});
