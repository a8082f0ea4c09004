/** The form of a client, provider, scope, assignment or key. */

import type { Endpoint } from '@holdfast/api';
import { identityOidcAssignments, identityOidcScopes } from '@holdfast/api/endpoints/identity-oidc-provider';
import type { Json } from '../../api/call.ts';
import { useNames } from '../../api/use-names.ts';
import { TextArea } from '../../components/field.tsx';
import { CheckedForm, type CheckedFormProps } from '../../forms/checked-form.tsx';
import { formFields } from '../../forms/model.ts';
import { type EndpointFormState, useEndpointForm } from '../../forms/use-endpoint-form.ts';
import { KINDS as MEMBERS } from '../identity/kinds.ts';
import { PickMembers, pickedIn } from '../identity/pick-members.tsx';
import { useMembers } from '../identity/use-members.ts';
import type { Kind } from './kinds.ts';

type Props = CheckedFormProps & {
  readonly kind: Kind;
  readonly name: string;
  /** Absent for a new one. */
  readonly data?: Json;
};

type Part = { readonly form: EndpointFormState };

export const LABELS = { issuer: 'Issuer address', scopes_supported: 'Scopes', key: 'Signing key' };

/** The fields that select an OAuth flow. They are hidden, because only one flow is supported. */
export const FLOWS: readonly string[] = ['authorization_code', 'client_credentials'];

/** Initial values, without which a new item would allow no client. Assignments have no default, and must be chosen explicitly. */
const SUGGESTED: Json = { allowed_client_ids: ['*'] };

export function ItemForm({ kind, name, data, ...rest }: Props) {
  // A read returns the full issuer URL even if none was set. Show only its origin, and send that only if the user changes it,
  // because saving it would pin the address.
  const address = /^https?:\/\/[^/]+/i.exec(String(data?.['issuer']))?.[0];
  const form = useEndpointForm({
    endpoint: kind.item,
    operation: 'update',
    fields: formFields(kind.item)
      .map((field) => field.name)
      .filter((field) => !FLOWS.includes(field))
      .filter((field) => data === undefined || !kind.fixed?.includes(field)),
    initial: data === undefined ? SUGGESTED : { ...data, issuer: address },
    values: { name },
    shape: ({ issuer, ...values }) => (issuer === address ? values : { ...values, issuer }),
  });
  return (
    <CheckedForm
      {...rest}
      form={form}
      labels={LABELS}
      more={['id_token_ttl', 'access_token_ttl']}
      elsewhere={['template', 'entity_ids', 'group_ids', 'assignments', 'scopes_supported']}
      after={kind.one === 'provider' && <Scopes form={form} />}
    >
      {rest.children}
      {kind.one === 'client' && <Assignments form={form} />}
      {kind.one === 'scope' && <Template form={form} />}
      {kind.one === 'assignment' && <Members form={form} />}
    </CheckedForm>
  );
}

function useChoices(list: Endpoint) {
  return useNames(list, {}).names.map((name) => ({ id: name, name, aliases: [] }));
}

function Assignments({ form }: Part) {
  const from = useChoices(identityOidcAssignments);
  return (
    <>
      <PickMembers
        label="Assignments"
        add="Add an assignment"
        from={from}
        {...pickedIn(form, 'assignments')}
      />
      <p className="help">Only members of these assignments can log in. "allow_all" admits every entity.</p>
    </>
  );
}

function Scopes({ form }: Part) {
  const from = useChoices(identityOidcScopes);
  return <PickMembers label="Scopes" add="Add a scope" from={from} {...pickedIn(form, 'scopes_supported')} />;
}

function Members({ form }: Part) {
  const entities = useMembers(MEMBERS.entities).members;
  const groups = useMembers(MEMBERS.groups).members;
  return (
    <>
      <PickMembers label="Entities" add="Add an entity" from={entities} {...pickedIn(form, 'entity_ids')} />
      <PickMembers label="Groups" add="Add a group" from={groups} {...pickedIn(form, 'group_ids')} />
    </>
  );
}

function Template({ form }: Part) {
  return (
    <TextArea
      label="Template"
      name="template"
      optional
      rows={6}
      help={
        'JSON of the claims, such as {"groups": {{identity.entity.groups.names}} }. Do not quote the directives.'
      }
      error={form.errors['template']}
      value={String(form.typed['template'] ?? '')}
      onChange={(value) => form.type('template', value)}
    />
  );
}
