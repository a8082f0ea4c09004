/**
 * Rekey: a threshold of key holders replaces all key shares, as Vault's sys/rekey does. The same commit replaces the root key
 * (`../root-rotation.ts`), so the old shares open nothing that is written afterwards. Under an auto seal the shares are recovery
 * keys, which sys/rekey-recovery-key replaces. sys/rekey is then refused, because it could replace no share. `rekeyGuard`
 * checks before and after the commit that the secondaries are reachable and have the new keys. Shares are `unissued` on a cluster
 * that initialized itself, where nobody holds any yet.
 */

import { messageOf } from '@holdfast/api/values';
import { type Bytes, wipe } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import { uuid } from '../../../base/ids.ts';
import { Mutex } from '../../../base/mutex.ts';
import { badRequest, type Refusal } from '../../../base/refusal.ts';
import type { Reading } from '../../ledger/ledger.ts';
import {
  type CeremonyCaller,
  ENDED_BY_NODE,
  type EndedAttempt,
  type RekeyCeremony,
  type RekeyGuard,
  type RekeyOptions,
  type RekeyResult,
  type RekeyStatus,
  type RekeyVerification,
  type RekeyVerified,
} from '../ceremonies.ts';
import type { NewShares, SealControl } from '../control.ts';
import { checkShareNumbers, readSealConfig, type SealConfig } from '../seal-config.ts';
import { createShareCollection, failedRoundText } from '../share-collection.ts';
import { checkShareLength } from '../share-text.ts';
import { SEAL_TEXT } from '../texts.ts';
import { cancelLimit, startLimit, wrongShareLimit } from './address-limit.ts';
import { hasRecoveryKeys, openConfig } from './open-config.ts';
import { putRekeyBackup } from './rekey-backup.ts';

export type RekeyDeps = {
  readonly env: Env;
  readonly ledger: Reading;
  readonly seal: SealControl;
  sealed(): boolean;
  readonly rekeyGuard?: RekeyGuard;
};

/** The keys that a rekey replaces, named as in `operator rekey -target`. */
export type RekeyTarget = 'barrier' | 'recovery';

type Attempt = {
  readonly options: RekeyOptions;
  readonly nonce: string;
  readonly pgpFingerprints: readonly string[] | null;
  /** From the last check of the secondaries. */
  warnings: readonly string[];
  /** The new shares while they await verification, with the nonce of the verification. */
  pending: { readonly made: NewShares; nonce: string } | undefined;
};

const REPLICATION_UNKNOWN_WARNING =
  'It is not known whether the DR secondaries have this rekey: keep the old shares until they have.';
const INVALID = {
  barrier: 'invalid rekey seal configuration: ',
  recovery: 'invalid recovery configuration: ',
};
const NO_KEYS_YET =
  'this cluster has no recovery keys yet: generate them at sys/rotate/recovery/init, with a token that has sudo there';
const HAS_RECOVERY_KEYS =
  'this cluster has an auto seal, so its key shares are recovery keys: replace them with -target=recovery (sys/rekey-recovery-key). To replace only the root key, run "operator rotate-root" (sys/rotate/root)';

/** Creates this node's rekey ceremony for the unseal keys ('barrier') or the recovery keys. */
export function createRekey(deps: RekeyDeps, target: RekeyTarget): RekeyCeremony {
  const { env } = deps;
  const log = env.log.named('core');
  const mutex = new Mutex();
  const limit = wrongShareLimit(env.clock);
  const limitStart = startLimit(env.clock);
  const limitCancel = cancelLimit(env.clock);
  const currentShares = createShareCollection(env.crypto, env.clock);
  const verified = createShareCollection(env.crypto, env.clock);
  let attempt: Attempt | undefined;
  /** The last attempt, when the node itself ended it. */
  let ended: EndedAttempt | undefined;

  async function open(): Promise<SealConfig> {
    const config = await openConfig(deps);
    if (target === 'recovery' && !(await hasRecoveryKeys(deps)))
      throw badRequest('recovery rekeying not supported');
    return config;
  }

  function cancel(): void {
    attempt?.pending?.made.shares.forEach(wipe);
    attempt = undefined;
    currentShares.clear();
    verified.clear();
  }

  /** Limits cancellations, so that an unauthenticated caller cannot keep discarding the shares that key holders submit. */
  function checkCancel({ nonce, remoteAddress }: CeremonyCaller): void {
    if (attempt === undefined) return;
    if (nonce === '') limitCancel(remoteAddress);
    else if (nonce !== attempt.nonce) throw wrongNonce(attempt);
    log.write('warn', 'rekey cancelled', { nonce: attempt.nonce, remote_address: remoteAddress });
  }

  async function status(): Promise<RekeyStatus> {
    const { threshold, unissued } = await open();
    const isRecovery = await hasRecoveryKeys(deps);
    return {
      nonce: attempt?.nonce ?? '',
      started: attempt !== undefined,
      t: attempt?.options.threshold ?? 0,
      n: attempt?.options.shares ?? 0,
      progress: currentShares.progress(),
      required: unissued ? 0 : threshold,
      pgp_fingerprints: attempt?.pgpFingerprints ?? null,
      backup: attempt?.options.backup ?? false,
      verification_required: attempt?.options.verification ?? false,
      ...(attempt?.pending && { verification_nonce: attempt.pending.nonce }),
      ...(isRecovery && { recovery_seal: true }),
      ...warned(attempt?.warnings ?? []),
      ...(attempt === undefined && ended !== undefined && { last_attempt: ended }),
    };
  }

  async function start(options: RekeyOptions, address: string, needsNoShares = false): Promise<RekeyStatus> {
    deps.rekeyGuard?.mustAllow?.();
    if (target === 'barrier' && (await hasRecoveryKeys(deps))) {
      await open();
      throw badRequest(HAS_RECOVERY_KEYS);
    }
    if (options.backup && options.pgpKeys.length === 0) {
      throw badRequest('cannot request a backup of the new keys without providing PGP keys for encryption');
    }
    if (options.pgpKeys.length > 0 && options.pgpKeys.length !== options.shares) {
      throw badRequest('incorrect number of PGP keys for rekey');
    }
    checkShareNumbers(options, INVALID[target]);
    const fingerprints = await fingerprintsOf(env, options.pgpKeys, INVALID[target]);
    if ((await open()).unissued && !needsNoShares) throw badRequest(NO_KEYS_YET);
    if (attempt !== undefined) throw badRequest('rekey already in progress');
    limitStart(address);
    const warnings = (await deps.rekeyGuard?.admit(true)) ?? [];
    cancel();
    attempt = {
      options,
      nonce: uuid(env.entropy),
      pgpFingerprints: fingerprints,
      warnings,
      pending: undefined,
    };
    log.write('info', 'rekey initialized', {
      nonce: attempt.nonce,
      shares: options.shares,
      threshold: options.threshold,
      verification_required: options.verification,
    });
    return status();
  }

  async function isFirst(): Promise<boolean> {
    return target === 'recovery' && (await readSealConfig(deps.ledger))?.unissued === true;
  }

  async function startAuthorized(options: RekeyOptions, address: string): Promise<RekeyStatus | RekeyResult> {
    if (!(await isFirst())) return start(options, address);
    await start(options, address, true);
    if (attempt === undefined) throw badRequest(`no ${target} rekey in progress`);
    try {
      return await issue(attempt);
    } catch (error) {
      // Nobody holds a share that could continue this attempt.
      cancel();
      throw error;
    }
  }

  async function update(share: Bytes, nonce: string, address: string): Promise<RekeyStatus | RekeyResult> {
    checkShareLength(share, '');
    const config = await open();
    if (attempt === undefined) throw badRequest(`no ${target} rekey in progress`);
    if (attempt.pending !== undefined) {
      throw badRequest(
        `rekey operation already finished; verification must be performed; nonce for the verification operation is "${attempt.pending.nonce}"`,
      );
    }
    if (nonce !== attempt.nonce) {
      throw wrongNonce(attempt);
    }
    if (currentShares.recognises(share, config)) await admit(attempt);
    else limit(address);
    const offer = currentShares.offer(share, config);
    switch (offer.kind) {
      case 'duplicate':
        throw badRequest('given key has already been provided during this generation operation');
      case 'failed':
        throw await failed(attempt.nonce, address);
      case 'collected':
        return status();
      case 'complete':
        return complete(attempt, offer.shares, address);
    }
  }

  /** Runs before a share is counted, so that a refusal leaves the progress unchanged. */
  async function admit(current: Attempt): Promise<void> {
    current.warnings = (await deps.rekeyGuard?.admit(current.warnings.length > 0)) ?? [];
    if (attempt !== current) throw badRequest(`no ${target} rekey in progress`);
  }

  async function failed(nonce: string, address: string): Promise<Refusal> {
    log.write('warn', 'rekey failed: wrong key shares', { nonce, remote_address: address });
    const cause = failedRoundText(await openConfig(deps));
    return target === 'recovery'
      ? badRequest(`recovery key verification failed: ${cause}`)
      : badRequest(`failed to read root key: ${cause}`);
  }

  async function complete(current: Attempt, shares: readonly Bytes[], address: string): Promise<RekeyResult> {
    const isQuorum = await deps.seal.isQuorum(shares).finally(() => shares.forEach(wipe));
    if (!isQuorum) throw await failed(current.nonce, address);
    return issue(current);
  }

  async function issue(current: Attempt): Promise<RekeyResult> {
    const { options, nonce, pgpFingerprints } = current;
    const made = await deps.seal.newShares(options);
    // Copies: the originals may still have to be written to the backup, and are wiped after that.
    const given = made.shares.map((one) => one.slice());
    let verificationNonce = '';
    let { warnings } = current;
    if (options.verification) {
      verificationNonce = uuid(env.entropy);
      current.pending = { made, nonce: verificationNonce };
    } else {
      warnings = await install(current, made);
    }
    return {
      nonce,
      shares: given,
      pgpFingerprints,
      backup: options.backup,
      verificationRequired: options.verification,
      verificationNonce,
      warnings,
    };
  }

  /** The rekey is committed, so a failure is only a warning. */
  async function keepActivations(): Promise<readonly string[]> {
    try {
      await deps.rekeyGuard?.keepActivations?.();
      return [];
    } catch {
      return [SEAL_TEXT.activationsEnded];
    }
  }

  async function install(current: Attempt, made: NewShares): Promise<readonly string[]> {
    const { options, nonce, pgpFingerprints } = current;
    const warnings = await made.install((tx) => {
      // It may have been cancelled while the key services were called.
      if (attempt !== current) throw badRequest(`no ${target} rekey in progress`);
      if (options.backup) putRekeyBackup(tx, nonce, made.shares, pgpFingerprints ?? []);
    }, options.verification);
    made.shares.forEach(wipe);
    cancel();
    // A warning means that the root key was not replaced.
    const ofRootKey = warnings.length > 0 ? warnings : await keepActivations();
    // The shares are in effect now, and their holders must get them whatever fails here.
    return [
      ...((await deps.rekeyGuard?.confirm().catch(() => [REPLICATION_UNKNOWN_WARNING])) ?? []),
      ...ofRootKey,
    ];
  }

  async function verification(): Promise<RekeyVerification> {
    await open();
    if (attempt === undefined) throw badRequest('no rekey configuration found');
    const { pending, options } = attempt;
    return {
      nonce: pending?.nonce ?? '',
      started: pending !== undefined,
      t: options.threshold,
      n: options.shares,
      progress: verified.progress(),
    };
  }

  async function verify(
    share: Bytes,
    nonce: string,
    address: string,
  ): Promise<RekeyVerification | RekeyVerified> {
    checkShareLength(share, '');
    await open();
    if (attempt === undefined) throw badRequest('no rekey in progress');
    const { pending } = attempt;
    if (pending === undefined) throw badRequest('no rekey verification in progress');
    if (nonce !== pending.nonce) {
      throw badRequest(`incorrect nonce supplied; nonce for this verify operation is "${pending.nonce}"`);
    }
    const { config } = pending.made;
    if (verified.recognises(share, config)) await admit(attempt);
    else limit(address);
    const offer = verified.offer(share, config);
    switch (offer.kind) {
      case 'duplicate':
        throw badRequest('given key has already been provided during this verify operation');
      case 'failed':
        pending.nonce = uuid(env.entropy);
        log.write('warn', 'rekey verification failed', { nonce: attempt.nonce, remote_address: address });
        throw badRequest('rekey verification failed; incorrect key shares supplied');
      case 'collected':
        return verification();
      case 'complete':
        offer.shares.forEach(wipe);
        return { nonce, complete: true, ...warned(await install(attempt, pending.made)) };
    }
  }

  return {
    status,
    verification,
    cancel(caller) {
      if (caller !== undefined) checkCancel(caller);
      else if (attempt !== undefined) ended = { nonce: attempt.nonce, ...ENDED_BY_NODE };
      cancel();
    },
    isFirst,
    startAuthorized: (options, address) => mutex.run(() => startAuthorized(options, address)),
    start: (options, address) => mutex.run(() => start(options, address)),
    update: (share, nonce, address) => mutex.run(() => update(share, nonce, address)),
    verify: (share, nonce, address) => mutex.run(() => verify(share, nonce, address)),
    restartVerification: () =>
      mutex.run(async () => {
        verified.clear();
        if (attempt?.pending) attempt.pending.nonce = uuid(env.entropy);
        return verification();
      }),
  };
}

/** Fingerprints of the keys, or null without keys. Refusal 400 for a key that cannot encrypt. */
async function fingerprintsOf(
  env: Env,
  pgpKeys: readonly string[],
  invalid: string,
): Promise<readonly string[] | null> {
  if (pgpKeys.length === 0) return null;
  try {
    await Promise.all(pgpKeys.map((key) => env.crypto.pgpEncrypt(key, new Uint8Array())));
    return await Promise.all(pgpKeys.map((key) => env.crypto.pgpFingerprint(key)));
  } catch (error) {
    throw badRequest(`${invalid}error parsing given PGP key: ${messageOf(error)}`);
  }
}

function warned(warnings: readonly string[]): { readonly warnings?: readonly string[] } {
  return warnings.length === 0 ? {} : { warnings };
}

function wrongNonce({ nonce }: Attempt): Refusal {
  return badRequest(`incorrect nonce supplied; nonce for this rekey operation is "${nonce}"`);
}
