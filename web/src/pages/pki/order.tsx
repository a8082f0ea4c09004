/** The page of one PKI operation, such as generating a root or issuing a certificate: its form, and then its result. */

import { sysMountTune } from '@holdfast/api/endpoints/sys-mounts';
import { useState } from 'react';
import { type ApiResponse, call } from '../../api/call.ts';
import { usesOf } from '../../api/granted-names.ts';
import { itemExists } from '../../api/item-exists.ts';
import { reaches } from '../../api/reach.ts';
import { useAcl } from '../../api/use-acl.ts';
import { useDenialReason } from '../../api/use-denial-reason.ts';
import { useRead } from '../../api/use-read.ts';
import { AfterAcl } from '../../components/after-acl.tsx';
import { ButtonLink } from '../../components/button.tsx';
import { CheckboxField, SelectField } from '../../components/field.tsx';
import { Card, Loading, Notice, PageHeader } from '../../components/page.tsx';
import { durationText, secondsOf } from '../../components/time.ts';
import { CheckedForm } from '../../forms/checked-form.tsx';
import { validateInput } from '../../forms/model.ts';
import { type EndpointFormState, useEndpointForm } from '../../forms/use-endpoint-form.ts';
import { useGo } from '../../leaving/use-go.ts';
import { pkiRoute } from '../../route-paths.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { NotFound } from '../not-found.tsx';
import { pkiUses } from '../secrets/collections.ts';
import { pki } from './endpoints.ts';
import { Issued } from './issued.tsx';
import { allowedName, layoutOf, PKI_OPERATIONS, type PkiOperation } from './operations.ts';
import { crumbsOf, tabAreas } from './parts.tsx';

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

/**
 * Offers to raise the mount's maximum TTL when the form asks for a longer CA lifetime, which would otherwise be shortened. Returns
 * the checkbox, and a `send` that tunes the mount before it submits the form.
 */
function useMaxTtl(form: EndpointFormState, mount: string, when: boolean) {
  const [isWanted, setWanted] = useState(true);
  const path = mount.replace(/\/$/, '');
  const request = `sys/mounts/${path}/tune`;
  const why = useDenialReason(when ? [request] : [])(request, 'update');
  const { answer, loading } = useRead(sysMountTune, { path }, { when });
  const wanted = Math.ceil(secondsOf(String(form.typed['ttl']).trim()) ?? 0);
  const max = Number(answer?.data['max_lease_ttl']);
  const limit = `The maximum TTL of the mount is ${durationText(max)}, and would cut the lifetime of this CA.`;
  if (!(wanted > max))
    return { send: form.send, why: loading ? 'The mount is still being read.' : undefined };
  if (why !== undefined)
    return {
      send: form.send,
      field: (
        <Notice tone="warning" title={limit}>
          {why}
        </Notice>
      ),
    };
  const send = async () => {
    if (isWanted && Object.keys(validateInput(form.fields, form.typed)).length === 0)
      await call(sysMountTune, 'update', { path, max_lease_ttl: `${wanted}s` });
    return form.send();
  };
  const field = (
    <CheckboxField
      label={`Raise the maximum TTL of the mount to ${durationText(wanted)}`}
      help={`${limit} It also limits roles that have no maximum of their own.`}
      checked={isWanted}
      onChange={setWanted}
    />
  );
  return { send, field };
}
