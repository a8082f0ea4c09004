/** Login MFA: its methods, and the enforcements that require them. */

import { mfaEnforcements, mfaTotpMethods } from '@holdfast/api/endpoints/identity-mfa';
import type { ReactNode } from 'react';
import type { Json } from '../../api/call.ts';
import { isDenied } from '../../api/denied.ts';
import { ButtonLink } from '../../components/button.tsx';
import { ItemLink } from '../../components/item-link.tsx';
import type { Cells } from '../../components/item-table.tsx';
import { ItemTable } from '../../components/item-table.tsx';
import { Card, Empty, ErrorNotice, Loading, PageHeader } from '../../components/page.tsx';
import { mfaRoute } from '../../route-paths.ts';
import { textsOf } from '../identity/kinds.ts';
import { type Listed, methodName, useListed } from './use-listed.ts';

export default function Mfa() {
  const methods = useListed(mfaTotpMethods);
  const enforcements = useListed(mfaEnforcements);
  const nameOf = (id: string) => methodName(methods.items.find((one) => one['id'] === id) ?? { name: id });
  return (
    <>
      <PageHeader title="Login MFA">
        A method defines the passcodes of an authenticator app. An enforcement says which logins need one.
      </PageHeader>
      <Listing
        title="Methods"
        list={methods}
        empty="There is no MFA method"
        create={
          <ButtonLink
            to="/mfa/methods/create"
            kind="primary"
            needs={{ path: 'identity/mfa/method/totp', change: true }}
          >
            Create method
          </ButtonLink>
        }
      >
        {(method) => ({
          key: String(method['id']),
          Method: (
            <ItemLink
              reads={`identity/mfa/method/totp/${method['id']}`}
              href={mfaRoute('methods', String(method['id']))}
            >
              {methodName(method)}
            </ItemLink>
          ),
          ID: <code>{String(method['id'])}</code>,
          'Self-enrollment': method['enable_self_enrollment'] ? 'on' : 'off',
        })}
      </Listing>
      <Listing
        title="Enforcements"
        list={enforcements}
        empty="No login requires MFA"
        create={
          <ButtonLink
            to="/mfa/enforcements/create"
            needs={{ path: 'identity/mfa/login-enforcement/', change: true }}
          >
            Create enforcement
          </ButtonLink>
        }
      >
        {(enforcement) => ({
          key: String(enforcement['id']),
          Enforcement: (
            <ItemLink
              reads={`identity/mfa/login-enforcement/${enforcement['name']}`}
              href={mfaRoute('enforcements', String(enforcement['name']))}
            >
              {String(enforcement['name'])}
            </ItemLink>
          ),
          Methods: textsOf(enforcement['mfa_method_ids']).map(nameOf).join(' or '),
          'Applies to': targetsText(enforcement),
        })}
      </Listing>
    </>
  );
}

function Listing({
  title,
  list,
  empty,
  create,
  children: cellsOf,
}: {
  readonly title: string;
  readonly list: Listed;
  readonly empty: string;
  readonly create: ReactNode;
  readonly children: (item: Json) => Cells;
}) {
  if (isDenied(list.error))
    return (
      <Card title={title} actions={create}>
        <p className="muted">Your policies do not include this list.</p>
      </Card>
    );
  return (
    <Card title={title} actions={create}>
      <ErrorNotice error={list.error} title="The list cannot be read" />
      {list.loading && <Loading what="Loading the list" />}
      {!list.loading && list.error === undefined && list.items.length === 0 && <Empty title={empty} />}
      <ItemTable
        label={title}
        scope={`${title.toLowerCase()}-`}
        items={list.items}
        text={(item) => `${item['name'] ?? ''} ${item['type'] ?? ''} ${item['id']}`}
      >
        {cellsOf}
      </ItemTable>
    </Card>
  );
}

function targetsText(enforcement: Json): string {
  const counted = (field: string, one: string, many: string) => {
    const { length } = textsOf(enforcement[field]);
    return length === 0 ? [] : [`${length} ${length === 1 ? one : many}`];
  };
  const targets = [
    ...textsOf(enforcement['auth_method_types']).map((type) => `every ${type} login`),
    ...counted('auth_method_accessors', 'auth mount', 'auth mounts'),
    ...counted('identity_group_ids', 'group', 'groups'),
    ...counted('identity_entity_ids', 'entity', 'entities'),
  ];
  return targets.join(', ') || 'no login';
}
