import { sysCapabilitiesSelf } from '@holdfast/api/endpoints/sys-capabilities';
import { lackingText } from './denied.ts';
import { useOwnRights } from './use-own-rights.ts';

export type Capability = 'create' | 'read' | 'update' | 'delete' | 'list' | 'sudo' | 'patch';

/**
 * Returns a function that says why the session's token may not do something, for the `why` of buttons. It returns undefined when
 * the token may, and while that is unknown, because the server enforces the rules. `paths` are API paths, such as
 * `secret/data/app`.
 */
export function useDenialReason(
  paths: readonly string[],
): (path: string, ...needed: readonly Capability[]) => string | undefined {
  const { answer } = useOwnRights(
    sysCapabilitiesSelf,
    { paths },
    { operation: 'update', when: paths.length > 0 },
  );
  return (path, ...needed) => {
    const granted = answer?.data[path];
    if (!Array.isArray(granted) || granted.includes('root')) return undefined;
    const missing = needed.filter((name) => !granted.includes(name));
    if (missing.length === 0) return undefined;
    return lackingText(path, ...missing);
  };
}

/** As `useDenialReason`, for one request. Without a `path`, as while a name is still being typed, it asks nothing. */
export function useDenial(path: string | undefined, ...needed: readonly Capability[]): string | undefined {
  return useDenialReason(path === undefined ? [] : [path])(path ?? '', ...needed);
}
