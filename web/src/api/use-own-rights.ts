import type { Endpoint } from '@holdfast/api';
import { homeStore, isWithin } from '../session/namespace.ts';
import { useNamespace, useStore } from '../session/use-store.ts';
import type { FieldValues } from './endpoint-request.ts';
import { type ReadOptions, type ReadResult, useRead } from './use-read.ts';

/**
 * Reads an endpoint that reports the token's own capabilities, for the namespace that the UI shows. The default policy allows
 * this only in the token's own namespace (`home`), so the request is sent there, with the shown namespace as a parameter.
 */
export function useOwnRights(
  endpoint: Endpoint,
  values: FieldValues = {},
  options: ReadOptions = {},
): ReadResult {
  const shown = useNamespace();
  const home = useStore(homeStore);
  return useRead(
    endpoint,
    { ...values, namespace: descendantOf(home, shown) },
    { ...options, namespace: home },
  );
}

/** Returns the path of the namespace `shown` relative to `home`, the token's own namespace. Undefined unless it is a descendant. */
export function descendantOf(home: string, shown: string): string | undefined {
  return (isWithin(shown, home) && shown.slice(home.length).replace(/^\//, '')) || undefined;
}
