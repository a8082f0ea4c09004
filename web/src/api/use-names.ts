/** Names from a LIST, in batches, so that a folder of many thousands stays usable. */
import type { Endpoint } from '@holdfast/api';
import { useCallback, useEffect, useState } from 'react';
import { object } from '../cluster/json-fields.ts';
import { type CallOptions, call, type Json } from './call.ts';
import type { FieldValues } from './endpoint-request.ts';
import { hasStatus, isUnanswered, RETRY_MS } from './server-error.ts';

export type Names = {
  readonly names: readonly string[];
  /** What `key_info` says of the names that it has. */
  readonly infos: ReadonlyMap<string, Json>;
  /** True until the first names are here. */
  readonly loading: boolean;
  readonly error: unknown;
  /** Whether there may be more than is here. */
  readonly more: boolean;
  /** Undefined after an error, and at the limit of names. */
  readonly readMore: (() => void) | undefined;
  /** Reads from the beginning, for example after a change. */
  readonly again: () => void;
};

type State = {
  readonly key: string;
  readonly names: readonly string[];
  readonly infos: Names['infos'];
  readonly more: boolean;
  readonly error: unknown;
};

/** The most names that a tab holds: some tens of megabytes. */
const NAMES_MAX = 1_000_000;

/** The default batch size, with which a filter reads 100,000 names in ten requests. */
const NAMES_PER_BATCH = 10_000;

const NOTHING: Pick<Names, 'names' | 'infos'> = { names: [], infos: new Map() };

/**
 * Lists the names at an endpoint. `pageSize` is the number of names in the first request, and `batchSize` in each further one.
 * Give `pageSize` only for endpoints with `after` and `limit`. Without it, all names are read at once.
 */
export function useNames(
  endpoint: Endpoint,
  values: FieldValues,
  options: Pick<CallOptions, 'mount'> & { readonly pageSize?: number; readonly batchSize?: number } = {},
): Names {
  const { pageSize, batchSize = NAMES_PER_BATCH, ...callOptions } = options;
  const key = JSON.stringify([endpoint.backend, endpoint.path, values, callOptions]);
  const [state, setState] = useState<State | undefined>();
  const [cursor, setCursor] = useState<{ readonly key: string; readonly after: string }>({ key, after: '' });
  const [round, setRound] = useState(0);
  const after = cursor.key === key ? cursor.after : '';
  const again = useCallback(() => {
    setCursor({ key, after: '' });
    setRound((number) => number + 1);
  }, [key]);
  // biome-ignore lint/correctness/useExhaustiveDependencies: the key stands for endpoint, values and options
  useEffect(() => {
    const abort = new AbortController();
    let timer: ReturnType<typeof setTimeout> | undefined;
    const size = after === '' ? pageSize : batchSize;
    // Requesting one extra name shows whether there are more.
    const page = size === undefined ? {} : { limit: size + 1, ...(after !== '' && { after }) };
    call(endpoint, 'list', { ...values, ...page }, { ...callOptions, signal: abort.signal })
      .then(({ data }) => data)
      .catch((error: unknown): Json => {
        // An empty list is a 404.
        if (hasStatus(error, 404)) return {};
        throw error;
      })
      .then(
        ({ keys, key_info: described }) => {
          if (abort.signal.aborted) return;
          const answered = Array.isArray(keys) ? keys.map(String) : [];
          const names = answered.slice(0, size);
          const infos = Object.entries(object(described) ?? {}).map(
            ([name, info]) => [name, object(info) ?? {}] as const,
          );
          setState((before) => {
            const previous = after === '' || before?.key !== key ? NOTHING : before;
            return {
              key,
              names: previous.names.concat(names),
              infos: new Map([...previous.infos, ...infos]),
              more: names.length < answered.length,
              error: undefined,
            };
          });
        },
        (error: unknown) => {
          if (abort.signal.aborted) return;
          setState((before) => ({
            ...(before?.key === key ? before : { ...NOTHING, key, more: false }),
            error,
          }));
          if (isUnanswered(error)) timer = setTimeout(() => setRound((number) => number + 1), RETRY_MS);
        },
      );
    return () => {
      abort.abort();
      clearTimeout(timer);
    };
  }, [key, after, round, pageSize, batchSize]);
  const currentState = state?.key === key ? state : undefined;
  const { names, infos } = currentState ?? NOTHING;
  const mayReadMore = currentState?.error === undefined && names.length < NAMES_MAX;
  return {
    names,
    infos,
    loading: currentState === undefined,
    error: currentState?.error,
    more: currentState?.more ?? false,
    readMore: mayReadMore ? () => setCursor({ key, after: names.at(-1) ?? '' }) : undefined,
    again,
  };
}
