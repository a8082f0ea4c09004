/** The members of a group, as a part of its form. */
import { useState } from 'react';
import type { Json } from '../../api/call.ts';
import { TextField } from '../../components/field.tsx';
import type { EndpointFormState } from '../../forms/use-endpoint-form.ts';
import { KINDS, textsOf } from './kinds.ts';
import { PickMembers, pickedIn } from './pick-members.tsx';
import { useCandidates } from './use-candidates.ts';

const PARTS = [
  {
    field: 'member_entity_ids',
    kind: KINDS.entities,
    label: 'Entities',
    add: 'Add an entity',
    byId: 'Other entity IDs',
  },
  {
    field: 'member_group_ids',
    kind: KINDS.groups,
    label: 'Groups in this group',
    add: 'Add a group',
    byId: 'Other group IDs',
  },
] as const;

/** The fields that this part of the form fills; they are lists of ids. */
export const MEMBER_FIELDS = PARTS.map(({ field }) => field);

type Props = {
  readonly form: EndpointFormState;
  /** The group as the server has it; absent for a new one. */
  readonly stored?: Json;
};

export function GroupMembers(props: Props) {
  return PARTS.map((part) => <Part key={part.field} {...props} {...part} />);
}

function Part({ form, stored = {}, field, kind, label, add, byId }: Props & (typeof PARTS)[number]) {
  const { members, isPartial } = useCandidates(kind, textsOf(stored[field]));
  const { ids, onChange } = pickedIn(form, field);
  // IDs that the user types are added to the form's value on each keystroke, so that saving needs no further step.
  const [typed, setTyped] = useState<{ readonly text: string; readonly ids: readonly string[] }>({
    text: '',
    ids: [],
  });
  const picked = ids.filter((id) => !typed.ids.includes(id));
  const type = (text: string): void => {
    const added = text.split(/[\s,]+/).filter((id) => id !== '' && !picked.includes(id));
    setTyped({ text, ids: added });
    onChange([...picked, ...added]);
  };
  return (
    <PickMembers
      {...{ label, add }}
      from={members.filter(({ id }) => id !== stored['id'] && !typed.ids.includes(id))}
      ids={picked}
      onChange={(next) => onChange([...next, ...typed.ids])}
    >
      {isPartial && (
        <TextField
          label={byId}
          optional
          value={typed.text}
          onChange={type}
          help={`Adds ${kind.many.toLowerCase()} that your token cannot list, such as those of a parent namespace. Separate IDs with commas.`}
        />
      )}
    </PickMembers>
  );
}
