import assert from 'node:assert/strict';
import { test } from 'node:test';
import { crc32, inflateSync } from 'node:zlib';
import { utf8 } from '../../../base/bytes.ts';
import { engineWorld } from '../../../testing/backends/engine.ts';
import { RecoveryWorld } from '../../../testing/recovery.ts';
import { fromBase32, toBase32 } from './base32.ts';

const keyOf = (bytes: number) => toBase32(utf8('1234567890'.repeat(7).slice(0, bytes)));

test('codes are those of RFC 6238, appendix B', async () => {
  const { write, read, env } = await engineWorld('totp');
  const sizes = { SHA1: 20, SHA256: 32, SHA512: 64 };
  for (const [algorithm, bytes] of Object.entries(sizes))
    await write(`keys/${algorithm}`, { key: keyOf(bytes), algorithm, digits: 8 });
  for (const [seconds, codes] of [
    [59, '94287082 46119246 90693936'],
    [1111111109, '07081804 68084774 25091201'],
    [20000000000, '65353130 77737706 47863826'],
  ] as const) {
    env.clock.setNow(seconds * 1000);
    const answers = await Promise.all(Object.keys(sizes).map((name) => read(`code/${name}`)));
    assert.equal(answers.map(({ code }) => code).join(' '), codes);
  }
});

test('a code is valid once, in any spelling, and within the skew', async () => {
  const { write, read, refusal, env } = await engineWorld('totp');
  await write('keys/loose', { key: keyOf(20) });
  await write('keys/strict', { key: keyOf(20), skew: 0 });
  const code = String((await read('code/loose'))['code']);
  await env.clock.advance(30_000);
  assert.deepEqual(await write('code/strict', { code }), { valid: false });
  assert.deepEqual(await write('code/loose', { code: `${code.slice(0, 3)} ${code.slice(3)}\n` }), {
    valid: true,
  });
  await write('keys/loose', { key: keyOf(20), issuer: 'renamed' });
  for (const again of [code, ` ${code}`])
    assert.match(await refusal('code/loose', { code: again }), /already used/);
  await env.clock.advance(30_000);
  assert.deepEqual(await write('code/loose', { code }), { valid: false });
});

test('the URL of a generated key recreates the same key, whatever its names contain', async () => {
  const { write, read } = await engineWorld('totp');
  const { url } = await write('keys/a@b.c', {
    generate: true,
    issuer: 'R&D: 100% +',
    account_name: 'zoë?#/',
    period: 45,
  });
  await write('keys/copy', { url: `"${url}"\r\n` });
  for (const kind of ['keys', 'code'])
    assert.deepEqual(await read(`${kind}/copy`), await read(`${kind}/a@b.c`));
});

test('the QR code is a sound PNG of the asked size', async () => {
  const { write } = await engineWorld('totp');
  const { barcode } = await write('keys/a', {
    generate: true,
    issuer: 'i',
    account_name: 'a',
    qr_size: 2047,
  });
  const png = Buffer.from(String(barcode), 'base64');
  assert.deepEqual([png.readUInt32BE(16), png.readUInt32BE(20)], [2047, 2047]);
  const pixels: Buffer[] = [];
  for (let at = 33, end = 0; at < png.length; at = end + 4) {
    end = at + 8 + png.readUInt32BE(at);
    assert.equal(png.readUInt32BE(end), crc32(png.subarray(at + 4, end)));
    pixels.push(png.subarray(at + 8, end));
  }
  assert.equal(inflateSync(Buffer.concat(pixels)).length, 2047 * 257);
});

test('a refused key is not stored', async () => {
  const { refusal, ask } = await engineWorld('totp');
  for (const wrong of [{ qr_size: 10 }, { qr_size: 1e9 }, { key_size: 1e9 }, { issuer: 'x'.repeat(3000) }]) {
    assert.match(
      await refusal('keys/a', { generate: true, issuer: 'i', account_name: 'a', ...wrong }),
      /_size/,
    );
  }
  assert.match(await refusal('keys/a', { url: 'otpauth://hotp/a?secret=MZXW6' }), /counter/);
  assert.deepEqual((await ask('list', 'totp/keys')).data, { keys: [] });
});

test('base32 is read as services show it', () => {
  for (const shown of ['MZXW6YTBOI======', 'mzxw 6ytb oi'])
    assert.deepEqual(fromBase32(shown), utf8('foobar'));
  assert.deepEqual(['MZ1W', 'MY=A', 'M', '='].map(fromBase32), [2, 2, 1, 0]);
});

test('a recovery never replaces a newer key', async () => {
  const { world, a } = await RecoveryWorld.with({ totp: 'totp' });
  await a.write('totp/keys/k', { key: keyOf(20) });
  const past = await world.snapshot(a);
  await a.write('totp/keys/k', { key: keyOf(32) });
  await assert.rejects(past.atPath('totp/keys/k'), /a newer key has this name/);
});
