/** One entity or group: what it may do, which users it stands for, and its end. */
import { useState } from 'react';
import { Link } from 'wouter';
import { call, type Json } from '../../api/call.ts';
import { useWhyNotMay } from '../../api/use-may.ts';
import { useRead } from '../../api/use-read.ts';
import { ButtonLink } from '../../components/button.tsx';
import { DeleteAction } from '../../components/delete-action.tsx';
import {
  Card,
  ErrorNotice,
  Loading,
  Notice,
  PageHeader,
  type Row,
  Rows,
  Tag,
} from '../../components/page.tsx';
import { utcText } from '../../components/time.ts';
import { CheckedForm } from '../../forms/checked-form.tsx';
import { useEndpointForm } from '../../forms/use-endpoint-form.ts';
import { useGo } from '../../leaving/use-go.ts';
import { useSettled } from '../../leaving/use-settled.ts';
import { identityPlace, memberPlace } from '../../places.ts';
import { inNamespace } from '../../session/namespace.ts';
import { usePlace } from '../../use-place.ts';
import { Aliases } from './aliases.tsx';
import { GroupMembers, MEMBER_FIELDS } from './group-members.tsx';
import { KINDS, type Kind, type Member, memberText, textsOf } from './kinds.ts';
import { MergeAction } from './merge.tsx';
import { useCandidates } from './use-candidates.ts';
import { useMembers } from './use-members.ts';

export default function MemberPage() {
  const { tab, name: id } = usePlace();
  const kind = tab === 'groups' ? KINDS.groups : KINDS.entities;
  const { answer, error, loading, again } = useRead(kind.item, { id });
  const settled = useSettled(answer);
  const [saved, setSaved] = useState(false);
  const data = answer?.data;
  return (
    <>
      <PageHeader
        title={String(data?.['name'] ?? id)}
        crumbs={[{ to: identityPlace(kind.name), label: kind.many }]}
        tags={
          <>
            {kind.name === 'groups' && data !== undefined && <Tag tone="info">{String(data['type'])}</Tag>}
            {data?.['disabled'] === true && <Tag tone="danger">disabled</Tag>}
          </>
        }
      />
      <ErrorNotice error={error} title={`This ${kind.one} cannot be shown`} />
      {loading && <Loading what={`Loading the ${kind.one}`} />}
      {data !== undefined && <Facts kind={kind} data={data} />}
      {saved && <Notice tone="success" live title="Saved. It applies from the next request." />}
      {settled !== undefined && (
        <Change
          key={JSON.stringify(settled.data)}
          kind={kind}
          id={id}
          data={settled.data}
          onDone={() => {
            setSaved(true);
            again();
          }}
        />
      )}
      {data !== undefined && (kind.name === 'entities' || data['type'] === 'external') && (
        <Aliases kind={kind} id={id} data={data} onChange={again} />
      )}
      {data !== undefined && <Leave kind={kind} id={id} data={data} onChange={again} />}
    </>
  );
}

type MemberProps = { readonly kind: Kind; readonly id: string; readonly data: Json };

function Facts({ kind, data }: Omit<MemberProps, 'id'>) {
  const groups = useMembers(KINDS.groups);
  const entities = useCandidates(KINDS.entities, textsOf(data['member_entity_ids']));
  const inGroups = (ids: unknown): Row['value'] => (
    <Links kind={KINDS.groups} from={groups.members} ids={textsOf(ids)} />
  );
  return (
    <Card title={kind.one === 'group' ? 'Group' : 'Entity'}>
      <Rows
        rows={[
          { term: 'ID', value: <code>{String(data['id'])}</code> },
          ...(kind.name === 'entities'
            ? [
                { term: 'Direct groups', value: inGroups(data['direct_group_ids']) },
                { term: 'Inherited groups', value: inGroups(data['inherited_group_ids']) },
              ]
            : [
                {
                  term: 'Entities',
                  value: (
                    <Links
                      kind={KINDS.entities}
                      from={entities.members}
                      ids={textsOf(data['member_entity_ids'])}
                    />
                  ),
                },
                { term: 'Parent groups', value: inGroups(data['parent_group_ids']) },
              ]),
          { term: 'Created', value: utcText(String(data['creation_time'])) },
          { term: 'Changed', value: utcText(String(data['last_update_time'])) },
        ]}
      />
    </Card>
  );
}

function Links({
  kind,
  from,
  ids,
}: {
  readonly kind: Kind;
  readonly from: readonly Member[];
  readonly ids: readonly string[];
}) {
  if (ids.length === 0) return <span className="muted">None</span>;
  return (
    <span className="row-actions">
      {ids.map((id) => {
        const known = from.find((member) => member.id === id);
        const place = memberPlace(kind.name, id);
        return (
          <Link key={id} href={known?.namespace === undefined ? place : inNamespace(place, known.namespace)}>
            {known === undefined ? id : memberText(known)}
          </Link>
        );
      })}
    </span>
  );
}

function Change({ kind, id, data, onDone }: MemberProps & { readonly onDone: () => void }) {
  const isGroup = kind.name === 'groups';
  const hasMembers = isGroup && data['type'] === 'internal';
  const request = `${kind.request}/id/${id}`;
  const whyNot = useWhyNotMay([request]);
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
    <Card title="Settings">
      <CheckedForm
        form={form}
        elsewhere={MEMBER_FIELDS}
        labels={{ disabled: 'Disabled' }}
        required={['name']}
        help={{ name: `Name of the ${kind.one}.` }}
        after={hasMembers && <GroupMembers form={form} stored={data} />}
        submit="Save"
        why={whyNot(request, 'update')}
        onDone={onDone}
        cancel={<ButtonLink to={identityPlace(kind.name)}>Back to the {kind.many.toLowerCase()}</ButtonLink>}
      />
    </Card>
  );
}

function Leave({ kind, id, data, onChange }: MemberProps & { readonly onChange: () => void }) {
  const go = useGo();
  const request = `${kind.request}/id/${id}`;
  const whyNot = useWhyNotMay([request]);
  const name = String(data['name']);
  return (
    <Card title={kind.one === 'group' ? 'Group actions' : 'Entity actions'}>
      <div className="actions-list">
        {kind.name === 'entities' && <MergeAction id={id} name={name} onDone={onChange} />}
        <DeleteAction
          what={kind.one}
          name={name}
          text={
            kind.name === 'groups'
              ? 'Its members lose its policies immediately.'
              : 'Invalidates all its tokens. The next login creates a new entity.'
          }
          why={whyNot(request, 'delete')}
          act={async () => {
            await call(kind.item, 'delete', { id });
            go(identityPlace(kind.name));
          }}
        >
          {kind.name === 'groups'
            ? 'The members are kept. They lose the permissions that only this group granted.'
            : 'Users logged in as this entity must log in again. Its policies and metadata are deleted.'}
        </DeleteAction>
      </div>
    </Card>
  );
}
