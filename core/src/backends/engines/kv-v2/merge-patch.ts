/** JSON merge patch (RFC 7396). */

import { isObject } from '@holdfast/api/values';
import type { Steps } from '../../../base/pace.ts';
import type { Json } from '../../../model/logical/request.ts';
import { STEP_FIELDS } from '../document.ts';

/** `target` changed by `patch`: null removes a field, objects merge, everything else replaces. */
export function* mergePatch(target: Json, patch: Json): Steps<Json> {
  const merged: Record<string, unknown> = Object.create(null);
  let seen = 0;
  for (const name of Object.keys(target)) {
    merged[name] = target[name];
    if (++seen % STEP_FIELDS === 0) yield;
  }
  for (const name of Object.keys(patch)) {
    if (++seen % STEP_FIELDS === 0) yield;
    const change = patch[name];
    if (change === null) {
      delete merged[name];
    } else if (isObject(change)) {
      const inner = merged[name];
      merged[name] = yield* mergePatch(isObject(inner) ? inner : {}, change);
    } else {
      merged[name] = change;
    }
  }
  return merged;
}

/** The structure of `document` down to `depth` levels (0: all), every value and deeper field replaced by null. */
export function* withoutValues(document: Json, depth: number): Steps<Json> {
  const shown: Record<string, unknown> = Object.create(null);
  let seen = 0;
  for (const name of Object.keys(document)) {
    if (++seen % STEP_FIELDS === 0) yield;
    const value = document[name];
    const opens = isObject(value) && Object.keys(value).length > 0 && depth !== 1;
    shown[name] = opens ? yield* withoutValues(value, depth === 0 ? 0 : depth - 1) : null;
  }
  return shown;
}
