/**
 * Authorization codes, at `local/identity/oidc/code/<expiry><hash of the code>`.
 *
 * A code is used once. Its exchange deletes the entry in its own transaction, so of two nodes or request workers only one
 * commits. A failover may lose that deletion, so a code is valid only in the epoch that created it. Performance secondaries do
 * not share codes.
 */

import { toHex, utf8 } from '../../../../../base/bytes.ts';
import type { Env } from '../../../../../base/env.ts';
import { base62 } from '../../../../../base/ids.ts';
import { refuseSingleUseInCopy } from '../../../../../base/single-use.ts';
import type { BackendJob } from '../../../../../model/logical/backend.ts';
import type { Context } from '../../../../../model/logical/context.ts';
import { getJson, putJson } from '../../../../../storage/barrier/json-entry.ts';
import { currentEpoch } from '../../../../accounts/seed.ts';
import type { Authorization } from './authorization.ts';
import type { Challenge } from './pkce.ts';

export type CodeRequest = {
  readonly authorization: Authorization;
  readonly redirectUri: string;
  readonly nonce: string;
  /** When the user logged in, seconds since 1970. Present when the client sent max_age. */
  readonly authTime: number | undefined;
  readonly challenge: Challenge | undefined;
};

type StoredCode = CodeRequest & { readonly epoch: string; readonly creationTime: number };

type Call = Pick<Context, 'tx' | 'env' | 'epochs'>;

export const CODES = 'local/identity/oidc/code/';

/** As in Vault. */
const CODE_TTL_MS = 5 * 60_000;
/** A code begins with its expiry, in seconds and base 36, so that entries are in the order in which they expire. */
const EXPIRY_LENGTH = 7;
/** 190 bits. */
const RANDOM_LENGTH = 32;
const CODE = new RegExp(`^[0-9a-z]{${EXPIRY_LENGTH}}[0-9A-Za-z]{${RANDOM_LENGTH}}$`);

const SWEPT_PER_STEP_MAX = 256;
const STEP_PAUSE_MS = 100;

export function createCode(call: Call, request: CodeRequest): string {
  const { tx, env } = call;
  const now = env.clock.now();
  const code = expiryText(now + CODE_TTL_MS) + base62(env.entropy, RANDOM_LENGTH);
  putJson(tx, keyOf(env, code), {
    ...request,
    epoch: currentEpoch(call),
    creationTime: now,
  } satisfies StoredCode);
  return code;
}

/**
 * Consumes a code, and returns the request for which it was issued. Returns undefined if it is unknown, used, expired or from
 * before a promotion.
 */
export async function spendCode(call: Call, code: string): Promise<CodeRequest | undefined> {
  const { tx, env } = call;
  if (!CODE.test(code)) return undefined;
  const key = keyOf(env, code);
  const stored = await getJson<StoredCode>(tx, key);
  if (stored?.epoch !== currentEpoch(call) || env.clock.now() >= stored.creationTime + CODE_TTL_MS)
    return undefined;
  refuseSingleUseInCopy(env, 'an authorization code', stored.creationTime);
  tx.delete(key);
  return stored;
}

export const codeCleanup: BackendJob = {
  name: 'removal of expired authorization codes',
  intervalMs: CODE_TTL_MS,
  runs: 'everywhere',
  async step({ instance: { store }, env }) {
    const firstLive = CODES + expiryText(env.clock.now());
    const oldest = await store.read((tx) => tx.scan(CODES, SWEPT_PER_STEP_MAX));
    const expired = oldest.filter((key) => key < firstLive);
    if (expired.length === 0) return undefined;
    await store.transact(async (tx) => {
      for (const key of expired) tx.delete(key);
    });
    return expired.length === SWEPT_PER_STEP_MAX ? STEP_PAUSE_MS : undefined;
  },
};

function expiryText(ms: number): string {
  return Math.floor(ms / 1000)
    .toString(36)
    .padStart(EXPIRY_LENGTH, '0');
}

/** Storage keys are not encrypted, so they hold a hash. */
function keyOf({ crypto }: Env, code: string): string {
  return CODES + code.slice(0, EXPIRY_LENGTH) + toHex(crypto.sha256(utf8(code)));
}
