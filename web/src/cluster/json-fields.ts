/** Reads the fields of JSON responses as the expected type, or as an empty value. Pure. */

import { isObject } from '@holdfast/api/values';
import type { Json } from '../api/call.ts';

export function text(value: unknown): string {
  return typeof value === 'string' ? value : '';
}

/** Returns a number, also from a numeric string, because Vault writes some numbers as strings. */
export function number(value: unknown): number | undefined {
  if (typeof value === 'number') return value;
  return typeof value === 'string' && /^-?\d+(?:\.\d+)?$/.test(value) ? Number(value) : undefined;
}

export function list(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [];
}

export function object(value: unknown): Json | undefined {
  return isObject(value) ? { ...value } : undefined;
}
