/** One entity or group: its policies, its aliases, and its deletion. */

import { call, type Json } from '../../api/call.ts';
import { useDenial } from '../../api/use-denial-reason.ts';
import { useRead } from '../../api/use-read.ts';
import { ActionsCard } from '../../components/action-row.tsx';
import { DeleteAction } from '../../components/delete-action.tsx';
import { ErrorNotice, Loading, PageHeader, type Row, Tag } from '../../components/page.tsx';
import { utcText } from '../../components/time.ts';
import { CheckedForm } from '../../forms/checked-form.tsx';
import { type Editing, SummaryCard } from '../../forms/summary-card.tsx';
import { useEndpointForm } from '../../forms/use-endpoint-form.ts';
import { identityRoute } from '../../route-paths.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { Aliases } from './aliases.tsx';
import { GroupMembers, MEMBER_FIELDS } from './group-members.tsx';
import { KINDS, type Kind } from './kinds.ts';
import { MemberLinks } from './member-links.tsx';
import { MergeAction } from './merge.tsx';

export default function MemberPage() {
  const { tab, name: id } = useRouteParams();
  const kind = tab === 'groups' ? KINDS.groups : KINDS.entities;
  const { answer, error, loading, again } = useRead(kind.item, { id });
  const whyNot = useDenial(`${kind.request}/id/${id}`, 'update');
  const data = answer?.data;
  return (
    <>
      <PageHeader
        title={String(data?.['name'] ?? id)}
        crumbs={[{ to: identityRoute(kind.name), label: kind.many }]}
        tags={
          <>
            {kind.name === 'groups' && data !== undefined && <Tag tone="info">{String(data['type'])}</Tag>}
            {data?.['disabled'] === true && <Tag tone="danger">disabled</Tag>}
          </>
        }
      />
      <ErrorNotice error={error} title={`This ${kind.one} cannot be shown`} />
      {loading && <Loading what={`Loading the ${kind.one}`} />}
      {data !== undefined && (
        <SummaryCard
          key={id}
          title={kind.one === 'group' ? 'Group' : 'Entity'}
          endpoint={kind.item}
          data={data}
          fields={['policies', 'metadata']}
          facts={factsOf(kind, data)}
          why={whyNot}
          savedText="Saved. It applies from the next request."
          onSaved={again}
        >
          {(editing, stored) => <MemberForm {...editing} kind={kind} id={id} data={stored} />}
        </SummaryCard>
      )}
      {data !== undefined && (kind.name === 'entities' || data['type'] === 'external') && (
        <Aliases kind={kind} id={id} data={data} onChange={again} />
      )}
      {data !== undefined && <MemberActions kind={kind} id={id} data={data} onChange={again} />}
    </>
  );
}

type MemberProps = { readonly kind: Kind; readonly id: string; readonly data: Json };

function factsOf(kind: Kind, data: Json): readonly Row[] {
  const links = (term: string, of: Kind, field: string): Row => ({
    term,
    value: <MemberLinks kind={of} ids={data[field]} />,
  });
  return [
    ...(kind.name === 'entities'
      ? [
          links('Direct groups', KINDS.groups, 'direct_group_ids'),
          links('Inherited groups', KINDS.groups, 'inherited_group_ids'),
        ]
      : [
          links('Entities', KINDS.entities, 'member_entity_ids'),
          links('Member groups', KINDS.groups, 'member_group_ids'),
          links('Parent groups', KINDS.groups, 'parent_group_ids'),
        ]),
    { term: 'ID', value: <code>{String(data['id'])}</code> },
    { term: 'Created', value: utcText(String(data['creation_time'])) },
    { term: 'Changed', value: utcText(String(data['last_update_time'])) },
  ];
}

function MemberForm({ kind, id, data, ...editing }: MemberProps & Editing) {
  const isGroup = kind.name === 'groups';
  const hasMembers = isGroup && data['type'] === 'internal';
  const form = useEndpointForm({
    endpoint: kind.item,
    operation: 'update',
    fields: [
      'name',
      'policies',
      'metadata',
      ...(isGroup ? [] : ['disabled']),
      ...(hasMembers ? MEMBER_FIELDS : []),
    ],
    initial: data,
    values: { id },
    required: ['name'],
  });
  return (
    <CheckedForm
      {...editing}
      form={form}
      elsewhere={MEMBER_FIELDS}
      required={['name']}
      help={{ name: '' }}
      after={hasMembers && <GroupMembers form={form} stored={data} />}
    />
  );
}

function MemberActions({ kind, id, data, onChange }: MemberProps & { readonly onChange: () => void }) {
  const whyNot = useDenial(`${kind.request}/id/${id}`, 'delete');
  const name = String(data['name']);
  return (
    <ActionsCard title={kind.one === 'group' ? 'Group actions' : 'Entity actions'}>
      {kind.name === 'entities' && <MergeAction id={id} name={name} onDone={onChange} />}
      <DeleteAction
        what={kind.one}
        name={name}
        text={
          kind.name === 'groups'
            ? 'Its members lose its policies immediately.'
            : 'Invalidates all its tokens. The next login creates a new entity.'
        }
        why={whyNot}
        act={() => call(kind.item, 'delete', { id })}
        leavesTo={identityRoute(kind.name)}
      >
        {kind.name === 'groups'
          ? 'The members are kept. They lose the permissions that only this group granted.'
          : 'Users logged in as this entity must log in again. Its policies and metadata are deleted.'}
      </DeleteAction>
    </ActionsCard>
  );
}
