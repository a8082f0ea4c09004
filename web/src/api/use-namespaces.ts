import { sysInternalUiNamespaces } from '@holdfast/api/endpoints/sys-internal';
import { useMemo } from 'react';
import { childOf, homeStore } from '../session/namespace.ts';
import { useStore } from '../session/use-store.ts';
import { type ReadResult, useRead } from './use-read.ts';

/** Returns the descendants of the token's own namespace (`home`) in which it has any capability, as sorted paths from the root. */
export function useNamespaces(): ReadResult & { readonly names: readonly string[] } {
  const home = useStore(homeStore);
  const reading = useRead(sysInternalUiNamespaces, {}, { namespace: home });
  const keys = reading.answer?.data['keys'];
  const names = useMemo(
    () => (Array.isArray(keys) ? keys.map((key) => childOf(home, String(key))).sort() : []),
    [keys, home],
  );
  return { ...reading, names };
}
