/** Lazily loaded pages, whose code is fetched when they are opened or prefetched. */
import { type ComponentType, useEffect, useState } from 'react';
import { Loading } from './components/page.tsx';
import { loadWithRetry } from './load-with-retry.ts';

export type LazyPage<P = object> = ComponentType<P> & { readonly fetch: () => Promise<unknown> };

type Load<P> = () => Promise<{ readonly default: ComponentType<P> }>;

/**
 * Replaces React's `lazy`, which shows a loaded page 300 ms later than it could, and keeps the previous page and its timers alive
 * until then.
 */
export function lazyPage(load: Load<object>): LazyPage;
export function lazyPage<P extends object>(load: Load<P>): LazyPage<P>;
export function lazyPage<P extends object>(load: Load<P>): LazyPage<P> {
  let loaded: ComponentType<P> | undefined;
  const fetch = async (): Promise<ComponentType<P>> => {
    loaded ??= (await load()).default;
    return loaded;
  };
  // biome-ignore lint/correctness/noComponentHookFactories: lazyPage is called once for each page, not while rendering
  function Page(props: P) {
    const [Shown, show] = useState<ComponentType<P> | undefined>(() => loaded);
    const [failure, fail] = useState<{ readonly error: unknown }>();
    useEffect(() => {
      if (Shown !== undefined) return;
      let isUnmounted = false;
      loadWithRetry(fetch).then(
        (page) => !isUnmounted && show(() => page),
        (error: unknown) => !isUnmounted && fail({ error }),
      );
      return () => {
        isUnmounted = true;
      };
    }, [Shown]);
    if (failure !== undefined) throw failure.error;
    return Shown === undefined ? <Loading what="Loading the page" /> : <Shown {...props} />;
  }
  return Object.assign(Page, { fetch });
}
