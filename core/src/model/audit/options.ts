/** The options that a device has, and those among them that shape its lines, whatever its type. */

import { parseBool } from '@holdfast/api/values';
import { refuseMisspelled } from '../../base/misspelling.ts';
import { noEffect } from '../../base/no-effect.ts';
import { badRequest } from '../../base/refusal.ts';

export type LineOptions = {
  /** Secrets in clear. */
  readonly raw: boolean;
  readonly hmacAccessor: boolean;
  /** LIST responses show only the number of names. */
  readonly elideListResponses: boolean;
};

const OF_EVERY_TYPE: readonly string[] = [
  'elide_list_responses',
  'exclude',
  'fallback',
  'filter',
  'format',
  'hmac_accessor',
  'log_raw',
  'skip_test',
];

const OF_TYPE: ReadonlyMap<string, readonly string[]> = new Map([
  ['file', ['file_path', 'mode', 'path']],
  ['socket', ['address', 'socket_type', 'write_timeout']],
  ['syslog', ['address', 'facility', 'tag', 'write_timeout']],
]);

/** Warnings about the options that a device of `type` does not read. Throws Refusal 400 for a misspelled restriction. */
export function ignoredOptions(type: string, options: Readonly<Record<string, string>>): readonly string[] {
  const given = Object.keys(options).filter((name) => options[name] !== '');
  const known = [...OF_EVERY_TYPE, ...(OF_TYPE.get(type) ?? [])];
  for (const name of given) if (!known.includes(name)) refuseMisspelled(name, options[name], known);
  const target = type === 'file' ? (options['file_path'] ?? options['path'] ?? '') : undefined;
  const among = (name: string, isIgnored: boolean) => (isIgnored && given.includes(name) ? [name] : []);
  return [
    ...noEffect(
      'options',
      given.filter((name) => !known.includes(name)),
      `a ${type} device has no such option`,
    ),
    ...noEffect(
      'options',
      among('path', target !== undefined && target !== options['path']),
      'file_path overrides it',
    ),
    ...noEffect(
      'options',
      among('mode', /^(?:stdout|stderr|discard)$/i.test(target ?? '')),
      'the device has no file',
    ),
  ];
}

/** Parses the line options. Refusal 400 for invalid values, and for a prefix, which could turn a log file into a program. */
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

/** Parses a boolean option, or returns `absent` if it is not set. Refusal 400 for an invalid value. */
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
