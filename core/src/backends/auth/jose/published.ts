/**
 * What issuers publish (keys, discovery documents), cached by each mount for a bounded time.
 *
 * - Logins that need the same page at the same time wait for one answer.
 * - A page that grew old is asked for again. When its server does not answer, the old one goes on for a while, and the next
 *   logins do not wait for that server.
 * - Before that time it is asked for again only so often: tokens with invented key ids must not make a server ask.
 */

import type { Env } from '../../../base/env.ts';
import type { Slot } from '../../../base/memory.ts';
import { Outage } from '../../../base/outage.ts';
import { RecentlyUsed } from '../../../base/recently-used.ts';
import { Fault } from '../../../base/refusal.ts';
import { type Asking, documentAt } from './answer.ts';

export type Page = {
  readonly url: string /** '' trusts the authorities of the system. */;
  readonly caPem: string;
};

/** After this time a page is asked for again, ms. */
const FRESH_MS = 10 * 60_000;
/** So long it may be used while its server does not answer, ms. */
const USABLE_MS = 24 * 60 * 60_000;
/** A server that did not answer is left alone for this long by those who can do without it, ms. */
const FAILURE_MS = 60_000;
/** Longest wait for a page of which there is a usable old one, ms. */
const RENEWAL_MS_MAX = 2000;
/** Early renewals within one window. */
const RENEWALS_MAX = 3;
const RENEWAL_WINDOW_MS = 10_000;
/** Most pages that one mount caches: more than a configuration names. */
const PAGES_MAX = 256;

type Outcome<T> = { readonly value: T } | { readonly failure: unknown };

type Entry<T> = {
  value: { readonly content: T; readonly readAt: number } | undefined;
  failedAt: number;
  asking: Promise<Outcome<T>> | undefined;
  renewals: readonly number[];
};

export type Published<T> = {
  /** The page as it is kept, or as its server gives it now. Throws Fault with why there is none. */
  current(external: Asking, page: Page): Promise<T>;
  /** The page asked for again because something is missing in it; undefined when that happened too often just now. */
  renewed(external: Asking, page: Page): Promise<T | undefined>;
  /** The page as its server gives it now. Throws Fault with why there is none. */
  fetched(external: Asking, page: Page): Promise<T>;
};

/** Pages of one kind. `read` throws Fault for a document that is no such page. */
export function published<T>(read: (document: unknown, page: Page, env: Env) => T): Published<T> {
  const slot: Slot<RecentlyUsed<Entry<T>>> = { create: () => new RecentlyUsed(PAGES_MAX) };

  function entryOf({ instance }: Asking, { url, caPem }: Page): Entry<T> {
    const entries = instance.memory(slot);
    const key = JSON.stringify([url, caPem]);
    const found: Entry<T> = entries.get(key) ?? {
      value: undefined,
      failedAt: Number.NEGATIVE_INFINITY,
      asking: undefined,
      renewals: [],
    };
    entries.set(key, found);
    return found;
  }

  async function askNow(external: Asking, page: Page, entry: Entry<T>, ms?: number): Promise<Outcome<T>> {
    const { clock } = external.env;
    try {
      const content = read(await documentAt(external, page.url, page.caPem, ms), page, external.env);
      entry.value = { content, readAt: clock.monotonic() };
      return { value: content };
    } catch (failure) {
      if (failure instanceof Fault) entry.failedAt = clock.monotonic();
      return { failure };
    }
  }

  async function ask(external: Asking, page: Page, entry: Entry<T>, ms?: number): Promise<T> {
    for (;;) {
      const joined = entry.asking !== undefined;
      entry.asking ??= askNow(external, page, entry, ms).finally(() => {
        entry.asking = undefined;
      });
      const outcome = await entry.asking;
      if ('value' in outcome) return outcome.value;
      // The login that asked was ended itself; this one goes on.
      if (joined && !(outcome.failure instanceof Fault) && !external.signal.aborted) continue;
      throw outcome.failure;
    }
  }

  return {
    async current(external, page) {
      const entry = entryOf(external, page);
      const { value } = entry;
      const now = external.env.clock.monotonic();
      if (value === undefined || now - value.readAt >= USABLE_MS) return ask(external, page, entry);
      if (now - value.readAt < FRESH_MS || now - entry.failedAt < FAILURE_MS) return value.content;
      try {
        return await ask(external, page, entry, RENEWAL_MS_MAX);
      } catch (failure) {
        if (failure instanceof Fault) return value.content;
        throw failure;
      }
    },
    async renewed(external, page) {
      const entry = entryOf(external, page);
      const now = external.env.clock.monotonic();
      const recent = entry.renewals.filter((at) => now - at < RENEWAL_WINDOW_MS);
      if (entry.asking === undefined) {
        if (recent.length >= RENEWALS_MAX) return undefined;
        entry.renewals = [...recent, now];
      }
      return ask(external, page, entry).catch((failure: unknown) => {
        // An outage does not count: at the limit, a token with a new key would be called invalid.
        if (failure instanceof Outage) entry.renewals = entry.renewals.slice(0, RENEWALS_MAX - 1);
        throw failure;
      });
    },
    fetched: (external, page) => ask(external, page, entryOf(external, page)),
  };
}
