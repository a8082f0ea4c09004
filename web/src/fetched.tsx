/** Pages whose code is fetched when they are opened, or ahead of that. */
import { type ComponentType, useEffect, useState } from 'react';
import { Loading } from './components/page.tsx';
import { patiently } from './patiently.ts';

export type Fetched<P = object> = ComponentType<P> & { readonly fetch: () => Promise<unknown> };

type Load<P> = () => Promise<{ readonly default: ComponentType<P> }>;

/**
 * In place of React's `lazy`: that one shows what it had to wait for 300 ms later than it could, and keeps the page that
 * was left alive until then, timers and all.
 */
export function fetched(load: Load<object>): Fetched;
export function fetched<P extends object>(load: Load<P>): Fetched<P>;
export function fetched<P extends object>(load: Load<P>): Fetched<P> {
  let here: ComponentType<P> | undefined;
  const fetch = async (): Promise<ComponentType<P>> => {
    here ??= (await load()).default;
    return here;
  };
  function Page(props: P) {
    const [Shown, show] = useState<ComponentType<P> | undefined>(() => here);
    const [failure, fail] = useState<{ readonly error: unknown }>();
    useEffect(() => {
      if (Shown !== undefined) return;
      let left = false;
      patiently(fetch).then(
        (page) => !left && show(() => page),
        (error: unknown) => !left && fail({ error }),
      );
      return () => {
        left = true;
      };
    }, [Shown]);
    if (failure !== undefined) throw failure.error;
    return Shown === undefined ? <Loading what="Loading the page" /> : <Shown {...props} />;
  }
  return Object.assign(Page, { fetch });
}
