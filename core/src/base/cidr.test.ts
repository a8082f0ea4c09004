import assert from 'node:assert/strict';
import { test } from 'node:test';
import { callerNetwork, inRanges, isCidr, shortRange, withinAny } from './cidr.ts';

test('an address matches exactly the ranges that hold it', () => {
  const rows: [string, string, boolean][] = [
    ['10.1.2.3', '10.0.0.0/8', true],
    ['11.1.2.3', '10.0.0.0/8', false],
    ['127.0.0.1', '127.0.0.1', true],
    ['127.0.0.2', '127.0.0.1/32', false],
    ['::ffff:10.0.0.1', '10.0.0.0/30', true],
    ['2001:db8::1', '2001:db8::/32', true],
    ['2001:db9::1', '2001:db8::/32', false],
    ['1.2.3.4', '0.0.0.0/0', true],
    ['::1', '0.0.0.0/0', false],
    ['nonsense', '0.0.0.0/0', false],
    ['1.2.3.4', 'nonsense', false],
    ['1.2.3.256', '0.0.0.0/0', false],
  ];
  for (const [address, range, expected] of rows)
    assert.equal(inRanges(address, [range]), expected, `${address} ${range}`);
});

test('an invalid range is refused', () => {
  for (const bad of [
    '',
    '1.2.3',
    '1.2.3.4/33',
    '::/129',
    '1.2.3.4/8/9',
    ':::',
    '1.2.3.4/x',
    'g::1',
    '1.2.3.4:80',
  ])
    assert.equal(isCidr(bad), false, bad);
});

test('a range lies within others when they hold all of it', () => {
  for (const [range, within, expected] of [
    ['10.1.0.0/16', ['10.0.0.0/8'], true],
    ['10.0.0.0/8', ['10.1.0.0/16'], false],
    ['10.1.2.3', ['192.168.0.0/16', '10.1.2.3/32'], true],
    ['10.1.2.3', ['10.1.2.4'], false],
    ['10.0.0.0/8', ['10.0.0.0/9', '10.128.0.0/9'], false],
    ['2001:db8::/48', ['2001:db8::/32'], true],
    ['2001:db8::/32', ['0.0.0.0/0'], false],
    ['10.1.2.3/32', ['10.1.2.3:80'], true],
    ['10.1.2.2/31', ['10.1.2.3:80'], false],
    ['nonsense', ['0.0.0.0/0'], false],
    ['10.0.0.0/8', ['nonsense'], false],
    ['10.0.0.0/8', [], false],
  ] as const) {
    assert.equal(withinAny(within)(range), expected, `${range} in ${within.join(', ')}`);
  }
});

test('a single address is shown without its length', () => {
  const ranges = ['10.0.0.0/8', '10.1.2.3/32', '10.1.2.3', '::1/128', '2001:db8::/32', 'nonsense/32'];
  const shown = ['10.0.0.0/8', '10.1.2.3', '10.1.2.3', '::1', '2001:db8::/32', 'nonsense/32'];
  assert.deepEqual(ranges.map(shortRange), shown);
});

test('a range is within a list exactly when one range of the list has both of its ends', () => {
  const all = [29, 30, 31, 32].flatMap((length) =>
    Array.from({ length: 8 }, (_, n) => {
      const hosts = 2 ** (32 - length) - 1;
      return { text: `0.0.0.${n}/${length}`, ends: [`0.0.0.${n & ~hosts}`, `0.0.0.${n | hosts}`] };
    }),
  );
  for (const one of all) {
    for (const other of all) {
      const list = [one.text, '::/0', other.text, 'invalid'];
      const isWithin = withinAny(list);
      for (const { text, ends } of all) {
        const expected = list.some((range) => ends.every((end) => inRanges(end, [range])));
        assert.equal(isWithin(text), expected, `${text} in ${list}`);
      }
    }
  }
});

test('the addresses of one IPv6 network are one caller, and IPv4 addresses are not', () => {
  const callers = (...addresses: string[]) => new Set(addresses.map(callerNetwork)).size;
  assert.equal(callers('2001:db8::1', '2001:db8:0:0:1::', '2001:db8::a:b:c:d'), 1);
  assert.equal(callers('2001:db8::1', '2001:db8:0:1::1'), 2);
  assert.equal(callers('10.0.0.1', '10.0.0.2', '::ffff:10.0.0.3', '::ffff:10.0.0.4'), 4);
});
