/** The declarations of a type, fetched when they are needed. */
import { useEffect, useState } from 'react';
import { type Declared, declaredBy } from './declared.ts';
import { loadWithRetry } from './load-with-retry.ts';
import { mountType } from './mount-types.ts';

/** The empty declarations of a type that the Web UI does not know. */
const NOTHING: Declared = declaredBy({});

/** Loads the endpoint declarations of a secrets engine or auth method. `type` is undefined while it is not known. */
export function useDeclared(type: string | undefined): {
  readonly declared: Declared | undefined;
  readonly error: unknown;
} {
  const [found, setFound] = useState<{ type: string; declared?: Declared; error?: unknown }>();
  useEffect(() => {
    if (type === undefined) return;
    let isCancelled = false;
    const load = mountType(type).declared;
    const reading = load === undefined ? Promise.resolve(NOTHING) : loadWithRetry(load).then(declaredBy);
    reading.then(
      (declared) => !isCancelled && setFound({ type, declared }),
      (error: unknown) => !isCancelled && setFound({ type, error }),
    );
    return () => {
      isCancelled = true;
    };
  }, [type]);
  const current = found?.type === type ? found : undefined;
  return { declared: current?.declared, error: current?.error };
}
