/** The stored password of a root user or a static role, and the rules for new ones. */
import { getJson, putJson } from '../barrier/json-entry.ts';
import type { ReadTx, Tx } from '../barrier/store.ts';
import { badRequest, Refusal } from '../base/refusal.ts';
import { type PasswordPolicy, parsePasswordPolicy, passwordPolicyText } from '../policy/password-policy.ts';
import type { Task } from './agenda.ts';

export type Password = {
  /** '' while the engine knows none. */
  readonly current: string;
  /** Stored before the other system is told: it may have either of the two. */
  readonly pending?: string;
  /** Keeps a static role that is created again from repeating its passwords. */
  readonly salt: string;
  /** When it was given or rotated, ms since 1970. */
  readonly time: number;
  readonly isRotated: boolean;
  /** The last epoch in which it was known to be the one that the other system has. */
  readonly epoch: string;
};

export function getPassword(view: ReadTx, owner: Task): Promise<Password | undefined> {
  return getJson(view, `password/${owner}`);
}

export function putPassword(view: Tx, owner: Task, password: Password): void {
  putJson(view, `password/${owner}`, password);
}

export function deletePassword(view: Tx, owner: Task): void {
  view.delete(`password/${owner}`);
}

/** Vault's default for ''. `tx` is the whole store. */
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
