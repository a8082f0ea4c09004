/** The read function for code that the Web UI shares with the CLI. A failed read yields undefined instead of an error. */
import { isStatusPath, type Read } from '@holdfast/api/survey/walk';
import { statusToken } from '../session/status-token.ts';
import { callPath } from './call.ts';
import { dataOf } from './use-typed-read.ts';

const STATUS_MS_MAX = 6_000;

/**
 * Returns a read function whose requests are aborted by the signal `ended`. Status endpoints get a short timeout, and a token
 * only if the listener requires one.
 */
export function readerUntil(ended: AbortSignal): Read {
  return async (path, query) => {
    const target = query ? `${path}?${new URLSearchParams(query)}` : path;
    const options = isStatusPath(path)
      ? { token: statusToken() ?? null, signal: AbortSignal.any([ended, AbortSignal.timeout(STATUS_MS_MAX)]) }
      : { signal: ended };
    try {
      return dataOf(
        await callPath(
          { method: 'GET', path: target, body: undefined, contentType: '' },
          { ...options, namespace: '' },
        ),
      );
    } catch {
      return undefined;
    }
  };
}
