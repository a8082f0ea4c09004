import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Request } from '../../../model/logical/request.ts';
import { createInFlight } from './in-flight.ts';

const request = (id: string, headers = {}, listener = {}) =>
  ({ id, remoteAddress: '::1', headers, listener }) as Request;

test('exactly the requests in flight are shown, in whatever order they end', () => {
  const inFlight = createInFlight({ now: () => 0 });
  const works = new Map([...'abcde'].map((id) => [id, inFlight.enter(request(id))]));
  for (const id of 'becad') {
    inFlight.leave(works.get(id) ?? assert.fail());
    works.delete(id);
    assert.deepEqual(Object.keys(inFlight.list()).sort(), [...works.keys()]);
    assert.equal(inFlight.count(), works.size);
  }
});

test('a request shows the namespace of its listener and header', () => {
  const inFlight = createInFlight({ now: () => 0 });
  inFlight.enter(request('a', { 'x-vault-namespace': 'ops' }, { chroot: 'org/' }));
  assert.partialDeepStrictEqual(inFlight.list(), { a: { namespace: 'org/ops' } });
});
