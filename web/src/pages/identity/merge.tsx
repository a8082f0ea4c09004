/** Merges two entities, for a person or machine that has logged in through two auth methods. */

import { identityEntityMerge } from '@holdfast/api/endpoints/identity';
import { useState } from 'react';
import { call } from '../../api/call.ts';
import { useDenial } from '../../api/use-denial-reason.ts';
import { warningsStore } from '../../cluster/watch.ts';
import { ActionRow } from '../../components/action-row.tsx';
import { ActionButton } from '../../components/dialog.tsx';
import { CheckboxField, SelectField } from '../../components/field.tsx';
import { conflictsOf, KINDS, memberText } from './kinds.ts';
import { useMembers } from './use-members.ts';

export function MergeAction({
  id,
  name,
  onDone,
}: {
  /** The ID of the entity that remains after the merge. */
  readonly id: string;
  readonly name: string;
  readonly onDone: () => void;
}) {
  const { members } = useMembers(KINDS.entities);
  const whyNot = useDenial('identity/entity/merge', 'update');
  const [fromId, setFrom] = useState('');
  const [kept, setKept] = useState<Readonly<Record<string, string>>>({});
  const [force, setForce] = useState(false);
  const others = members.filter((member) => member.id !== id);
  const from = others.find((member) => member.id === fromId);
  const own = members.find((member) => member.id === id)?.aliases ?? [];
  const conflicts = conflictsOf(own, from?.aliases ?? []);
  return (
    <ActionRow
      title="Merge"
      text="Takes over the aliases, groups, MFA secrets and tokens of another entity, which is deleted. Use this when one person has two entities."
    >
      <ActionButton
        label="Merge another entity into this"
        title={`Merge an entity into ${name}?`}
        confirm="Merge"
        danger
        kind="secondary"
        why={whyNot ?? (others.length === 0 ? 'There is no other entity.' : undefined)}
        blocked={from === undefined ? 'Choose the entity to merge.' : undefined}
        act={async () => {
          const { warnings } = await call(identityEntityMerge, 'update', {
            from_entity_ids: [fromId],
            to_entity_id: id,
            force,
            ...(conflicts.length > 0 && {
              conflicting_alias_ids_to_keep: conflicts.map(([mine]) => kept[mine.accessor] ?? mine.id),
            }),
          });
          warningsStore.set(warnings);
          setFrom('');
          setKept({});
          setForce(false);
          onDone();
        }}
      >
        <SelectField
          label="Entity to merge and delete"
          value={fromId}
          onChange={setFrom}
          options={[
            { value: '', label: 'Choose by name' },
            ...others.map((member) => ({ value: member.id, label: memberText(member) })),
          ]}
        />
        {conflicts.map(([mine, theirs]) => (
          <SelectField
            key={mine.accessor}
            label={`Alias to keep on ${mine.mount}`}
            value={kept[mine.accessor] ?? mine.id}
            onChange={(alias) => setKept((before) => ({ ...before, [mine.accessor]: alias }))}
            options={[mine, theirs].map((alias) => ({ value: alias.id, label: alias.name }))}
            help="Both entities have an alias there, and an entity can have only one per auth method."
          />
        ))}
        <CheckboxField
          label="If both have a secret of one MFA method, keep this one's"
          checked={force}
          onChange={setForce}
          help="Overrides the refusal to merge such entities. The other secret is lost, so its passcodes stop working."
        />
        <p>The policies and metadata of the other entity are deleted with it.</p>
      </ActionButton>
    </ActionRow>
  );
}
