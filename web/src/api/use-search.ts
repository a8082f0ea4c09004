/** Searches for secrets by path with `sys/search`. It requests the result pages one after another, and shows each as it arrives. */
import { sysSearch } from '@holdfast/api/endpoints/sys-search';
import { useEffect, useState } from 'react';
import { list, object, text } from '../cluster/json-fields.ts';
import { call } from './call.ts';

export type Match = { readonly mount: string; readonly path: string };

export type SearchState = {
  readonly matches: readonly Match[];
  /** `full` means that the limit of matches is reached, and there may be more. */
  readonly state: 'idle' | 'searching' | 'done' | 'full';
  readonly error?: unknown;
};

const MATCHES_MAX = 500;

export function useSearch(query: string, path: string, limit = MATCHES_MAX): SearchState {
  const [found, setFound] = useState<SearchState>({ matches: [], state: 'idle' });
  useEffect(() => {
    setFound({ matches: [], state: query === '' ? 'idle' : 'searching' });
    if (query === '') return;
    const abort = new AbortController();
    const { signal } = abort;
    const fetchPage = async (before: readonly Match[], after: string): Promise<void> => {
      const { data } = await call(
        sysSearch,
        'read',
        { query, path, after, limit: limit - before.length },
        { signal },
      );
      const more = list(data['matches'])
        .map(object)
        .map((row) => ({ mount: text(row?.['mount']), path: text(row?.['path']) }));
      const matches = [...before, ...more];
      const next = text(data['next']);
      const state = next === '' ? 'done' : matches.length < limit ? 'searching' : 'full';
      setFound({ matches, state });
      if (state === 'searching') await fetchPage(matches, next);
    };
    fetchPage([], '').catch(
      (error: unknown) => signal.aborted || setFound({ matches: [], state: 'idle', error }),
    );
    return () => abort.abort();
  }, [query, path, limit]);
  return found;
}
