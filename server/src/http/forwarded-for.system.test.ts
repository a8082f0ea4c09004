import assert from 'node:assert/strict';
import { test } from 'node:test';
import { messageOf } from '@holdfast/api/values';
import { certify } from '@holdfast/core/base/x509/testing/authority';
import { clientAddress } from './forwarded-for.ts';
import { exchange, listenerConfig, openEdge } from './testing/edge.ts';

function ask(
  settings: Readonly<Record<string, unknown>>,
  socket: string,
  headers: readonly string[] | undefined,
): string {
  const config = listenerConfig(settings).forwardedFor;
  try {
    const { address, forwarded } = clientAddress(config, socket, headers);
    return `${address} ${forwarded ? 'forwarded' : 'direct'}`;
  } catch (error) {
    return messageOf(error);
  }
}

const PROXIES = { x_forwarded_for_authorized_addrs: '10.0.0.0/8,192.0.2.7,2001:db8::/32' };
const LENIENT = {
  ...PROXIES,
  x_forwarded_for_reject_not_present: false,
  x_forwarded_for_reject_not_authorized: 'false',
};
const NOT_PRESENT = 'missing x-forwarded-for header and configured to reject when not present';
const NOT_AUTHORIZED =
  'client address not authorized for x-forwarded-for and configured to reject connection';

test('the client address, by configuration, socket and header', () => {
  const rows: readonly (readonly [
    Readonly<Record<string, unknown>>,
    string,
    readonly string[] | undefined,
    string,
  ])[] = [
    [{}, '10.1.1.1', ['203.0.113.9'], '10.1.1.1 direct'],
    [PROXIES, '10.1.1.1', ['203.0.113.9'], '203.0.113.9 forwarded'],
    [PROXIES, '::ffff:10.1.1.1', ['203.0.113.9'], '203.0.113.9 forwarded'],
    [PROXIES, '192.0.2.7', ['203.0.113.9'], '203.0.113.9 forwarded'],
    [PROXIES, '2001:db8::1', ['203.0.113.9'], '203.0.113.9 forwarded'],
    [PROXIES, '10.1.1.1', ['198.51.100.1, 203.0.113.9'], '203.0.113.9 forwarded'],
    [PROXIES, '10.1.1.1', ['198.51.100.1', '203.0.113.9'], '203.0.113.9 forwarded'],
    [
      { ...PROXIES, x_forwarded_for_hop_skips: 1 },
      '10.1.1.1',
      ['198.51.100.1, 203.0.113.9'],
      '198.51.100.1 forwarded',
    ],
    [
      { ...PROXIES, x_forwarded_for_hop_skips: 2 },
      '10.1.1.1',
      ['198.51.100.1, 203.0.113.9'],
      'malformed x-forwarded-for configuration or request, hops to skip (2) would skip before earliest chain link (chain length 2)',
    ],
    [PROXIES, '10.1.1.1', undefined, NOT_PRESENT],
    [PROXIES, '192.0.2.8', ['203.0.113.9'], NOT_AUTHORIZED],
    [PROXIES, '2001:db9::1', ['203.0.113.9'], NOT_AUTHORIZED],
    [LENIENT, '10.1.1.1', undefined, '10.1.1.1 direct'],
    [LENIENT, '192.0.2.8', ['203.0.113.9'], '192.0.2.8 direct'],
    [LENIENT, '10.1.1.1', ['203.0.113.9'], '203.0.113.9 forwarded'],
  ];
  for (const [settings, socket, headers, wanted] of rows) {
    assert.equal(ask(settings, socket, headers), wanted, JSON.stringify([settings, socket, headers]));
  }
});

test('a header that is not trusted does not reach the handler', async () => {
  const headers = ['X-Forwarded-For: 203.0.113.9'];
  await using edge = await openEdge({ settings: LENIENT });
  await exchange(edge.port, 'GET', '/v1/a', { headers });
  assert.equal(edge.requests[0]?.remoteAddress, '127.0.0.1');
  assert.equal(edge.requests[0]?.headers['x-forwarded-for'], undefined);

  await using trusting = await openEdge({ settings: { x_forwarded_for_authorized_addrs: ['127.0.0.1'] } });
  await exchange(trusting.port, 'GET', '/v1/a', { headers });
  assert.equal(trusting.requests[0]?.remoteAddress, '203.0.113.9');
  assert.equal(trusting.requests[0]?.headers['x-forwarded-for'], '203.0.113.9');
});

test('a trusted proxy passes the certificate of its client on, in every usual form', async () => {
  const leaf = await certify('CN=leaf');
  const settings = { ...LENIENT, x_forwarded_for_client_cert_header: 'Client-Cert' };
  await using edge = await openEdge({
    settings: { ...settings, x_forwarded_for_authorized_addrs: '127.0.0.1' },
  });
  const base64 = Buffer.from(leaf.der).toString('base64');
  const passed = async (value: string | undefined, from = 'X-Forwarded-For: 203.0.113.9') => {
    const headers = [from, ...(value === undefined ? [] : [`Client-Cert: ${value}`])];
    const answer = await exchange(edge.port, 'GET', '/v1/a', { headers });
    if (answer?.status !== 200) return answer?.body;
    return edge.requests.at(-1)?.clientCertificates?.map((der) => Buffer.from(der).toString('base64'));
  };
  for (const form of [
    base64,
    `:${base64}:`,
    encodeURIComponent(leaf.pem),
    encodeURIComponent(base64),
    leaf.pem.replaceAll('\n', ' '),
  ]) {
    assert.deepEqual(await passed(form), [base64], form);
  }
  assert.deepEqual(await passed(`${base64},${base64}`), [base64, base64]);
  assert.deepEqual(await passed(undefined), []);
  assert.match(String(await passed('<none>')), /the header client-cert contains no certificate/);
  assert.equal(await passed(base64, 'X-Other: 1'), undefined);
});

test("the handler gets the client's port if the proxy has written it", async () => {
  await using edge = await openEdge({ settings: { x_forwarded_for_authorized_addrs: '127.0.0.1' } });
  await exchange(edge.port, 'GET', '/v1/a', { headers: ['X-Forwarded-For: [2001:db8::1]:7'] });
  assert.deepEqual([edge.requests[0]?.remoteAddress, edge.requests[0]?.remotePort], ['2001:db8::1', 7]);
});

test('a certificate that nginx has folded over several lines is refused with the remedy', async () => {
  await using edge = await openEdge();
  const folded = (await certify('CN=leaf')).pem.trim().replaceAll('\n', '\n\t');
  const answer = await exchange(edge.port, 'GET', '/v1/a', { headers: [`X-Cert: ${folded}`] });
  assert.equal(answer?.status, 400);
  assert.match(answer.body, /in nginx, use \$ssl_client_escaped_cert/);
  assert.deepEqual(edge.requests, []);
});
