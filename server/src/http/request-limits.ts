/** The limits that a listener sets on JSON bodies and tokens. They narrow the fixed ones, and never widen them. */
import { exactNumberText } from '@holdfast/core/base/json';
import type { Steps } from '@holdfast/core/base/pace';
import { Refusal } from '@holdfast/core/base/refusal';
import type { Request } from '@holdfast/core/model/logical/request';
import type { RequestLimits } from '../config/listener-stanza.ts';

/** Values that are checked in one step. */
const STEP_VALUES = 2000;

/** Checks a request's body and token against `limits`. Throws Refusal 413 that names the setting, or 431 for the token. */
export function* checkLimits({ body, token }: Request, limits: RequestLimits): Steps<void> {
  const check = (name: keyof RequestLimits, count: number, status = 413): void => {
    const max = limits[name];
    if (max !== undefined && count > max)
      throw new Refusal(status, `the request exceeds ${name} of this listener, which is ${max}`);
  };
  check('max_token_header_size', token?.length ?? 0, 431);
  // As Go's decoder counts them: each bracket, key and plain value is a token.
  let tokens = 0;
  let strings = 0;
  let seen = 0;
  const waiting: (readonly [value: unknown, depth: number])[] = [[body, 1]];
  for (let next = waiting.pop(); next !== undefined; next = waiting.pop()) {
    const [value, depth] = next;
    tokens += 1;
    if (typeof value === 'string') {
      strings += 1;
      check('max_json_string_value_length', Buffer.byteLength(value));
    } else if (typeof value === 'object' && value !== null && exactNumberText(value) === undefined) {
      const isList = Array.isArray(value);
      const children = Object.values(value);
      const keys = isList ? 0 : children.length;
      tokens += 1 + keys;
      strings += keys;
      check('max_json_depth', depth);
      check(isList ? 'max_json_array_element_count' : 'max_json_object_entry_count', children.length);
      for (const child of children) waiting.push([child, depth + 1]);
    }
    check('max_json_token', tokens);
    check('max_json_token_count', tokens);
    check('max_request_json_strings', strings);
    seen += 1;
    if (seen % STEP_VALUES === 0) yield;
  }
}
