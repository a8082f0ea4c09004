/** Determines the token's capabilities on one secret, so that its pages offer nothing that would be refused. */
import { sysCapabilitiesSelf } from '@holdfast/api/endpoints/sys-capabilities';
import type { Capability } from '../../api/use-denial-reason.ts';
import { useOwnRights } from '../../api/use-own-rights.ts';
import type { Mount } from './mounts.ts';

const PARTS = ['data', 'metadata', 'delete', 'undelete', 'destroy'] as const;

/**
 * Whether the token has one of the capabilities on a part of the KV API, such as `data` or `metadata`, for this secret.
 * Capabilities that the KV version lacks are false. The others are true if the token cannot query its capabilities, because the
 * server enforces the rules.
 */
export type May = (part: (typeof PARTS)[number], ...capabilities: readonly Capability[]) => boolean;

/**
 * Returns the check, or undefined until the KV version and the capabilities are known. Both are loaded at the same time, so the
 * request covers the paths of both versions.
 */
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
