/**
 * The stored password of a root user or a static role, and the rules for new ones. Each new password is derived from the mount's
 * seed (a secret), a salt and the current password, so a promoted cluster can compute the rotations that a failover lost.
 */

import type { Migrated } from '../../base/as-migrated.ts';
import type { Bytes } from '../../base/bytes.ts';
import type { Crypto } from '../../base/crypto.ts';
import type { Entropy } from '../../base/env.ts';
import { badRequest, Refusal } from '../../base/refusal.ts';
import type { ExternalContext } from '../../model/logical/external-call.ts';
import { loadPasswordSalts } from '../../model/logical/password-salts.ts';
import {
  type PasswordPolicy,
  parsePasswordPolicy,
  passwordPolicyText,
} from '../../model/policy/password-policy.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import type { Task } from './agenda.ts';
import { failure } from './failure.ts';
import { currentEpoch, derivedEntropy, isMigrated } from './seed.ts';

export type Password = Migrated & {
  /** '' while the engine knows none. */
  readonly current: string;
  /** The new password, stored before it is sent to the external system, which may then have either one. */
  readonly pending?: string;
  /** The password of an abandoned rotation, which the external system may have stored. Set only where an engine needs it. */
  readonly abandoned?: string;
  /** The password before the last rotation, where an engine needs it. */
  readonly previous?: string;
  /** Keeps a static role that is created again from repeating its passwords. */
  readonly salt: string;
  /** When it was given or rotated, ms since 1970. */
  readonly time: number;
  readonly isRotated: boolean;
  /** The last epoch in which it was known to match the external system's. */
  readonly epoch: string;
};

export function getPassword(view: ReadTx, owner: Task): Promise<Password | undefined> {
  return getJson(view, `password/${owner}`);
}

export function putPassword(view: Tx, owner: Task, password: Password, isNew = false): void {
  putJson(view, `password/${owner}`, { ...password, isNew: isNew || undefined });
}

/** Whether the write of this entry completed a rotation (docs/formats/event-notes.md). */
export function isRotation({ isNew, pending }: Password & { readonly isNew?: true }): boolean {
  return isNew === true && pending === undefined;
}

export function deletePassword(view: Tx, owner: Task): void {
  view.delete(`password/${owner}`);
}

/** Whether the external system may have a different password from the stored one. */
export function isInDoubt(external: Pick<ExternalContext, 'epochs'>, password: Password): boolean {
  return password.pending !== undefined || password.epoch !== currentEpoch(external);
}

/**
 * Marks a password from a planned migration as trusted, without a login. A failed login would prove nothing about an account that
 * is bound to its own host, and would count towards its lockout. The rotation period of an undated password starts now.
 */
export async function trustMigrated(
  external: ExternalContext,
  owner: Task,
  stored: Password,
): Promise<Password> {
  if (stored.pending !== undefined || !isMigrated(external, stored.epoch)) return stored;
  const time = stored.time || external.env.clock.now();
  return replacePassword(external, owner, stored, { ...stored, time, epoch: currentEpoch(external) });
}

/** Returns the entry of a password that an operator gives now. */
export function unrotated(at: Pick<ExternalContext, 'env' | 'epochs'>, current: string, salt = ''): Password {
  return { current, salt, time: at.env.clock.now(), isRotated: false, epoch: currentEpoch(at) };
}

/** Returns the password's entry after a rotation to `current`. */
export function rotated(external: ExternalContext, { salt }: Password, current: string): Password {
  return { current, salt, time: external.env.clock.now(), isRotated: true, epoch: currentEpoch(external) };
}

/** Replaces the stored password, unless an operator has written one meanwhile. */
export function replacePassword(
  external: ExternalContext,
  owner: Task,
  before: Password,
  after: Password,
): Promise<Password> {
  return external.write(async (view) => {
    if ((await getPassword(view, owner))?.current !== before.current) {
      throw failure('another request changed or deleted the password concurrently; try again');
    }
    putPassword(view, owner, after, after.current !== before.current);
    return after;
  });
}

/**
 * Returns the entropy for the next password. The derivation is a stored format: both clusters of a pair must compute the same
 * result.
 */
export function derivedPasswordEntropy(
  crypto: Crypto,
  seed: Bytes,
  { owner, name }: { readonly owner: Task; readonly name: string },
  { salt, current }: Password,
): Entropy {
  return derivedEntropy(crypto, seed, JSON.stringify([owner, name, salt, current]));
}

/**
 * Returns `stored` with the salt for its next rotation. Each rotation of the root key of the cluster yields a new salt, so that
 * later passwords cannot be derived from an old root key.
 */
export async function withActiveSalt(external: ExternalContext, stored: Password): Promise<Password> {
  // An unfinished rotation repeats its password.
  if (stored.pending !== undefined) return stored;
  const { active, newer } = await saltsAfter(external, stored);
  return active !== undefined && newer.includes(active) ? withSalt(stored, active) : stored;
}

/**
 * Returns the states from which the next rotation of `stored` may have started, on any cluster of the replication set: `stored`
 * with each newer salt, and with its own.
 */
export async function chainsOf(external: ExternalContext, stored: Password): Promise<readonly Password[]> {
  return [...(await saltsAfter(external, stored)).newer.map((salt) => withSalt(stored, salt)), stored];
}

/**
 * Yields the candidate passwords after up to `count` rotations that this cluster has no record of, nearest first. A chain is the
 * sequence of passwords under one salt. Only a restore loses rotations both before and after a salt change. Each wrong guess is a
 * failed login, so chains that switch salts are tried to a lesser depth.
 */
export async function* successorsOf(
  external: ExternalContext,
  stored: Password,
  count: number,
  next: (password: Password) => Promise<string>,
): AsyncGenerator<string> {
  let chains = await chainsOf(external, stored);
  const unmixed = chains.length;
  for (let depth = 1; depth <= count; depth++) {
    const reached: Password[] = [];
    for (const chain of chains) {
      const current = await next(chain);
      yield current;
      reached.push({ ...chain, current });
    }
    const { current } = reached[unmixed - 1] ?? stored;
    const branches = reached.slice(0, unmixed - 1).map((chain) => ({ ...chain, current }));
    chains = depth * depth < count ? [...reached, ...branches] : reached.slice(0, unmixed);
  }
}

/** Loads a password policy; '' gives Vault's default. `tx` is the whole store. */
export async function passwordPolicy(tx: ReadTx, name: string): Promise<PasswordPolicy> {
  if (name === '') {
    const charsets = ['abcdefghijklmnopqrstuvwxyz', 'ABCDEFGHIJKLMNOPQRSTUVWXYZ', '0123456789', '-'];
    return { length: 20, rules: charsets.map((charset) => ({ charset: [...charset], minChars: 1 })) };
  }
  try {
    return parsePasswordPolicy(await passwordPolicyText(tx, name));
  } catch (failure) {
    if (!(failure instanceof Refusal) || failure.status !== 404) throw failure;
    throw badRequest(`failed to generate password: password policy ${JSON.stringify(name)} does not exist`);
  }
}

async function saltsAfter(external: ExternalContext, { salt }: Password) {
  const { known, active } = await external.readAll(loadPasswordSalts);
  const at = known.indexOf(salt.split('/')[1] ?? '');
  return { active, newer: at < 0 ? known : known.slice(0, at) };
}

function withSalt(stored: Password, salt: string): Password {
  return { ...stored, salt: `${stored.salt.split('/')[0]}/${salt}` };
}
