/** The state of a user's unsaved input, which is protected against navigating away and against session expiry. */
import { createContext, useContext, useEffect, useState } from 'react';
import { forgetDraft, markRestored, noteDraft, savedDraft } from '../session/drafts.ts';
import { UNSAVED } from './guards.ts';
import { currentPath } from './history.ts';
import { useGuard } from './use-guard.ts';

export type DraftState<T> = {
  readonly value: T;
  readonly set: (change: T | ((before: T) => T)) => void;
  /** Whether it differs from what was there at first, or was saved. */
  readonly changed: boolean;
  /** Marks the current value as saved. */
  readonly saved: () => void;
};

/**
 * A set that holds one symbol for each changed draft below its provider, so that a part of a page can tell whether it contains
 * unsaved input.
 */
export const ChangesScope = createContext<Set<symbol> | undefined>(undefined);

/**
 * Holds a form's unsaved input. Every field that changes something uses this hook, so that all are guarded alike; fields that
 * only navigate (a lookup, a login) use plain state. `name` distinguishes the drafts on one page. `initial` must be JSON, and
 * only its first value counts. `same` compares two values, by default by their JSON.
 */
export function useDraft<T>(
  name: string,
  initial: T | (() => T),
  same: (now: T, before: T) => boolean = sameJson,
): DraftState<T> {
  const [path] = useState(currentPath);
  const [owner] = useState(() => Symbol(name));
  const [base, setBase] = useState(initial);
  const [value, set] = useState<T>(() => {
    const draft = savedDraft(path, name);
    // This same hook has written the draft, so the type holds.
    return draft === undefined ? base : (draft.value as T);
  });
  const changed = !same(value, base);
  useGuard(changed ? UNSAVED : undefined);
  const scope = useContext(ChangesScope);
  useEffect(() => {
    if (changed) scope?.add(owner);
    return () => void scope?.delete(owner);
  }, [scope, owner, changed]);
  useEffect(() => markRestored(path, name), [path, name]);
  useEffect(() => {
    noteDraft(owner, { path, name, value, changed });
    return () => forgetDraft(owner);
  }, [owner, path, name, value, changed]);
  return { value, set, changed, saved: () => setBase(value) };
}

/** Binds one property of the draft to a field. */
export function bindField<T extends object, K extends keyof T & string>(
  typed: DraftState<T>,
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

/** As `bindField`, for a checkbox. */
export function bindCheckbox<T extends object, K extends keyof T & string>(typed: DraftState<T>, name: K) {
  const { value, onChange } = bindField(typed, name);
  return { checked: value, onChange };
}
