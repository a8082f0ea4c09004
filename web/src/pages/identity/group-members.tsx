/** Who is in a group, as a part of its form. */
import type { EndpointFormState } from '../../forms/use-endpoint-form.ts';
import { KINDS } from './kinds.ts';
import { PickMembers, pickedIn } from './pick-members.tsx';
import { useMembers } from './use-members.ts';

/** The fields that this part of the form fills; they are lists of ids. */
export const MEMBER_FIELDS = ['member_entity_ids', 'member_group_ids'] as const;

export function GroupMembers({
  form,
  self = '',
}: {
  readonly form: EndpointFormState;
  /** The id of the group itself, which cannot be in it. */
  readonly self?: string;
}) {
  const entities = useMembers(KINDS.entities);
  const groups = useMembers(KINDS.groups);
  return (
    <>
      <PickMembers
        label="Entities"
        add="Add an entity"
        from={entities.members}
        {...pickedIn(form, 'member_entity_ids')}
      />
      <PickMembers
        label="Groups in this group"
        add="Add a group"
        from={groups.members.filter(({ id }) => id !== self)}
        {...pickedIn(form, 'member_group_ids')}
      />
    </>
  );
}
