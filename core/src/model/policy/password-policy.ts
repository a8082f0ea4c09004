/** Password policies: how generated passwords look, in the HCL form of Vault's documentation. */

import type { Entropy } from '../../base/env.ts';
import { HclError, type HclObject } from '../../base/hcl/ast.ts';
import { type Block, blocks, hclErrorText, lastItemNamed, onlyKeys } from '../../base/hcl/blocks.ts';
import { parseHcl } from '../../base/hcl/parse.ts';
import {
  PASSWORD_CHARSET_MAX,
  PASSWORD_LENGTH_MAX,
  PASSWORD_LENGTH_MIN,
  PASSWORD_RULES_MAX,
} from '../../base/limits.ts';
import { badRequest, Refusal } from '../../base/refusal.ts';
import { getJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';

export type PasswordPolicy = {
  readonly length: number;
  readonly rules: readonly { readonly charset: readonly string[]; readonly minChars: number }[];
};

export const PASSWORD_POLICIES = 'shared/core/policy/password/';

/** `entropy_source` is kept only because Terraform compares it. */
export type StoredPasswordPolicy = { readonly policy: string; readonly entropy_source?: 'platform' };

/** Returns the stored password policy. Refusal 404 when there is none. */
export async function storedPasswordPolicy(tx: ReadTx, name: string): Promise<StoredPasswordPolicy> {
  const stored = await getJson<StoredPasswordPolicy>(tx, PASSWORD_POLICIES + name);
  if (stored === undefined) throw new Refusal(404, 'policy does not exist');
  return stored;
}

export async function passwordPolicyText(tx: ReadTx, name: string): Promise<string> {
  return (await storedPasswordPolicy(tx, name)).policy;
}

/** Refusal 400 `invalid password policy: …` for anything wrong, impossible rules included. */
export function parsePasswordPolicy(source: string): PasswordPolicy {
  try {
    const root = parseHcl(source);
    onlyKeys(root, new Set(['length', 'rule']), '');
    const length = integer(root, 'length');
    if (length < PASSWORD_LENGTH_MIN || length > PASSWORD_LENGTH_MAX) {
      throw badRequest(
        `passwords must be between ${PASSWORD_LENGTH_MIN} and ${PASSWORD_LENGTH_MAX} characters`,
      );
    }
    const rules = blocks(root, 'rule', 1).map(charsetRule);
    if (rules.length === 0) throw new HclError('must have at least one rule with a charset', root.position);
    if (rules.length > PASSWORD_RULES_MAX) throw new HclError('too many rules', root.position);
    const wanted = rules.reduce((sum, rule) => sum + rule.minChars, 0);
    if (wanted > length) throw new HclError('rules ask for more characters than the length', root.position);
    return { length, rules };
  } catch (error) {
    if (error instanceof HclError) throw badRequest(`invalid password policy: ${hclErrorText(error)}`);
    throw error;
  }
}

/**
 * Generates a password that follows `policy`: first the characters that the rules require, the rest from all their character
 * sets, then shuffled.
 */
export function generatePassword(entropy: Entropy, policy: PasswordPolicy): string {
  const characters: string[] = [];
  for (const rule of policy.rules) {
    for (let i = 0; i < rule.minChars; i++) characters.push(pick(entropy, rule.charset));
  }
  const all = [...new Set(policy.rules.flatMap((rule) => rule.charset))];
  while (characters.length < policy.length) characters.push(pick(entropy, all));
  for (let i = characters.length - 1; i > 0; i--) {
    const j = randomBelow(entropy, i + 1);
    [characters[i], characters[j]] = [characters[j] ?? '', characters[i] ?? ''];
  }
  return characters.join('');
}

function charsetRule(block: Block): PasswordPolicy['rules'][number] {
  if (block.labels[0] !== 'charset') throw new HclError(`unknown rule "${block.labels[0]}"`, block.position);
  onlyKeys(block.body, new Set(['charset', 'min-chars']), '');
  const charset = lastItemNamed(block.body, 'charset')?.value;
  if (charset?.kind !== 'string' || charset.value === '')
    throw new HclError('no charset specified', block.position);
  const characters = [...new Set(charset.value)];
  if (characters.length > PASSWORD_CHARSET_MAX) throw new HclError('charset is too large', block.position);
  if (characters.some((character) => !/^[\p{L}\p{M}\p{N}\p{P}\p{S} ]$/u.test(character))) {
    throw new HclError('non-printable character in charset', block.position);
  }
  return { charset: characters, minChars: integer(block.body, 'min-chars', 0) };
}

function integer(object: HclObject, name: string, absent?: number): number {
  const value = lastItemNamed(object, name)?.value;
  if (value === undefined && absent !== undefined) return absent;
  if (value?.kind !== 'number' || !Number.isSafeInteger(value.value) || value.value < 0) {
    throw new HclError(`"${name}" must be a whole number`, value?.position ?? object.position);
  }
  return value.value;
}

function pick(entropy: Entropy, characters: readonly string[]): string {
  return characters[randomBelow(entropy, characters.length)] ?? '';
}

/** Returns a uniformly random number from 0 to `bound` - 1. */
function randomBelow(entropy: Entropy, bound: number): number {
  const space = 2 ** 32;
  const fair = space - (space % bound);
  for (;;) {
    const word = entropy.bytes(4).reduce((sum, byte) => sum * 256 + byte, 0);
    // Numbers above the largest multiple of `bound` would favour the first characters.
    if (word < fair) return word % bound;
  }
}
