/** What a person types into a form: a state that is not lost by a step aside, nor by the end of the session. */
import { createContext, useContext, useEffect, useState } from 'react';
import { forgetDraft, keptDraft, noteDraft, returned } from '../session/drafts.ts';
import { UNSAVED } from './guards.ts';
import { currentPath } from './history.ts';
import { useGuard } from './use-guard.ts';

export type TypedState<T> = {
  readonly value: T;
  readonly set: (change: T | ((before: T) => T)) => void;
  /** Whether it differs from what was there at first, or was saved. */
  readonly changed: boolean;
  /** What is there now is saved. */
  readonly saved: () => void;
};

/** A part of a page that needs to know whether something inside it is unsaved provides a set; each change is in it. */
export const ChangesScope = createContext<Set<symbol> | undefined>(undefined);

/**
 * Every field that a person fills to change something lives in one of these, so that all are guarded alike. Fields that
 * only lead somewhere (a look-up, a login) are plain states.
 *
 * @param name tells what is typed on one page apart.
 * @param initial what is there at first; only the first one counts. JSON.
 * @param same whether two values stand for the same; by their JSON when absent.
 */
export function useTyped<T>(
  name: string,
  initial: T | (() => T),
  same: (now: T, before: T) => boolean = sameJson,
): TypedState<T> {
  const [place] = useState(currentPath);
  const [owner] = useState(() => Symbol(name));
  const [base, setBase] = useState(initial);
  const [value, set] = useState<T>(() => {
    const draft = keptDraft(place, name);
    // It was written by this very hook.
    return draft === undefined ? base : (draft.value as T);
  });
  const changed = !same(value, base);
  useGuard(changed ? UNSAVED : undefined);
  const scope = useContext(ChangesScope);
  useEffect(() => {
    if (changed) scope?.add(owner);
    return () => void scope?.delete(owner);
  }, [scope, owner, changed]);
  useEffect(() => returned(place, name), [place, name]);
  useEffect(() => {
    noteDraft(owner, { place, name, value, changed });
    return () => forgetDraft(owner);
  }, [owner, place, name, value, changed]);
  return { value, set, changed, saved: () => setBase(value) };
}

/** One member of what is typed, for a field. */
export function member<T extends object, K extends keyof T & string>(
  typed: TypedState<T>,
  name: K,
): { readonly value: T[K]; readonly onChange: (value: T[K]) => void } {
  return {
    value: typed.value[name],
    onChange: (value) => typed.set((before) => ({ ...before, [name]: value })),
  };
}

function sameJson(a: unknown, b: unknown): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}
