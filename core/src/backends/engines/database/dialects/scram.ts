/** A password in the form that PostgreSQL stores (RFC 5802, RFC 5803), so that its statement log never sees the password. */
import { concat, toBase64, utf8, xor } from '../../../../base/bytes.ts';
import type { Env } from '../../../../base/env.ts';
import { paceOf } from '../../../../base/pace.ts';

/** PostgreSQL's default. */
const ITERATIONS = 4096;

export async function scramVerifier(env: Env, password: string): Promise<string> {
  const { crypto, entropy } = env;
  const pace = paceOf(env);
  const salt = entropy.bytes(16);
  const key = crypto.macKey(utf8(password.normalize('NFKC')));
  let block = key.mac(concat(salt, Uint8Array.of(0, 0, 0, 1)));
  let salted = block;
  for (let round = 1; round < ITERATIONS; round++) {
    block = key.mac(block);
    salted = xor(salted, block);
    if (round % 128 === 0) await pace();
  }
  const keyFor = (side: string) => crypto.macKey(salted).mac(utf8(`${side} Key`));
  const keys = [crypto.sha256(keyFor('Client')), keyFor('Server')];
  return `SCRAM-SHA-256$${ITERATIONS}:${toBase64(salt)}$${keys.map(toBase64).join(':')}`;
}
