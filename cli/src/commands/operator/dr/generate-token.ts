/** Generates a DR operation token from key shares that are entered one at a time, or piped. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { Client } from '../../../client/client.ts';
import { ApiError } from '../../../client/errors.ts';
import type { BaseCall } from '../../../command.ts';
import { Failure, orFail, RequestError } from '../../../failure.ts';
import { requireKeyShare } from '../../../input/hidden.ts';
import { mapOf, numberOf, type TreeMap, textOf } from '../../../output/tree.ts';
import { wrap } from '../../../output/wrap.ts';
import { type KeyName, keyNameOf } from '../key-name.ts';
import { decodeModern, newOtp } from '../operation-token.ts';
import { WHOSE_KEYS } from './token-hint.ts';

const CEREMONY = 'sys/replication/dr/secondary/generate-operation-token';
export const ATTEMPT = `${CEREMONY}/attempt`;
const UPDATE = `${CEREMONY}/update`;
const POLL_MS = 500;

/**
 * How key shares arrive: with `byLink`, key holders enter them in the Web UI. Otherwise they come from stdin, where the caller
 * may already have read the `first`.
 */
type ShareInput = { readonly byLink?: boolean | undefined; readonly first?: string | undefined };

/** Returns the new token. Throws Failure, after cancelling the attempt so that the next one can begin. */
export async function generateOperationToken(
  call: BaseCall,
  client: Client,
  { byLink, first }: ShareInput = {},
): Promise<string> {
  const before = await orFail('Error getting operation token status', client.json('GET', ATTEMPT));
  if (before.get('started') === true) {
    const cancel = `${call.program} operator generate-root -dr-token -cancel`;
    throw new Failure(
      2,
      wrap(
        `DR operation token generation is already in progress (nonce ${textOf(before.get('nonce'))}). Complete it, or cancel it with "${cancel}".`,
      ),
    );
  }
  const otp = newOtp(numberOf(before.get('otp_length')));
  const attempt = await orFail(
    'Error generating a DR operation token',
    client.json('PUT', ATTEMPT, { body: { otp } }),
  );
  try {
    const encoded = byLink ? awaitShares(call, client, attempt) : collectShares(call, client, attempt, first);
    return decodeModern(await encoded, otp);
  } catch (error) {
    // Nobody else knows the one-time password, so nobody could finish it.
    const nonce = textOf(attempt.get('nonce'));
    await client.request('DELETE', ATTEMPT, { body: { nonce } }).catch(() => {});
    call.terminal.warn('This attempt was canceled. All key shares must be entered again.');
    throw error;
  }
}

/** Waits while the key holders give their shares in the Web UI, which delivers the encoded token. */
async function awaitShares(call: BaseCall, client: Client, attempt: TreeMap): Promise<string> {
  const nonce = textOf(attempt.get('nonce'));
  call.terminal.warn(
    `Send this link to the key holders:\n\n    ${client.addressText}/ui/dr/key?nonce=${nonce}\n`,
  );
  for (let shown = ''; ; await sleep(POLL_MS)) {
    const now = await orFail('Error getting operation token status', client.json('GET', ATTEMPT));
    if (now.get('nonce') !== nonce) {
      const last = mapOf(now.get('last_attempt'));
      const encoded = textOf(last.get('encoded_token'));
      if (last.get('nonce') === nonce && encoded !== '') return encoded;
      throw new Failure(2, 'The attempt was canceled, has expired, or was completed without the link.');
    }
    const progress = `Key shares: ${numberOf(now.get('progress'))} of ${numberOf(now.get('required'))}`;
    if (progress !== shown) call.terminal.warn(progress);
    shown = progress;
  }
}

/** Prompts for shares until the server has enough, and returns the encoded token. */
async function collectShares(
  call: BaseCall,
  client: Client,
  attempt: TreeMap,
  first?: string,
): Promise<string> {
  const nonce = textOf(attempt.get('nonce'));
  const required = numberOf(attempt.get('required'));
  const name = keyNameOf(attempt);
  let progress = numberOf(attempt.get('progress'));
  for (let given = first; ; given = undefined) {
    const key =
      given ??
      (await requireKeyShare(
        call.host,
        `${name.title} ${progress + 1} of ${required} (will be hidden): `,
        `Too few valid key shares: the input ended after ${progress} of ${required}. Give different shares, one on each line.`,
      ));
    try {
      const answer = await client.json('PUT', UPDATE, { body: { key, nonce } });
      if (answer.get('complete') === true) return textOf(answer.get('encoded_token'));
      progress = numberOf(answer.get('progress'));
    } catch (error) {
      if (!(error instanceof ApiError) || error.status !== 400) throw submitFailure(error, name);
      // Another key may be valid: the server keeps the valid ones, and reports the progress.
      const now = await client.json('GET', ATTEMPT);
      if (textOf(now.get('nonce')) !== nonce) throw submitFailure(error, name);
      // Piped input that ends cancels the attempt, so the message must not promise that valid shares are kept.
      const cause = call.host.stdin.isTerminal
        ? error.message
        : error.message.replace('; the valid ones are kept', '');
      call.terminal.error(`Error posting ${name.words}: ${cause}`);
      if (error.message.includes('generation aborted')) call.terminal.warn(WHOSE_KEYS);
      progress = numberOf(now.get('progress'));
    }
  }
}

function submitFailure(error: unknown, name: KeyName): unknown {
  return error instanceof RequestError
    ? new Failure(2, `Error posting ${name.words}: ${error.message}`)
    : error;
}
