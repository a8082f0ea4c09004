import { lostWritesAreas, sudoArea } from '../../replication-pages.ts';
import { useOffered } from '../../shell/use-offered.ts';
import type { ReplicationType } from './types.ts';

/** Which lists of the Lost writes page show. A token that may read none came by the address, and is told why by their refusals. */
export function useLostWriteLists(
  type: ReplicationType,
): (list: 'put-back' | 'revived' | 'stranded' | 'grace') => boolean {
  const isOffered = useOffered();
  return (list) =>
    isOffered({ needs: [sudoArea(type, 'read', list)] }) || !isOffered({ needs: lostWritesAreas(type) });
}
