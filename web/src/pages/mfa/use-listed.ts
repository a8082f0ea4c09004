import type { Endpoint } from '@holdfast/api';
import { objectOf } from '@holdfast/api/values';
import type { Json } from '../../api/call.ts';
import { ServerError } from '../../api/server-error.ts';
import { useRead } from '../../api/use-read.ts';

export type Listed = { readonly items: readonly Json[]; readonly loading: boolean; readonly error: unknown };

/** All MFA methods or all enforcements, with their settings. */
export function useListed(endpoint: Endpoint): Listed {
  const { answer, error, loading } = useRead(endpoint, {}, { operation: 'list' });
  const isNone = error instanceof ServerError && error.status === 404;
  const items = Object.values(objectOf(answer?.data['key_info'])).map(objectOf);
  return { items, loading, error: isNone ? undefined : error };
}

/** Returns the name of an MFA method, or its issuer and short ID if it has none. */
export function methodName({ id, name, issuer }: Json): string {
  return String(name || `${issuer} (${String(id).slice(0, 8)})`);
}
