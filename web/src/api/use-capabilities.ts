import { sysCapabilitiesSelf } from '@holdfast/api/endpoints/sys-capabilities';
import { useOwnRights } from './use-own-rights.ts';

/**
 * Whether the session's token may write to a path. True while that is unknown: the server enforces the rules, and a briefly
 * disabled button would only confuse.
 */
export function useCapabilities(paths: readonly string[]): (path: string) => boolean {
  const { answer } = useOwnRights(sysCapabilitiesSelf, { paths }, { operation: 'update' });
  return (path) => {
    const granted = answer?.data[path];
    if (!Array.isArray(granted)) return true;
    return granted.some((name) => name === 'root' || name === 'update' || name === 'sudo');
  };
}
