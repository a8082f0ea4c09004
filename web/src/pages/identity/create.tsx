/** A new entity or group. */
import { identityEntityName, identityGroupName } from '@holdfast/api/endpoints/identity';
import { itemExists } from '../../api/item-exists.ts';
import { ButtonLink } from '../../components/button.tsx';
import { RadioCards, TextField } from '../../components/field.tsx';
import { Form } from '../../components/form.tsx';
import { Card, PageHeader } from '../../components/page.tsx';
import { FormFields } from '../../forms/form-fields.tsx';
import { useEndpointForm } from '../../forms/use-endpoint-form.ts';
import { bindField, useDraft } from '../../leaving/use-draft.ts';
import { useGo } from '../../leaving/use-go.ts';
import { identityRoute, memberRoute } from '../../route-paths.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { GroupMembers, MEMBER_FIELDS } from './group-members.tsx';
import { KINDS, type Kind } from './kinds.ts';

export default function CreateMember() {
  const { tab } = useRouteParams();
  const kind = tab === 'groups' ? KINDS.groups : KINDS.entities;
  return (
    <>
      <PageHeader
        title={`Create ${kind.name === 'groups' ? 'a' : 'an'} ${kind.one}`}
        crumbs={[{ to: identityRoute(kind.name), label: kind.many }]}
      >
        {kind.text}
      </PageHeader>
      <NewMember key={kind.name} kind={kind} />
    </>
  );
}

function NewMember({ kind }: { readonly kind: Kind }) {
  const go = useGo();
  const isGroup = kind.name === 'groups';
  const typed = useDraft('name', { name: '', type: 'internal' });
  const name = typed.value.name.trim();
  const isExternal = isGroup && typed.value.type === 'external';
  const form = useEndpointForm({
    endpoint: kind.create,
    operation: 'update',
    fields: ['policies', 'metadata', ...(isGroup ? MEMBER_FIELDS : [])],
    values: { name, ...(isGroup && { type: typed.value.type }), ...(isExternal && NO_MEMBERS) },
  });
  return (
    <Card title={`New ${kind.one}`}>
      <Form
        submit={`Create ${kind.one}`}
        why={name === '' ? 'Enter a name.' : undefined}
        act={async () => {
          const named = isGroup ? identityGroupName : identityEntityName;
          if (await itemExists(named, { name }))
            throw new Error(
              `${kind.one === 'entity' ? 'An' : 'A'} ${kind.one} named "${name}" already exists.`,
            );
          const answer = await form.send();
          go(memberRoute(kind.name, String(answer.data['id'])));
        }}
        cancel={<ButtonLink to={identityRoute(kind.name)}>Cancel</ButtonLink>}
      >
        <TextField label="Name" {...bindField(typed, 'name')} />
        {isGroup && (
          <RadioCards
            label="Type"
            {...bindField(typed, 'type')}
            options={[
              { value: 'internal', label: 'Internal', text: 'You manage its members.' },
              {
                value: 'external',
                label: 'External',
                text: 'An auth method sets its members at each login. Add the alias next.',
              },
            ]}
          />
        )}
        <FormFields form={form} elsewhere={MEMBER_FIELDS} />
        {isGroup && !isExternal && <GroupMembers form={form} />}
      </Form>
    </Card>
  );
}

const NO_MEMBERS = { member_entity_ids: undefined, member_group_ids: undefined };
