/** The page of one PKI operation, such as generating a root or issuing a certificate: its form, and then its result. */

import { useState } from 'react';
import type { ApiResponse } from '../../api/call.ts';
import { usesOf } from '../../api/granted-names.ts';
import { itemExists } from '../../api/item-exists.ts';
import { reaches } from '../../api/reach.ts';
import { useAcl } from '../../api/use-acl.ts';
import { useRead } from '../../api/use-read.ts';
import { AfterAcl } from '../../components/after-acl.tsx';
import { ButtonLink } from '../../components/button.tsx';
import { SelectField } from '../../components/field.tsx';
import { Card, Loading, Notice, PageHeader } from '../../components/page.tsx';
import { CheckedForm } from '../../forms/checked-form.tsx';
import { useEndpointForm } from '../../forms/use-endpoint-form.ts';
import { useGo } from '../../leaving/use-go.ts';
import { pkiRoute } from '../../route-paths.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { NotFound } from '../not-found.tsx';
import { pkiUses } from '../secrets/collections.ts';
import { pki } from './endpoints.ts';
import { Issued } from './issued.tsx';
import { allowedName, layoutOf, PKI_OPERATIONS, type PkiOperation } from './operations.ts';
import { crumbsOf, tabAreas } from './parts.tsx';
import { useMaxTtl } from './use-max-ttl.tsx';

export default function OrderPage() {
  const { mount, tab, name } = useRouteParams();
  const operation = new Map<string, PkiOperation>(Object.entries(PKI_OPERATIONS)).get(tab);
  const role = useRead(pki('roles/{name}'), { name }, { mount, when: operation === PKI_OPERATIONS.issue });
  if (operation === undefined) return <NotFound />;
  if (role.loading) return <Loading what="Loading the role" />;
  const initial = operation.initial ?? { common_name: allowedName(role.answer?.data ?? {}) };
  return (
    <AfterAcl>
      <OperationForm key={`${mount}${tab}/${name}`} order={{ ...operation, initial }} />
    </AfterAcl>
  );
}

function OperationForm({ order: operation }: { readonly order: PkiOperation }) {
  const { mount, tab: action, name } = useRouteParams();
  const acl = useAcl();
  const go = useGo();
  const [answer, setAnswer] = useState<ApiResponse>();
  const grants =
    action === 'issue' || action === 'sign' ? usesOf(acl, pkiUses(mount, acl, action), name) : [];
  // If the token may not use the role's default path, its rules may allow `issuer/<ref>/…` for some issuers. Offer a choice of
  // those.
  const issuers = grants[0]?.issuer === undefined ? [] : grants.flatMap((grant) => grant.issuer ?? []);
  const [issuer, setIssuer] = useState(issuers[0]);
  const endpoint = pki(issuer === undefined ? operation.path : `issuer/{issuer_ref}/${operation.path}`);
  const { fields, groups } = layoutOf(endpoint, operation);
  const { required = [] } = operation;
  const form = useEndpointForm({
    endpoint,
    operation: 'update',
    fields,
    required,
    initial: operation.initial ?? {},
    values: {
      ...operation.values,
      ...(issuer && { issuer_ref: issuer }),
      ...(operation.of && { [operation.of]: name }),
    },
    options: { mount },
  });
  const maxTtl = useMaxTtl(form, mount, operation.isLongLived === true);
  const tab = tabAreas(mount, operation.tab, acl).some((area) => reaches(acl, area))
    ? operation.tab
    : 'roles';
  const back = pkiRoute(mount, tab);
  const refuseTakenName = async () => {
    const role = form.typed['name'];
    if (role && (await itemExists(endpoint, { name: role }, { mount })))
      throw new Error(`A role named "${role}" already exists.`);
  };
  return (
    <>
      <PageHeader title={operation.title} crumbs={crumbsOf(mount, tab)}>
        {endpoint.description}
      </PageHeader>
      {answer === undefined ? (
        <Card title={operation.of ? `With ${name}` : 'Request'}>
          <CheckedForm
            form={{ ...form, send: maxTtl.send }}
            after={maxTtl.field}
            why={maxTtl.why}
            groups={groups}
            required={required}
            submit={operation.title}
            danger={operation.path === 'revoke'}
            before={refuseTakenName}
            cancel={<ButtonLink to={back}>Cancel</ButtonLink>}
            onDone={operation.returns ? () => go(back) : setAnswer}
          >
            {issuer !== undefined && (
              <SelectField
                label="Issuer"
                value={issuer}
                onChange={setIssuer}
                options={issuers.map((value) => ({ value, label: value }))}
              />
            )}
          </CheckedForm>
        </Card>
      ) : (
        <Card title="Result" actions={<ButtonLink to={back}>Done</ButtonLink>}>
          {operation.next && <Notice title={operation.next} />}
          <Issued answer={answer} />
        </Card>
      )}
    </>
  );
}
