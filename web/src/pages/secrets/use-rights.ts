/** Determines the token's capabilities on one secret, so that its pages offer nothing that would be refused. */
import { sysCapabilitiesSelf } from '@holdfast/api/endpoints/sys-capabilities';
import type { Capability } from '../../api/use-denial-reason.ts';
import { useOwnRights } from '../../api/use-own-rights.ts';
import type { Mount } from './mounts.ts';

const PARTS = ['data', 'metadata', 'delete', 'undelete', 'destroy'] as const;

/** Whether it has one of the capabilities. True for a token that may not ask: the server enforces the rules. */
export type May = (part: (typeof PARTS)[number], ...capabilities: readonly Capability[]) => boolean;

/** Undefined until the mount and the capabilities are known. Both are requested at once, so this asks for either KV version. */
export function useRights(
  mountPath: string,
  path: string,
  version: Mount['version'] | undefined,
): May | undefined {
  const paths = [mountPath + path, ...PARTS.map((part) => `${mountPath}${part}/${path}`)];
  const { answer, loading } = useOwnRights(sysCapabilitiesSelf, { paths }, { operation: 'update' });
  if (loading || version === undefined) return undefined;
  return (part, ...capabilities) => {
    const granted = answer?.data[version === 2 ? `${mountPath}${part}/${path}` : mountPath + path];
    return capabilities
      .filter((name) => version === 2 || (part === 'data' && name !== 'patch'))
      .some((name) => !Array.isArray(granted) || granted.includes('root') || granted.includes(name));
  };
}
