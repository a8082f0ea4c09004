/**
 * Keeps unsaved input when a session expires. It is held in memory only, and restored if the same user logs in again. Another
 * user's login, a logout, a seal and a role change discard it.
 */
import { createStore, type Store } from './store.ts';

export type Draft = {
  /** Path of the page. */
  readonly path: string;
  /** Distinguishes the drafts on one page. */
  readonly name: string;
  readonly value: unknown;
  /** Whether it differs from what is saved. */
  readonly changed: boolean;
};

type SavedDrafts = {
  /** Who typed it; see `Session`. */
  readonly identity: string;
  readonly displayName: string;
  readonly drafts: readonly Draft[];
};

/** The drafts on the current page. */
const open = new Map<symbol, Draft>();

export const savedDraftsStore: Store<SavedDrafts | undefined> = createStore<SavedDrafts | undefined>(
  undefined,
);

/** The path of the page on which a draft was restored. */
export const restoredPageStore: Store<string | undefined> = createStore<string | undefined>(undefined);

/** Records a form's current input. Call it with the same `owner` after every change. */
export function noteDraft(owner: symbol, draft: Draft): void {
  open.set(owner, draft);
}

export function forgetDraft(owner: symbol): void {
  open.delete(owner);
}

/** Saves the drafts of a user whose session has expired. */
export function saveDrafts(person: { readonly identity: string; readonly displayName: string }): void {
  const drafts = [...open.values()];
  const { identity, displayName } = person;
  savedDraftsStore.set(drafts.some((draft) => draft.changed) ? { identity, displayName, drafts } : undefined);
}

/** Called after a login. The saved drafts are kept only for the same user. */
export function claimDrafts(identity: string): void {
  if (savedDraftsStore.get()?.identity !== identity) dropDrafts();
}

export function dropDrafts(): void {
  savedDraftsStore.set(undefined);
  restoredPageStore.set(undefined);
}

/** Returns the draft saved before the session expired, if any. It is called during rendering, so it changes nothing. */
export function savedDraft(path: string, name: string): Draft | undefined {
  return savedDraftsStore.get()?.drafts.find((draft) => draft.path === path && draft.name === name);
}

/** Marks a saved draft as restored to its page. */
export function markRestored(path: string, name: string): void {
  const kept = savedDraftsStore.get();
  if (kept === undefined) return;
  const drafts = kept.drafts.filter((draft) => draft.path !== path || draft.name !== name);
  if (drafts.length === kept.drafts.length) return;
  if (savedDraft(path, name)?.changed === true) restoredPageStore.set(path);
  savedDraftsStore.set(drafts.length === 0 ? undefined : { ...kept, drafts });
}
