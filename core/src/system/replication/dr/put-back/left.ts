/** The changes of a set that are not put back: why, and what the operator does instead. */

import { isOfMembers } from '../../../../identity/keys.ts';
import { SYSTEM_MOUNT } from '../../../../kernel/system-mount.ts';
import type { Owner } from '../stranded/lost-changes.ts';
import { MARKS_PREFIX } from '../stranded/marks.ts';

const REASONS = {
  token:
    'Tokens and their cubbyholes stay lost, because a revocation on this cluster leaves no trace of a token that it lacks. Their holders log in again. "holdfast operator dr revived" lists lost revocations.',
  mount:
    'Only new mounts come back, from a table of up to about 2,000. Repeat any other enable, tune, move or disable by hand: a move or a disable would end what clients have made here since.',
  setting:
    'Other settings and secret ids may depend on what has changed since, here or in another system. Write them again by hand.',
} as const;

type Kind = keyof typeof REASONS;

/** Counts storage entries. */
export class Left {
  readonly #changes = new Map<Kind, number>();

  count(owner: Owner | undefined, key: string): void {
    // These follow from the writes that are put back.
    if (isOfMembers(key) || key.startsWith(MARKS_PREFIX)) return;
    this.add(kindOf(owner, key), 1);
  }

  add(kind: Kind, changes: number): void {
    this.#changes.set(kind, changes + (this.#changes.get(kind) ?? 0));
  }

  rows(): readonly { readonly kind: Kind; readonly changes: number; readonly reason: string }[] {
    return [...this.#changes]
      .filter(([, changes]) => changes > 0)
      .map(([kind, changes]) => ({ kind, changes, reason: REASONS[kind] }));
  }
}

function kindOf(owner: Owner | undefined, key: string): Kind {
  if (owner?.mount !== SYSTEM_MOUNT) return owner === undefined ? 'mount' : 'setting';
  if (/^local\/(?:token\/(?!roles\/)|lease\/|cubbyhole\/)/.test(key)) return 'token';
  return /^\w+\/core\/(?:mount|auth|synchronous)/.test(key) ? 'mount' : 'setting';
}
