/** One client, provider, scope, assignment or key: what an application needs of it, its settings, and its deletion. */

import { identityOidcProviders } from '@holdfast/api/endpoints/identity-oidc-provider';
import { isObject } from '@holdfast/api/values';
import { call, type Json } from '../../api/call.ts';
import { useDenialReason } from '../../api/use-denial-reason.ts';
import { useRead } from '../../api/use-read.ts';
import { ActionsCard } from '../../components/action-row.tsx';
import { SecretValue } from '../../components/copy.tsx';
import { DeleteAction } from '../../components/delete-action.tsx';
import {
  Card,
  ErrorNotice,
  Loading,
  Notice,
  PageHeader,
  type Row,
  Rows,
  Warnings,
} from '../../components/page.tsx';
import { formFields } from '../../forms/model.ts';
import { SummaryCard } from '../../forms/summary-card.tsx';
import { useRouteParams } from '../../use-route-params.ts';
import { KINDS as MEMBERS } from '../identity/kinds.ts';
import { MemberLinks } from '../identity/member-links.tsx';
import { NotFound } from '../not-found.tsx';
import { FLOWS, ItemForm, LABELS } from './form.tsx';
import { crumbsOf, type Kind, kindAt, listRoute, pathOf } from './kinds.ts';

const SHOWN_APART = ['issuer', 'entity_ids', 'group_ids'];

export default function Item() {
  const { tab, name } = useRouteParams();
  const kind = kindAt(tab);
  return kind === undefined ? <NotFound /> : <Shown key={`${tab}/${name}`} kind={kind} name={name} />;
}

function Shown({ kind, name }: { readonly kind: Kind; readonly name: string }) {
  const { answer, error, loading, again } = useRead(kind.item, { name });
  const data = answer?.data;
  const path = pathOf(kind, name);
  const whyNot = useDenialReason([path]);
  const fields = formFields(kind.item)
    .map((field) => field.name)
    .filter((field) => ![...FLOWS, ...SHOWN_APART, ...(kind.fixed ?? [])].includes(field));
  const isBuiltIn = name === kind.builtIn;
  const isFixed = isBuiltIn && kind.one === 'assignment';
  return (
    <>
      <PageHeader title={name} crumbs={crumbsOf(kind)} />
      <ErrorNotice error={error} title={`This ${kind.one} cannot be shown`} />
      {loading && <Loading what={`Loading the ${kind.one}`} />}
      <Warnings lines={answer?.warnings ?? []} />
      {isFixed && <Notice title="This built-in assignment admits every entity. It cannot be changed." />}
      {data !== undefined && kind.one === 'client' && <Credentials data={data} />}
      {data !== undefined && kind.one === 'provider' && (
        <Card title="Endpoints">
          <Rows
            rows={[
              codeRow('Issuer URL', data['issuer']),
              codeRow('Discovery URL', `${String(data['issuer'])}/.well-known/openid-configuration`),
            ]}
          />
        </Card>
      )}
      {data !== undefined && !isFixed && (
        <SummaryCard
          endpoint={kind.item}
          data={data}
          fields={fields}
          labels={LABELS}
          why={whyNot(path, 'update')}
          onSaved={again}
          facts={kind.one === 'assignment' ? memberRows(data) : []}
        >
          {(editing, stored) => <ItemForm {...editing} kind={kind} name={name} data={stored} />}
        </SummaryCard>
      )}
      {data !== undefined && !isBuiltIn && (
        <ActionsCard title="Actions">
          <DeleteAction
            what={kind.one}
            name={name}
            text={kind.deletion}
            why={whyNot(path, 'delete')}
            act={() => call(kind.item, 'delete', { name })}
            leavesTo={listRoute(kind)}
          />
        </ActionsCard>
      )}
    </>
  );
}

function Credentials({ data }: { readonly data: Json }) {
  const id = String(data['client_id']);
  const secret = data['client_secret'];
  const allowing = useRead(identityOidcProviders, { allowed_client_id: id }, { operation: 'list' });
  const providers = allowing.answer?.data['key_info'];
  const issuers = Object.entries(isObject(providers) ? providers : {}).map(([name, provider]) =>
    codeRow(`Issuer URL (${name})`, isObject(provider) ? provider['issuer'] : ''),
  );
  const { assignments } = data;
  return (
    <Card title="Application settings">
      {Array.isArray(assignments) && assignments.length === 0 && (
        <Notice tone="warning" title="Nobody can log in until this client has an assignment." />
      )}
      <SecretValue label="Client ID" value={id} startShown />
      {typeof secret === 'string' && <SecretValue label="Client secret" value={secret} />}
      <Rows
        rows={[
          ...issuers,
          { term: 'Client type', value: String(data['client_type']) },
          { term: 'Signing key', value: String(data['key']) },
        ]}
      />
    </Card>
  );
}

function codeRow(term: string, value: unknown): Row {
  return { term, value: <code>{String(value)}</code> };
}

function memberRows(data: Json): readonly Row[] {
  return [
    { term: 'Entities', value: <MemberLinks kind={MEMBERS.entities} ids={data['entity_ids']} /> },
    { term: 'Groups', value: <MemberLinks kind={MEMBERS.groups} ids={data['group_ids']} /> },
  ];
}
