import { createHmac } from 'node:crypto';
import { fromBase32 } from '../../../totp/base32.ts';

/** Returns the code that an authenticator app shows for an otpauth URL with a period of 30 s. */
export function passcodeOf(url: string, nowMs: number): string {
  const query = new URL(url).searchParams;
  const counter = Buffer.alloc(8);
  counter.writeBigUInt64BE(BigInt(Math.floor(nowMs / 30_000)));
  const mac = createHmac(query.get('algorithm') ?? '', fromBase32(query.get('secret') ?? '') as Uint8Array)
    .update(counter)
    .digest();
  const number = mac.readUInt32BE((mac.at(-1) ?? 0) & 15) & 0x7fff_ffff;
  return String(number)
    .padStart(10, '0')
    .slice(-Number(query.get('digits')));
}
