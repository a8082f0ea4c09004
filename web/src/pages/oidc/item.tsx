/** One client, provider, scope, assignment or key: what an application needs of it, its settings, and its deletion. */
import { identityOidcProviders } from '@holdfast/api/endpoints/identity-oidc-provider';
import { isObject } from '@holdfast/api/values';
import { useState } from 'react';
import { call, type Json } from '../../api/call.ts';
import { useWhyNotMay } from '../../api/use-may.ts';
import { useRead } from '../../api/use-read.ts';
import { ButtonLink } from '../../components/button.tsx';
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
import { useGo } from '../../leaving/use-go.ts';
import { useSettled } from '../../leaving/use-settled.ts';
import { usePlace } from '../../use-place.ts';
import { NotFound } from '../not-found.tsx';
import { ItemForm } from './form.tsx';
import { crumbsOf, type Kind, kindAt, listPlace, pathOf } from './kinds.ts';

export default function Item() {
  const { tab, name } = usePlace();
  const kind = kindAt(tab);
  return kind === undefined ? <NotFound /> : <Shown key={`${tab}/${name}`} kind={kind} name={name} />;
}

function Shown({ kind, name }: { readonly kind: Kind; readonly name: string }) {
  const go = useGo();
  const { answer, error, loading, again } = useRead(kind.item, { name });
  const data = useSettled(answer)?.data;
  const [saved, setSaved] = useState<readonly string[]>();
  const path = pathOf(kind, name);
  const whyNot = useWhyNotMay([path]);
  const isBuiltIn = name === kind.builtIn;
  const isFixed = isBuiltIn && kind.one === 'assignment';
  return (
    <>
      <PageHeader title={name} crumbs={crumbsOf(kind)} />
      <ErrorNotice error={error} title={`This ${kind.one} cannot be shown`} />
      {loading && <Loading what={`Loading the ${kind.one}`} />}
      {saved !== undefined && <Notice tone="success" live title="Saved." />}
      <Warnings lines={[...(saved ?? []), ...(answer?.warnings ?? [])]} />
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
        <Card title="Settings">
          <ItemForm
            key={JSON.stringify(data)}
            kind={kind}
            name={name}
            data={data}
            submit="Save"
            why={whyNot(path, 'update')}
            onDone={({ warnings }) => {
              setSaved(warnings);
              again();
            }}
            cancel={<ButtonLink to={listPlace(kind)}>Back to the {kind.one}s</ButtonLink>}
          />
        </Card>
      )}
      {data !== undefined && !isBuiltIn && (
        <Card title="Actions">
          <div className="actions-list">
            <DeleteAction
              what={kind.one}
              name={name}
              text={kind.deletion}
              why={whyNot(path, 'delete')}
              act={async () => {
                await call(kind.item, 'delete', { name });
                go(listPlace(kind));
              }}
            >
              {kind.deletion}
            </DeleteAction>
          </div>
        </Card>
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
