/**
 * Generation of a root token or a DR operation token by a quorum of key holders. Both kinds share one slot: one attempt at a time
 * on this node, kept in memory only.
 *
 * Where the configuration demands no token, anyone may start, cancel and watch an attempt, within rate
 * limits: see address-limit.ts. Wrong shares cannot spoil an attempt: see share-collection.ts.
 */

import { messageOf } from '@holdfast/api/values';
import { type Bytes, wipe } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import { uuid } from '../../../base/ids.ts';
import { Mutex } from '../../../base/mutex.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import type { Reading } from '../../ledger/ledger.ts';
import {
  type Ceremonies,
  type CeremonyCaller,
  type CeremonyStatus,
  ENDED_BY_NODE,
  type EndedAttempt,
  type RekeyGuard,
  type TokenCeremony,
} from '../ceremonies.ts';
import type { SealControl } from '../control.ts';
import {
  createShareCollection,
  failedRoundText,
  type ShareCollection,
  wrongShare,
} from '../share-collection.ts';
import { checkShareLength } from '../share-text.ts';
import { type AddressLimit, cancelLimit, startLimit, wrongShareLimit } from './address-limit.ts';
import { hasRecoveryKeys, openConfig } from './open-config.ts';
import { createRekey } from './rekey.ts';
import {
  encodeToken,
  generateOtp,
  newToken,
  parseOtp,
  type Recipient,
  TOKEN_LENGTH,
} from './token-encoding.ts';

export type CeremonyDeps = {
  readonly env: Env;
  readonly ledger: Reading;
  readonly seal: SealControl;
  /** Whether the barrier is closed. */
  sealed(): boolean;
  /** Absent where there is no replication. */
  readonly rekeyGuard?: RekeyGuard;
  /** Creates a root token and returns it. The token is `text` if that is given (a UUID), and otherwise has the usual form. */
  createRootToken(text: string | undefined): Promise<string>;
  /** Makes `token` the DR operation token of this node. */
  storeOperationToken(token: string): Promise<void>;
};

type Strategy = {
  /** The name in Vault's log messages. */
  readonly name: 'root' | 'dr operation token';
  /** Whether the response repeats the token in `encoded_root_token`. */
  readonly root: boolean;
  /** Creates a token in the form that `recipient` needs, and returns its text. */
  create(recipient: Recipient): Promise<string>;
};

type Attempt = {
  readonly strategy: Strategy;
  readonly nonce: string;
  readonly recipient: Recipient;
  readonly pgpFingerprint: string;
};

type Slot = {
  attempt: Attempt | undefined;
  ended: EndedAttempt | undefined;
  readonly collection: ShareCollection;
  readonly limit: AddressLimit;
  readonly startLimit: AddressLimit;
  readonly cancelLimit: AddressLimit;
  readonly alone: Mutex;
};

/** Creates the ceremonies of this node. The two that generate tokens share one slot. */
export function createCeremonies(deps: CeremonyDeps): Ceremonies {
  const { crypto, clock } = deps.env;
  const slot: Slot = {
    attempt: undefined,
    ended: undefined,
    collection: createShareCollection(crypto, clock),
    limit: wrongShareLimit(clock),
    startLimit: startLimit(clock),
    cancelLimit: cancelLimit(clock),
    alone: new Mutex(),
  };
  return {
    generateRoot: ceremony(deps, slot, {
      name: 'root',
      root: true,
      create: (recipient) =>
        deps.createRootToken(recipient.kind === 'legacy-otp' ? newToken(deps.env, recipient) : undefined),
    }),
    rekey: createRekey(deps, 'barrier'),
    recoveryRekey: createRekey(deps, 'recovery'),
    drOperationToken: ceremony(deps, slot, {
      name: 'dr operation token',
      root: false,
      async create(recipient) {
        const token = newToken(deps.env, recipient);
        await deps.storeOperationToken(token);
        return token;
      },
    }),
  };
}

function ceremony(deps: CeremonyDeps, slot: Slot, strategy: Strategy): TokenCeremony {
  return {
    status: () => status(deps, slot, ''),
    start: (options, address) => slot.alone.run(() => start(deps, slot, strategy, options, address)),
    update: (share, nonce, address, deliver = false, rejectsWrong = false) =>
      slot.alone.run(async () => {
        const response = await update(deps, slot, strategy, share, nonce, address, rejectsWrong);
        if (deliver && response.complete)
          slot.ended = { nonce, outcome: 'completed', encoded_token: response.encoded_token };
        return response;
      }),
    cancel(caller) {
      if (caller !== undefined) checkCancel(deps, slot, caller);
      else if (slot.ended?.encoded_token !== undefined)
        slot.ended = { nonce: slot.ended.nonce, outcome: 'completed' };
      end(slot, caller === undefined ? ENDED_BY_NODE : { outcome: 'cancelled' });
      slot.collection.clear();
    },
  };
}

function end(slot: Slot, how: Omit<EndedAttempt, 'nonce'>): void {
  if (slot.attempt !== undefined) slot.ended = { nonce: slot.attempt.nonce, ...how };
  slot.attempt = undefined;
}

/** Limits cancellations, so that an unauthenticated caller cannot keep discarding the shares that key holders submit. */
function checkCancel(deps: CeremonyDeps, slot: Slot, { nonce, remoteAddress }: CeremonyCaller): void {
  const { attempt } = slot;
  if (attempt === undefined) return;
  if (nonce === '') slot.cancelLimit(remoteAddress);
  else if (nonce !== attempt.nonce) throw wrongNonce(attempt);
  deps.env.log.named('core').write('warn', `${attempt.strategy.name} generation cancelled`, {
    nonce: attempt.nonce,
    remote_address: remoteAddress,
  });
}

async function status(deps: CeremonyDeps, slot: Slot, otp: string): Promise<CeremonyStatus> {
  const { threshold } = await openConfig(deps);
  const isRecovery = await hasRecoveryKeys(deps);
  const { attempt, ended } = slot;
  const failedRounds = slot.collection.failedRounds();
  return {
    nonce: attempt?.nonce ?? '',
    started: attempt !== undefined,
    progress: slot.collection.progress(),
    required: threshold,
    complete: false,
    encoded_token: '',
    encoded_root_token: '',
    pgp_fingerprint: attempt?.pgpFingerprint ?? '',
    otp,
    otp_length: TOKEN_LENGTH,
    ...(isRecovery && { recovery_seal: true }),
    ...(failedRounds > 0 && { failed_rounds: failedRounds }),
    ...(attempt === undefined && ended !== undefined && { last_attempt: ended }),
  };
}

async function start(
  deps: CeremonyDeps,
  slot: Slot,
  strategy: Strategy,
  options: { readonly otp: string; readonly pgpKey: string },
  remoteAddress: string,
): Promise<CeremonyStatus> {
  const { env } = deps;
  if (options.otp !== '' && options.pgpKey !== '') {
    throw badRequest('only one of "otp" and "pgp_key" must be specified');
  }
  await openConfig(deps);
  const generated = options.otp === '' && options.pgpKey === '' ? generateOtp(env) : '';
  let recipient: Recipient;
  let pgpFingerprint = '';
  if (options.pgpKey === '') {
    recipient = parseOtp(generated || options.otp);
  } else {
    recipient = { kind: 'pgp', key: options.pgpKey };
    pgpFingerprint = await usablePgpKey(env, options.pgpKey);
  }
  if (slot.attempt !== undefined) throw badRequest('root generation already in progress');
  slot.startLimit(remoteAddress);
  slot.collection.clear();
  slot.attempt = { strategy, nonce: uuid(env.entropy), recipient, pgpFingerprint };
  env.log
    .named('core')
    .write('info', `${strategy.name} generation initialized`, { nonce: slot.attempt.nonce });
  return status(deps, slot, generated);
}

/** Returns the key's fingerprint. It makes a trial encryption, so that a generated token can certainly be delivered. */
async function usablePgpKey(env: Env, key: string): Promise<string> {
  try {
    await env.crypto.pgpEncrypt(key, new Uint8Array());
    return await env.crypto.pgpFingerprint(key);
  } catch (error) {
    throw badRequest(`error parsing PGP key: ${messageOf(error)}`);
  }
}

/** The order of the checks is Vault's. */
async function update(
  deps: CeremonyDeps,
  slot: Slot,
  strategy: Strategy,
  share: Bytes,
  nonce: string,
  remoteAddress: string,
  rejectsWrong: boolean,
): Promise<CeremonyStatus> {
  checkShareLength(share, '');
  const config = await openConfig(deps);
  const { attempt, collection } = slot;
  if (attempt === undefined) throw badRequest('no root generation in progress');
  if (nonce !== attempt.nonce) {
    throw wrongNonce(attempt);
  }
  if (strategy !== attempt.strategy) {
    throw badRequest(
      'incorrect strategy supplied; a generate root operation of another type is already in progress',
    );
  }
  if (!collection.recognises(share, config)) {
    slot.limit(remoteAddress);
    if (rejectsWrong) throw wrongShare(await hasRecoveryKeys(deps));
  }
  const offer = collection.offer(share, config);
  let encoded = '';
  switch (offer.kind) {
    case 'duplicate':
      throw badRequest('given key has already been provided during this generation operation');
    case 'failed':
      throw await aborted(deps, attempt, remoteAddress);
    case 'collected':
      break;
    case 'complete':
      encoded = await complete(deps, slot, attempt, offer.shares, remoteAddress);
  }
  return {
    nonce,
    started: true,
    progress: offer.kind === 'complete' ? config.threshold : collection.progress(),
    required: config.threshold,
    complete: offer.kind === 'complete',
    encoded_token: encoded,
    encoded_root_token: strategy.root ? encoded : '',
    pgp_fingerprint: attempt.pgpFingerprint,
    otp: '',
    otp_length: 0,
  };
}

function wrongNonce({ nonce }: Attempt): Refusal {
  return badRequest(`incorrect nonce supplied; nonce for this root generation operation is "${nonce}"`);
}

/** Returns the refusal for a failed round. The attempt and the correct shares are kept (share-collection.ts). */
async function aborted(deps: CeremonyDeps, attempt: Attempt, remoteAddress: string): Promise<Refusal> {
  deps.env.log.named('core').write('warn', `${attempt.strategy.name} generation aborted: wrong key shares`, {
    nonce: attempt.nonce,
    remote_address: remoteAddress,
  });
  return badRequest(
    `root generation aborted: unable to authenticate: ${failedRoundText(await openConfig(deps))}`,
  );
}

/** Authenticates the shares and creates the token. The attempt ends only when the token exists. */
async function complete(
  deps: CeremonyDeps,
  slot: Slot,
  attempt: Attempt,
  shares: readonly Bytes[],
  remoteAddress: string,
): Promise<string> {
  const { env } = deps;
  const log = env.log.named('core');
  const isQuorum = await deps.seal.isQuorum(shares).finally(() => shares.forEach(wipe));
  if (!isQuorum) throw await aborted(deps, attempt, remoteAddress);
  try {
    const token = await attempt.strategy.create(attempt.recipient);
    const encoded = await encodeToken(env, token, attempt.recipient);
    end(slot, { outcome: 'completed' });
    log.write('info', `${attempt.strategy.name} generation finished`, {
      nonce: attempt.nonce,
      remote_address: remoteAddress,
    });
    return encoded;
  } catch (error) {
    log.write('error', `${attempt.strategy.name} generation failed`, { nonce: attempt.nonce });
    // Vault responds with 400 to every failure here, and keeps the attempt.
    if (error instanceof Refusal) throw new Refusal(400, error.errors);
    throw error;
  }
}
