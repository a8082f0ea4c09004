import assert from 'node:assert/strict';
import { test } from 'node:test';
import { certificatesPem, hasDamagedBlock, pem, pemBlocks, pemText } from './pem.ts';

const der = (tag: string, ...parts: string[]) =>
  tag + (parts.join('').length / 2).toString(16).padStart(2, '0') + parts.join('');
/** Without a length, as BER allows. */
const ber = (tag: string, ...parts: string[]) => `${tag}80${parts.join('')}0000`;
const base64 = (hex: string) => Buffer.from(hex, 'hex').toString('base64');
/** The fields that tell its place in a chain. */
const certificate = (issuer: string, subject: string) =>
  der('30', der('30', '020101', '3000', der('30', issuer), '3000', der('30', subject)));

test('a PKCS#7 bundle in DER or BER gives its certificates leaf first, then its CRLs', () => {
  const [leaf, middle, root] = [certificate('02', '03'), certificate('01', '02'), certificate('01', '01')];
  const wanted = [
    ...[leaf, middle, root].map((one) => ['CERTIFICATE', base64(one)]),
    ['X509 CRL', base64('3000')],
  ];
  for (const wrap of [der, ber]) {
    const signedData = wrap(
      '30',
      '020101',
      '3100',
      wrap('30'),
      wrap('a0', root, leaf, middle),
      wrap('a1', '3000'),
      '3100',
    );
    const bundle = wrap('30', '06092a864886f70d010702', wrap('a0', signedData));
    for (const text of [base64(bundle), pem('PKCS #7 SIGNED DATA', base64(bundle))]) {
      assert.deepEqual(pemBlocks(text).map(Object.values), wanted);
    }
    assert.equal(pemBlocks(certificatesPem(Buffer.from(bundle, 'hex'))).length, 3);
    for (let end = 0; end < bundle.length; end += 2)
      assert.deepEqual(pemBlocks(base64(bundle.slice(0, end))), []);
  }
});

test('a block without its first or last line is damaged', () => {
  const block = pem('CERTIFICATE', 'AAAA');
  const texts = [block + block, block + block.slice(5), block.slice(0, -9) + block];
  assert.deepEqual(texts.map(hasDamagedBlock), [false, true, true]);
});

const BLOCK = pem('CERTIFICATE', 'AAAA');
const utf16 = (text: string) => Buffer.from(text, 'utf16le');

test('a file may be UTF-8, or UTF-16 with a byte-order mark, and have CRLF or Latin-1 comments', () => {
  const windows = `\uFEFF# Zürich\r\n${BLOCK.replaceAll('\n', '\r\n')}`;
  const latin1 = Buffer.from(`# Zürich\n${BLOCK}\0`, 'latin1');
  for (const file of [Buffer.from(windows), utf16(windows), utf16(windows).swap16(), latin1])
    assert.equal(certificatesPem(file), BLOCK);
  assert.equal(certificatesPem(Buffer.from(certificate('00', 'ff'), 'hex')), '');
});

test('a block in another encoding than that of the byte-order mark is refused, not guessed or skipped', () => {
  for (const file of [
    utf16(BLOCK),
    utf16(BLOCK).swap16(),
    Buffer.concat([Buffer.from(BLOCK), utf16(`\uFEFF${BLOCK}`)]),
    Buffer.concat([utf16(`\uFEFF${BLOCK}`), Buffer.from(BLOCK)]),
  ])
    assert.throws(
      () => pemText(file, 'ca.pem'),
      /ca\.pem is neither UTF-8 nor UTF-16 with a byte-order mark/,
    );
});
