import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type ProxyHeader, readProxyHeader } from './proxy-header.ts';

function fromHex(hex: string): Buffer {
  return Buffer.from(hex.replaceAll(' ', ''), 'hex');
}

const SIGNATURE = '0d0a0d0a 000d0a51 5549540a';
const V4 = `${SIGNATURE} 21 11 000c c6336401 0a000001 c35a 2008`;
const V6 = `${SIGNATURE} 21 21 0024 20010db8000000000000000000000009 00000000000000000000000000000001 c35a 2008`;

function present(length: number, address?: string, port = 50_010): ProxyHeader {
  return { kind: 'present', length, client: address === undefined ? undefined : { address, port } };
}

test('classifies the first bytes of a connection', () => {
  const rows: readonly (readonly [string | Buffer, ProxyHeader])[] = [
    ['PROXY TCP4 198.51.100.1 10.0.0.1 50010 8200\r\nGET /', present(45, '198.51.100.1')],
    ['PROXY TCP6 2001:db8::9 ::1 50010 8200\r\n', present(39, '2001:db8::9')],
    ['PROXY UNKNOWN\r\n', present(15)],
    ['PROXY UNKNOWN ffff::1 ffff::2 1 2\r\nGET', present(35)],
    [fromHex(V4), present(28, '198.51.100.1')],
    [fromHex(`${V4} 474554`), present(28, '198.51.100.1')],
    [fromHex(V6), present(52, '2001:db8::9')],
    // With an additional HAProxy field, here its checksum.
    [fromHex(V4.replace('000c', '0013').concat('03 0004 00000000')), present(35, '198.51.100.1')],
    // A health check, an unknown family, a unix socket.
    [fromHex(`${SIGNATURE} 20 00 0000`), present(16)],
    [fromHex(`${SIGNATURE} 21 00 0000`), present(16)],
    [fromHex(`${SIGNATURE} 21 31 00d8 ${'00'.repeat(216)}`), present(232)],
    ['GET /v1/sys/health HTTP/1.1\r\n', { kind: 'absent' }],
    ['PROPFIND / HTTP/1.1\r\n', { kind: 'absent' }],
    ['\r\nGET / HTTP/1.1\r\n', { kind: 'absent' }],
    [fromHex('16030100'), { kind: 'absent' }],
    ['PROXY TCP4 198.51.100.1 10.0.0.1 50010\r\n', { kind: 'malformed' }],
    ['PROXY TCP4 2001:db8::9 ::1 50010 8200\r\n', { kind: 'malformed' }],
    ['PROXY TCP4 198.51.100.1 10.0.0.1 65536 8200\r\n', { kind: 'malformed' }],
    ['PROXY TCP4 somewhere 10.0.0.1 50010 8200\r\n', { kind: 'malformed' }],
    ['PROXY UDP4 198.51.100.1 10.0.0.1 50010 8200\r\n', { kind: 'malformed' }],
    [`PROXY UNKNOWN ${'f'.repeat(100)}\r\n`, { kind: 'malformed' }],
    [fromHex(`${SIGNATURE} 31 11 000c`), { kind: 'malformed' }],
    [fromHex(`${SIGNATURE} 21 11 0004 c6336401`), { kind: 'malformed' }],
    [fromHex(`${SIGNATURE} 21 11 ffff`), { kind: 'malformed' }],
  ];
  for (const [bytes, wanted] of rows) {
    assert.deepEqual(readProxyHeader(Buffer.from(bytes)), wanted, String(bytes));
  }
});

test('every prefix of a header waits for the rest', () => {
  const line = Buffer.from('PROXY TCP4 198.51.100.1 10.0.0.1 50010 8200\r\n');
  for (const header of [line, fromHex(V4), fromHex(V6)]) {
    for (let length = 0; length < header.length; length++) {
      assert.deepEqual(readProxyHeader(header.subarray(0, length)), { kind: 'partial' }, `${length} bytes`);
    }
  }
});
