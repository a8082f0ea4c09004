import { lostWritesAreas, sudoArea } from '../../replication-pages.ts';
import { useOffered } from '../../shell/use-offered.ts';
import type { ReplicationType } from './types.ts';

/**
 * Returns whether a list of the Lost writes page is shown. Each list is shown to tokens that may read it. A token that may read
 * none gets all of them, so that their errors explain what it lacks.
 */
export function useLostWriteLists(
  type: ReplicationType,
): (list: 'put-back' | 'stranded' | 'grace') => boolean {
  const isOffered = useOffered();
  return (list) =>
    isOffered({ needs: [sudoArea(type, 'read', list)] }) || !isOffered({ needs: lostWritesAreas(type) });
}
