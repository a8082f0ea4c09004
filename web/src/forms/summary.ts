/**
 * Formats stored settings for display. Only declared fields are shown, and never a sensitive one, whatever the response contains.
 * Pure.
 */
import type { Field } from '@holdfast/api';
import { durationText, numberText, secondsOf } from '../components/time.ts';
import { namesIn } from './choices.ts';
import type { FormField } from './model.ts';

export type Value =
  | { readonly kind: 'unset' | 'text' | 'block'; readonly text: string }
  | { readonly kind: 'list'; readonly items: readonly string[] };

export type Setting = FormField & {
  readonly value: Value;
  /** Whether the setting is collapsed: it is unset or at its default, and does not match `ALWAYS`. */
  readonly isFolded: boolean;
};

/** The settings that are shown even at their default. */
const ALWAYS =
  /^(?:(?:token_|allowed_)?policies|(?:token_|default_|secret_id_)?ttl|(?:token_)?max_ttl|allowed_(?:domains|roles)|issuer_ref|(?:key|credential)_type|bind_secret_id|rate|interval)$/;

/** Policies determine what a login can do, so they come first. */
const FIRST = /^(?:name|(?:token_)?policies)$/;

/** Returns the display values of those `fields` that `data` contains, with the name and the policies first. */
export function settingsOf(
  fields: readonly FormField[],
  data: Readonly<Record<string, unknown>>,
): readonly Setting[] {
  return fields
    .filter(({ name, field }) => field.sensitive !== true && name in data)
    .map(({ name, field }) => {
      const value = displayValue(name, field, data[name]);
      const usual = displayValue(
        name,
        field,
        field.default ?? field.choices?.find((one) => one === 'default'),
      );
      return {
        name,
        field,
        value,
        isFolded: !ALWAYS.test(name) && JSON.stringify(value) === JSON.stringify(usual),
      };
    })
    .sort((a, b) => Number(FIRST.test(b.name)) - Number(FIRST.test(a.name)));
}

function displayValue(name: string, field: Field, value: unknown): Value {
  const text = (words: string): Value => ({ kind: 'text', text: words });
  const unset: Value = { kind: 'unset', text: unsetText(name, field) };
  if (field.type === 'bool') return text(value === true ? 'Yes' : 'No');
  if (value === undefined || value === null || value === '') return unset;
  const seconds = field.type === 'duration' || name.endsWith('_ttl') ? secondsOf(String(value)) : undefined;
  if (seconds === 0 || value === 0) return Number.parseInt(String(field.default), 10) > 0 ? text('0') : unset;
  if (seconds !== undefined) return text(durationText(seconds));
  if (typeof value === 'number')
    return text(name === 'port' || /_(?:bits|id)$/.test(name) ? String(value) : numberText(value));
  const items = itemsOf(field, value);
  if (items.length === 0) return unset;
  if (field.whole || items.some((item) => item.includes('\n')))
    return { kind: 'block', text: items.join('\n') };
  return typeof value === 'object' || field.compared === 'policies'
    ? { kind: 'list', items }
    : text(String(value));
}

function itemsOf(field: Field, value: unknown): readonly string[] {
  const plain = (item: unknown) => (typeof item === 'object' ? JSON.stringify(item) : String(item));
  if (Array.isArray(value)) return value.map(plain);
  if (typeof value === 'object')
    return Object.entries(value ?? {}).map(([key, item]) => (item === '' ? key : `${key}=${plain(item)}`));
  return field.compared === 'policies' ? namesIn(String(value)) : [String(value)];
}

function unsetText(name: string, field: Field): string {
  if (/^secret_id_ttl$|num_uses$/.test(name)) return 'No limit';
  if (/^(?:token_|default_)?(?:max_)?ttl$/.test(name)) return 'Mount default';
  return field.compared === 'policy' && name !== 'allowed_policies' ? 'None' : 'Not set';
}
