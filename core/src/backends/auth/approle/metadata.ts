/** Parses the metadata of a secret ID, in every form that Vault accepts. */

import { fromBase64Lines, tryText } from '../../../base/bytes.ts';
import { tryParseJson } from '../../../base/json.ts';
import { JSON_KEYS_MAX } from '../../../base/limits.ts';
import { badRequest } from '../../../base/refusal.ts';

/**
 * Parses a JSON object of strings, or `name=value,name=value`, either optionally in base64. Throws Refusal 400 with Vault's
 * message for anything else.
 */
export function parseMetadata(given: string): Readonly<Record<string, string>> {
  const trimmed = given.trim();
  if (trimmed === '') return {};
  const input = tryText(fromBase64Lines(trimmed)) ?? trimmed;
  // The limit on a body's values holds for those in a string too.
  if (input.split(',', JSON_KEYS_MAX + 1).length > JSON_KEYS_MAX)
    throw unparsable(`it has more than ${JSON_KEYS_MAX} commas`);
  const metadata = input.startsWith('{') ? objectOf(input) : pairsOf(input);
  for (const [name, value] of Object.entries(metadata)) {
    if (name !== '' && value === '') throw unparsable(`invalid value for key "${name}"`);
  }
  return metadata;
}

function unparsable(why: string): Error {
  return badRequest(`failed to parse metadata: failed to parse the input: ${why}`);
}

function objectOf(input: string): Readonly<Record<string, string>> {
  const parsed = tryParseJson(input);
  if (parsed === undefined) throw unparsable('invalid JSON object');
  const entries = Object.entries(parsed as object).map(([name, value]) => [name, value ?? '']);
  if (entries.some(([, value]) => typeof value !== 'string')) {
    throw unparsable('the values of the JSON object must be strings');
  }
  return Object.fromEntries(entries);
}

function pairsOf(input: string): Readonly<Record<string, string>> {
  const pairs = input
    .split(',')
    .map((pair) => pair.trim())
    .filter((pair) => pair !== '')
    .map((pair) => {
      const at = pair.indexOf('=');
      if (at < 0) throw unparsable('invalid <key,value> format');
      const [name, value] = [pair.slice(0, at).trim(), pair.slice(at + 1).trim()];
      if (name === '' || value === '') {
        throw unparsable(`invalid <key,value> pair: key: "${name}" value: "${value}"`);
      }
      return [name, value];
    });
  return Object.fromEntries(pairs);
}
