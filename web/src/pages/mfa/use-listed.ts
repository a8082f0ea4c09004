import type { Endpoint } from '@holdfast/api';
import type { Json } from '../../api/call.ts';
import { useNames } from '../../api/use-names.ts';

export type Listed = { readonly items: readonly Json[]; readonly loading: boolean; readonly error: unknown };

/** All MFA methods or all enforcements, with their settings. */
export function useListed(endpoint: Endpoint): Listed {
  const { infos, loading, error } = useNames(endpoint, {});
  return { items: [...infos.values()], loading, error };
}

/** Returns the name of an MFA method, or its issuer and short ID if it has none. */
export function methodName({ id, name, issuer }: Json): string {
  return String(name || `${issuer} (${String(id).slice(0, 8)})`);
}
