import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clientAddress } from './forwarded-for.ts';
import { listenerConfig } from './testing/edge.ts';

function clientIn(lines: readonly string[], hops = 0): string {
  const { forwardedFor } = listenerConfig({
    x_forwarded_for_authorized_addrs: '10.0.0.1',
    x_forwarded_for_hop_skips: hops,
  });
  const { address, port } = clientAddress(forwardedFor, '10.0.0.1', lines);
  return port === undefined ? address : `${address} port ${port}`;
}

test('an entry of X-Forwarded-For may have a port, brackets or a mapped address', () => {
  const rows = {
    '192.0.2.1': '192.0.2.1',
    '192.0.2.1:50123': '192.0.2.1 port 50123',
    '2001:db8::1': '2001:db8::1',
    '2001:db8::1:443': '2001:db8::1:443',
    '::1': '::1',
    '[2001:db8::1]': '2001:db8::1',
    '[2001:db8::1]:50123': '2001:db8::1 port 50123',
    '::ffff:192.0.2.1': '192.0.2.1',
    '[::ffff:192.0.2.1]:50123': '192.0.2.1 port 50123',
  };
  for (const [entry, wanted] of Object.entries(rows)) {
    assert.equal(clientIn([`198.51.100.1, ${entry}`]), wanted);
    assert.equal(clientIn(['198.51.100.1', entry]), wanted);
    // Google adds the address of its load balancer.
    assert.equal(clientIn([`198.51.100.1,${entry},203.0.113.1`], 1), wanted);
  }
});

test('an entry that is no address is unknown, and neither an earlier entry nor the proxy stands in for it', () => {
  for (const entry of [
    'unknown',
    'unix:',
    '_hidden',
    'example.com:443',
    ':443',
    '192.0.2.1:65536',
    '192.0.2',
  ])
    assert.equal(clientIn([`198.51.100.1, ${entry}`]), 'unknown', entry);
  assert.throws(() => clientIn(['198.51.100.1,']), /malformed x-forwarded-for/);
});
