/** The page that creates or edits a login enforcement. */

import { mfaEnforcement, mfaTotpMethods } from '@holdfast/api/endpoints/identity-mfa';
import { sysInternalUiMounts } from '@holdfast/api/endpoints/sys-internal';
import { Link } from 'wouter';
import type { Json } from '../../api/call.ts';
import { itemExists } from '../../api/item-exists.ts';
import { useRead } from '../../api/use-read.ts';
import { ButtonLink } from '../../components/button.tsx';
import { TextField } from '../../components/field.tsx';
import { Card, Notice, PageHeader } from '../../components/page.tsx';
import { CheckedForm, type CheckedFormProps } from '../../forms/checked-form.tsx';
import { SummaryCard } from '../../forms/summary-card.tsx';
import { useEndpointForm } from '../../forms/use-endpoint-form.ts';
import { useDraft } from '../../leaving/use-draft.ts';
import { useGo } from '../../leaving/use-go.ts';
import { mfaRoute } from '../../route-paths.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { KINDS, type Member, textsOf } from '../identity/kinds.ts';
import { MemberLinks } from '../identity/member-links.tsx';
import { PickMembers, pickedIn } from '../identity/pick-members.tsx';
import { useMembers } from '../identity/use-members.ts';
import { parseMounts } from '../secrets/mounts.ts';
import { CRUMBS, Edit, type Stored } from './edit.tsx';
import { methodName, useListed } from './use-listed.ts';

export default function EnforcementPage() {
  const { name } = useRouteParams();
  if (name === '') return <NewEnforcement />;
  return (
    <Edit
      key={name}
      what="enforcement"
      endpoint={mfaEnforcement}
      values={{ name }}
      nameOf={() => name}
      deletion="Logins that no other enforcement covers need no second factor any more."
    >
      {(stored) => <Settings {...stored} name={name} />}
    </Edit>
  );
}

function Settings({ name, ...stored }: Stored & { readonly name: string }) {
  const { data } = stored;
  const methods = useListed(mfaTotpMethods).items;
  const mounts = parseMounts(useRead(sysInternalUiMounts).answer?.data['auth']);
  const links = textsOf(data['mfa_method_ids']).map((id) => {
    const method = methods.find((one) => one['id'] === id);
    return (
      <Link key={id} href={mfaRoute('methods', id)}>
        {method === undefined ? id : methodName(method)}
      </Link>
    );
  });
  const paths = textsOf(data['auth_method_accessors']).map(
    (id) => mounts.find(({ accessor }) => accessor === id)?.path ?? id,
  );
  const listed = (names: readonly string[]) => names.join(', ') || <span className="muted">None</span>;
  const facts = [
    { term: 'MFA methods', value: <span className="row-actions">{links}</span> },
    { term: 'Auth mounts', value: listed(paths) },
    { term: 'Auth method types', value: listed(textsOf(data['auth_method_types'])) },
    { term: 'Groups', value: <MemberLinks kind={KINDS.groups} ids={data['identity_group_ids']} /> },
    { term: 'Entities', value: <MemberLinks kind={KINDS.entities} ids={data['identity_entity_ids']} /> },
  ];
  return (
    <SummaryCard {...stored} endpoint={mfaEnforcement} fields={[]} facts={facts}>
      {(editing, settled) => <EnforcementForm {...editing} name={name} data={settled} />}
    </SummaryCard>
  );
}

function NewEnforcement() {
  const go = useGo();
  const typed = useDraft('name', '');
  const name = typed.value.trim();
  return (
    <>
      <PageHeader title="Create enforcement" crumbs={CRUMBS} />
      <Card title="New enforcement">
        <Notice tone="warning" title="Give its users their secrets first.">
          <p>A user without a secret cannot log in, unless the method allows self-enrollment.</p>
        </Notice>
        <EnforcementForm
          name={name}
          data={{}}
          submit="Create enforcement"
          why={name === '' ? 'Enter a name.' : undefined}
          before={async () => {
            if (await itemExists(mfaEnforcement, { name }))
              throw new Error(`An enforcement named "${name}" already exists.`);
          }}
          onDone={() => go('/mfa')}
          cancel={<ButtonLink to="/mfa">Cancel</ButtonLink>}
        >
          <TextField
            label="Name"
            value={typed.value}
            onChange={typed.set}
            help="Letters, digits, “_”, “-” and “.”."
          />
        </EnforcementForm>
      </Card>
    </>
  );
}

function EnforcementForm({
  name,
  data,
  ...rest
}: CheckedFormProps & { readonly name: string; readonly data: Json }) {
  const form = useEndpointForm({
    endpoint: mfaEnforcement,
    operation: 'update',
    initial: data,
    values: { name },
  });
  const choice = (id: string, shown = id): Member => ({ id, name: shown, aliases: [] });
  const methods = useListed(mfaTotpMethods).items.map((method) =>
    choice(String(method['id']), methodName(method)),
  );
  // The token store has no login.
  const mounts = parseMounts(useRead(sysInternalUiMounts).answer?.data['auth']).filter(
    ({ type }) => type !== 'token',
  );
  const types = [...new Set(mounts.map(({ type }) => type))].map((type) => choice(type));
  const lists = [
    ['mfa_method_ids', 'MFA methods, of which one is enough', 'Add a method', methods],
    [
      'auth_method_accessors',
      'Applies to auth mounts',
      'Add an auth mount',
      mounts.map(({ accessor, path }) => choice(accessor, path)),
    ],
    ['auth_method_types', 'Applies to auth method types', 'Add a type', types],
    ['identity_group_ids', 'Applies to groups', 'Add a group', useMembers(KINDS.groups).members],
    ['identity_entity_ids', 'Applies to entities', 'Add an entity', useMembers(KINDS.entities).members],
  ] as const;
  return (
    <CheckedForm
      {...rest}
      form={form}
      elsewhere={lists.map(([field]) => field)}
      after={lists.map(([field, label, add, from]) => (
        <PickMembers key={field} label={label} add={add} from={from} {...pickedIn(form, field)} />
      ))}
    />
  );
}
