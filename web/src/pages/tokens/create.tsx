/** Creates a token, which is shown once. */

import {
  tokenCreate,
  tokenCreateOrphan,
  tokenCreateWithRole,
  tokenRoles,
} from '@holdfast/api/endpoints/auth-token';
import { useState } from 'react';
import { useSearchParams } from 'wouter';
import type { ApiResponse } from '../../api/call.ts';
import { isDenied } from '../../api/denied.ts';
import { grantedNames, isPattern, patternText, usesOf } from '../../api/granted-names.ts';
import { reaches } from '../../api/reach.ts';
import { useAcl } from '../../api/use-acl.ts';
import { useDenial } from '../../api/use-denial-reason.ts';
import { useNames } from '../../api/use-names.ts';
import { AfterAcl } from '../../components/after-acl.tsx';
import { Button, ButtonLink } from '../../components/button.tsx';
import { SecretValue, useShownOnce } from '../../components/copy.tsx';
import { CheckboxField, SelectField, TextField } from '../../components/field.tsx';
import { Card, Notice, Rows, Warnings } from '../../components/page.tsx';
import { durationText } from '../../components/time.ts';
import { CheckedForm } from '../../forms/checked-form.tsx';
import { useEndpointForm } from '../../forms/use-endpoint-form.ts';
import { confirmBeforeLeaving } from '../../leaving/guards.ts';
import { bindField, useDraft } from '../../leaving/use-draft.ts';
import { accessorRoute } from '../../route-paths.ts';
import { useSession } from '../../session/use-store.ts';
import { TOKEN_ROLES } from '../secrets/collections.ts';
import { FIRST_VALUES, rootRisk } from './new-token.ts';
import { TokenTabs } from './tabs.tsx';

const FIELDS = [
  'policies',
  'ttl',
  'num_uses',
  'display_name',
  'renewable',
  'explicit_max_ttl',
  'period',
  'no_default_policy',
  'meta',
  'entity_alias',
];

export default function CreateToken() {
  const [response, setResponse] = useState<ApiResponse>();
  return (
    <TokenTabs>
      {response === undefined ? (
        <AfterAcl>
          <NewToken onDone={setResponse} />
        </AfterAcl>
      ) : (
        <CreatedToken answer={response} onAnother={() => setResponse(undefined)} />
      )}
    </TokenTabs>
  );
}

function NewToken({ onDone }: { readonly onDone: (answer: ApiResponse) => void }) {
  const roles = useNames(tokenRoles, {});
  const acl = useAcl();
  const [search] = useSearchParams();
  const granted = grantedNames(acl, TOKEN_ROLES.uses);
  const names = [...new Set([...roles.names, ...granted.filter((name) => !isPattern(name))])]
    .filter((name) => acl['estimated'] === true || usesOf(acl, TOKEN_ROLES.uses, name).length > 0)
    .sort();
  const patterns = isDenied(roles.error) ? granted.filter(isPattern).map(patternText) : [];
  const may = (path: string): boolean => reaches(acl, { path: `auth/token/${path}`, can: 'update' });
  const needsRole = granted.length > 0 && !may('create') && !may('create-orphan');
  const firstRole = search.get('role') ?? (needsRole ? (granted.find((name) => !isPattern(name)) ?? '') : '');
  const kind = useDraft('kind', {
    role: firstRole,
    type: '',
    orphan: !may('create') && may('create-orphan'),
  });
  const { role, type, orphan } = kind.value;
  const endpoint = role !== '' ? tokenCreateWithRole : orphan ? tokenCreateOrphan : tokenCreate;
  const whyNot = useDenial(`auth/token/${endpoint.path.replace('{role_name}', role)}`, 'update');
  const { session } = useSession();
  const [agreed, setAgreed] = useState(false);
  const form = useEndpointForm({
    // The input is kept when the endpoint changes.
    endpoint,
    operation: 'update',
    fields: FIELDS,
    initial:
      firstRole === ''
        ? FIRST_VALUES
        : Object.fromEntries(Object.entries(FIRST_VALUES).map(([name]) => [name, ''])),
    // A batch token cannot be renewable, so override the checkbox, which is ticked by default.
    values: {
      ...(role !== '' && { role_name: role }),
      ...(type !== '' && { type }),
      ...(type === 'batch' && { renewable: false }),
    },
  });
  const risk = rootRisk(String(form.typed['policies'] ?? ''), role, session?.policies ?? []);
  const neverEnds = String(form.typed['ttl'] ?? '').trim() === '';
  /** A role has its own policies and TTLs, so untouched initial values are cleared for it, and restored without it. */
  const chooseRole = (next: string): void => {
    bindField(kind, 'role').onChange(next);
    for (const [name, first] of Object.entries(FIRST_VALUES)) {
      if (form.typed[name] === (role === '' ? first : '')) form.type(name, next === '' ? first : '');
    }
  };
  return (
    <Card title="New token">
      <CheckedForm
        form={form}
        more={FIELDS.slice(4)}
        labels={{
          num_uses: 'Uses',
          no_default_policy: 'Do not attach the "default" policy',
          meta: 'Metadata',
        }}
        help={{
          policies:
            role === ''
              ? 'Without sudo, only policies that your own token has.'
              : 'Leave empty to use the policies of the role.',
          ttl: 'Lifetime of the token, unless it is renewed.',
          num_uses: 'Number of requests it can make. Leave empty for no limit.',
        }}
        submit={risk === 'asked' ? 'Create root token' : 'Create token'}
        danger={risk === 'asked'}
        why={
          (needsRole && role === '' ? 'Your token can create tokens only with a role.' : whyNot) ??
          (risk === 'unasked'
            ? 'Enter a policy. Without one it would be a root token, like yours.'
            : risk === 'asked' && !agreed
              ? 'Tick the box about the root token.'
              : undefined)
        }
        after={
          risk === 'asked' && (
            <Notice tone="danger" title="A root token may do everything, on every cluster of the set.">
              <p>
                {neverEnds ? 'It has no TTL and never expires.' : 'Revoke it as soon as the work is done.'}
              </p>
              <CheckboxField label="Allow a root token" checked={agreed} onChange={setAgreed} />
            </Notice>
          )
        }
        onDone={onDone}
        cancel={<ButtonLink to="/tokens">Cancel</ButtonLink>}
      >
        {patterns.length > 0 && (
          <TextField
            label="Role"
            optional={!needsRole}
            value={role}
            onChange={chooseRole}
            help={`Your policies include ${[...names, ...patterns].join(', ')}.`}
          />
        )}
        {patterns.length === 0 && (names.length > 0 || role !== '') && (
          <SelectField
            label="Role"
            value={role}
            onChange={chooseRole}
            options={[
              { value: '', label: 'None' },
              ...[...new Set([...names, role])]
                .filter((name) => name !== '')
                .map((name) => ({ value: name, label: name })),
            ]}
            help="Constrains the policies, TTLs and type of the token."
          />
        )}
        <SelectField
          label="Type"
          {...bindField(kind, 'type')}
          options={[
            { value: '', label: 'Default' },
            { value: 'service', label: 'Service' },
            { value: 'batch', label: 'Batch' },
          ]}
          help="A batch token is not stored: it is lightweight, but cannot be renewed or revoked individually."
        />
        {role === '' && (
          <CheckboxField
            label="Orphan token"
            help="It is not revoked with your current token. Requires a separate permission."
            checked={orphan}
            onChange={bindField(kind, 'orphan').onChange}
          />
        )}
      </CheckedForm>
    </Card>
  );
}

function CreatedToken({
  answer,
  onAnother,
}: {
  readonly answer: ApiResponse;
  readonly onAnother: () => void;
}) {
  const auth = answer.auth ?? {};
  const token = String(auth['client_token'] ?? '');
  useShownOnce(token, 'the token');
  const accessor = typeof auth['accessor'] === 'string' ? auth['accessor'] : '';
  const policies = Array.isArray(auth['policies']) ? auth['policies'].map(String) : [];
  const ttl = typeof auth['lease_duration'] === 'number' ? auth['lease_duration'] : 0;
  return (
    <Card title="The token">
      <Warnings lines={answer.warnings} />
      <Notice tone="warning" title="The token is shown only now.">
        <p>Copy it before you leave this page.</p>
      </Notice>
      <SecretValue label="Token" value={token} copyLabel="Copy token" />
      <Rows
        rows={[
          { term: 'Accessor', value: accessor && <code>{accessor}</code> },
          { term: 'Policies', value: policies.join(', ') },
          { term: 'Type', value: String(auth['token_type'] ?? '') },
          { term: 'Time left', value: ttl > 0 ? durationText(ttl) : 'Never expires' },
        ]}
      />
      <div className="form-actions">
        {accessor !== '' && (
          <ButtonLink
            to={accessorRoute(accessor)}
            needs={{ path: 'auth/token/lookup-accessor', can: 'update' }}
          >
            Details
          </ButtonLink>
        )}
        <Button onClick={() => confirmBeforeLeaving(onAnother)}>Create another</Button>
      </div>
    </Card>
  );
}
