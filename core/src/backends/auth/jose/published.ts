/**
 * A per-mount cache of the documents that issuers publish (key sets, discovery documents), each for a bounded time.
 *
 * - Concurrent logins that need the same document share one request.
 * - A stale document is fetched again. If its server does not respond, the stale one is used for a while, and later logins do not
 *   wait for that server.
 * - Early refreshes are rate limited, so that tokens with invented key IDs cannot force requests.
 */

import type { Env } from '../../../base/env.ts';
import type { Slot } from '../../../base/memory.ts';
import { Outage } from '../../../base/outage.ts';
import { RecentlyUsed } from '../../../base/recently-used.ts';
import { Fault } from '../../../base/refusal.ts';
import { documentAt, type FetchContext } from './fetch.ts';

/** The URL of a published document, and the CAs to trust when fetching it. */
export type DocumentSource = {
  readonly url: string /** '' trusts the system's CAs. */;
  readonly caPem: string;
};

/** After this time a document is fetched again, ms. */
const FRESH_MS = 10 * 60_000;
/** How long a stale document may be used while its server does not respond, ms. */
const USABLE_MS = 24 * 60 * 60_000;
/** After a failure, callers that can do without the server skip it for this long, ms. */
const FAILURE_MS = 60_000;
/** The timeout for refreshing a document of which a usable copy is cached, ms. */
const REFRESH_MS_MAX = 2000;
/** The maximum number of early refreshes in one window. */
const EARLY_REFRESHES_MAX = 3;
const EARLY_REFRESH_WINDOW_MS = 10_000;
/** The maximum number of documents that one mount caches: more than a configuration names. */
const DOCUMENTS_MAX = 256;

type Outcome<T> = { readonly value: T } | { readonly failure: unknown };

type Entry<T> = {
  value: { readonly content: T; readonly readAt: number } | undefined;
  failedAt: number;
  /** The request in flight, which concurrent callers share. */
  asking: Promise<Outcome<T>> | undefined;
  /** The times of recent early refreshes. */
  renewals: readonly number[];
};

export type DocumentCache<T> = {
  /** Returns the cached document, or fetches it. Throws Fault with the reason on failure. */
  current(external: FetchContext, page: DocumentSource): Promise<T>;
  /** Fetches the document early because it lacks something. Returns undefined if that is rate limited. */
  renewed(external: FetchContext, page: DocumentSource): Promise<T | undefined>;
  /** Fetches the document now. Throws Fault with the reason on failure. */
  fetched(external: FetchContext, page: DocumentSource): Promise<T>;
};

/** Creates a cache for one kind of document. `read` parses it, and throws Fault if it is invalid. */
export function documentCache<T>(
  read: (document: unknown, page: DocumentSource, env: Env) => T,
): DocumentCache<T> {
  const slot: Slot<RecentlyUsed<Entry<T>>> = { create: () => new RecentlyUsed(DOCUMENTS_MAX) };

  function entryOf({ instance }: FetchContext, { url, caPem }: DocumentSource): Entry<T> {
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

  async function fetchNow(
    external: FetchContext,
    page: DocumentSource,
    entry: Entry<T>,
    ms?: number,
  ): Promise<Outcome<T>> {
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

  async function refresh(
    external: FetchContext,
    page: DocumentSource,
    entry: Entry<T>,
    ms?: number,
  ): Promise<T> {
    for (;;) {
      const joined = entry.asking !== undefined;
      entry.asking ??= fetchNow(external, page, entry, ms).finally(() => {
        entry.asking = undefined;
      });
      const outcome = await entry.asking;
      if ('value' in outcome) return outcome.value;
      // The login that started the request was aborted; this one continues.
      if (joined && !(outcome.failure instanceof Fault) && !external.signal.aborted) continue;
      throw outcome.failure;
    }
  }

  return {
    async current(external, page) {
      const entry = entryOf(external, page);
      const { value } = entry;
      const now = external.env.clock.monotonic();
      if (value === undefined || now - value.readAt >= USABLE_MS) return refresh(external, page, entry);
      if (now - value.readAt < FRESH_MS || now - entry.failedAt < FAILURE_MS) return value.content;
      try {
        return await refresh(external, page, entry, REFRESH_MS_MAX);
      } catch (failure) {
        if (failure instanceof Fault) return value.content;
        throw failure;
      }
    },
    async renewed(external, page) {
      const entry = entryOf(external, page);
      const now = external.env.clock.monotonic();
      const recent = entry.renewals.filter((at) => now - at < EARLY_REFRESH_WINDOW_MS);
      if (entry.asking === undefined) {
        if (recent.length >= EARLY_REFRESHES_MAX) return undefined;
        entry.renewals = [...recent, now];
      }
      return refresh(external, page, entry).catch((failure: unknown) => {
        // An attempt that failed in an outage must not use up the rate limit: a token with a new key would then be reported as
        // invalid.
        if (failure instanceof Outage) entry.renewals = entry.renewals.slice(0, EARLY_REFRESHES_MAX - 1);
        throw failure;
      });
    },
    fetched: (external, page) => refresh(external, page, entryOf(external, page)),
  };
}
