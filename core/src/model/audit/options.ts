/** Options of a device that shape its lines, whatever its type. */

import { parseBool } from '@holdfast/api/values';
import { badRequest } from '../../base/refusal.ts';

export type LineOptions = {
  /** Secrets in clear. */
  readonly raw: boolean;
  readonly hmacAccessor: boolean;
  /** LIST answers show how many names there were, not which. */
  readonly elideListResponses: boolean;
};

/** Refusal 400 for values that cannot be, and for a prefix, which could make a log file into a program. */
export function lineOptions(options: Readonly<Record<string, string>>): LineOptions {
  const { format = 'json' } = options;
  if (format !== 'json') throw badRequest(`unknown format type "${format}"`);
  if ('prefix' in options) throw badRequest('audit log prefixing is not allowed');
  return {
    raw: boolOption(options, 'log_raw', false),
    hmacAccessor: boolOption(options, 'hmac_accessor', true),
    elideListResponses: boolOption(options, 'elide_list_responses', false),
  };
}

export function boolOption(
  options: Readonly<Record<string, string>>,
  name: string,
  absent: boolean,
): boolean {
  const text = options[name];
  if (text === undefined) return absent;
  const value = parseBool(text);
  if (value !== undefined) return value;
  throw badRequest(`option "${name}" must be true or false`);
}
