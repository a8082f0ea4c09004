/** Lists the existing items that a field may name. */
import { useEffect, useState } from 'react';
import { call } from '../api/call.ts';
import { hasStatus } from '../api/server-error.ts';
import type { Choice } from './choices.ts';
import type { Reference, Source } from './references.ts';

/** The debounce delay while a mount path is being typed. */
const PAUSE_MS = 300;

/**
 * Returns the existing items. Undefined while they are unknown, as for a token that may not list them. No name is then reported
 * as missing.
 */
export function useChoices(reference: Reference): readonly Choice[] | undefined {
  const key = `${reference.noun} ${reference.mount}`;
  const [state, setState] = useState<{ readonly key: string; readonly choices: readonly Choice[] }>();
  // biome-ignore lint/correctness/useExhaustiveDependencies: the key stands for the reference
  useEffect(() => {
    if (reference.sources.length === 0) return;
    const abort = new AbortController();
    const read = () =>
      Promise.all(reference.sources.map((source) => listed(reference, source, abort.signal))).then(
        (lists) => !abort.signal.aborted && setState({ key, choices: lists.flat() }),
        () => !abort.signal.aborted && setState(undefined),
      );
    const timer = setTimeout(read, reference.isGuessed ? PAUSE_MS : 0);
    return () => {
      clearTimeout(timer);
      abort.abort();
    };
  }, [key]);
  return state?.key === key ? state.choices : undefined;
}

async function listed({ mount, isGuessed }: Reference, source: Source, signal: AbortSignal) {
  try {
    const { data } = await call(await source.list(), 'list', {}, { signal, ...(mount && { mount }) });
    return [data['keys'] ?? []].flat().map((key): Choice => {
      const id = String(key);
      // Issuers and keys are listed by their IDs.
      const { issuer_name, key_name } = Object(Object(data['key_info'])[id]);
      return { id, name: String(issuer_name || key_name || id), source };
    });
  } catch (error) {
    if (hasStatus(error, 404) && !isGuessed) return [];
    throw error;
  }
}
