import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Probes, RESPONSE_VALID_MS } from './probes.ts';

const RESPONSE = Buffer.from(
  'HTTP/1.1 200 OK\r\n\r\n{"OK":true,"Now":"2026-01-01T01:00:00.123456789+01:00"}\n',
);
const SENT = Date.UTC(2026, 0, 1);

test('a real response is reused for the probes of a few minutes', () => {
  let ms = 0;
  const probes = new Probes({ now: () => SENT + ms, monotonic: () => ms });
  assert.equal(probes.localResponse(), undefined);
  probes.recordResponse(RESPONSE);
  ms = 4000;
  assert.match(probes.localResponse() ?? '', /\r\n\r\n\{"OK":true,"Now":"2026-01-01T00:00:04.000Z"\}$/);
  ms = RESPONSE_VALID_MS;
  assert.equal(probes.localResponse(), undefined);
});

test('every probe reaches a member whose clock differs, or whose response is not understood', () => {
  for (const [driftMs, response] of [
    [2000, RESPONSE],
    [-2000, RESPONSE],
    [0, Buffer.from('HTTP/1.1 404 Not Found\r\n\r\n')],
  ] as const) {
    const probes = new Probes({ now: () => SENT + driftMs, monotonic: () => 0 });
    probes.recordResponse(response);
    assert.equal(probes.localResponse(), undefined);
  }
});
