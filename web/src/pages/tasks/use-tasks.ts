import { aclStore } from '../../api/acl-store.ts';
import { reaches } from '../../api/reach.ts';
import { useNamespace, useStore } from '../../session/use-store.ts';
import { TASKS, type Task } from './catalog.ts';

/** The tasks that the session's token can do in the namespace that shows. */
export function useTasks(): readonly Task[] {
  const acl = useStore(aclStore);
  const isInRoot = useNamespace() === '';
  return TASKS.filter(
    ({ rootOnly, needs }) =>
      (rootOnly === undefined || isInRoot) &&
      (acl === undefined || (needs?.some((area) => reaches(acl, area)) ?? true)),
  );
}
