/** The form of a role or a static role. A role shows the fields of its credential type. */
import { awsRole } from '@holdfast/api/endpoints/aws';
import type { Json } from '../../api/call.ts';
import { CheckedForm } from '../../forms/checked-form.tsx';
import type { FieldGroup } from '../../forms/groups.ts';
import { useEndpointForm } from '../../forms/use-endpoint-form.ts';
import type { EntryFormProps, Kind } from '../accounts/engine.ts';
import { LABELS } from './kinds.ts';

const POLICIES = ['policy_arns', 'iam_groups', 'policy_document'];
const TTLS = ['default_sts_ttl', 'max_sts_ttl'];

/** By credential type: its main fields, and the further ones. */
const FIELDS: Readonly<Record<string, readonly [readonly string[], readonly string[]]>> = {
  iam_user: [POLICIES, ['permissions_boundary_arn', 'user_path', 'iam_tags']],
  assumed_role: [
    ['role_arns', ...TTLS],
    [...POLICIES, 'external_id', 'session_tags', 'mfa_serial_number'],
  ],
  federation_token: [[...POLICIES, ...TTLS], []],
  session_token: [[...TTLS, 'mfa_serial_number'], []],
};

const STATIC_GROUPS: readonly FieldGroup[] = [
  { title: 'User', folded: false, names: ['username', 'rotation_period'] },
  {
    title: 'User in another account',
    folded: true,
    names: ['assume_role_arn', 'assume_role_session_name', 'external_id'],
  },
];

const ROLE_FIELDS = {
  ...awsRole.fields,
  credential_type: { ...awsRole.fields.credential_type, default: 'iam_user' },
};

export function RoleForm({ mount, name, kind, data, ...rest }: EntryFormProps<Kind>) {
  const isStatic = kind.item !== awsRole;
  const groupsOf = (type: unknown) => (isStatic ? STATIC_GROUPS : roleGroups(String(type)));
  const form = useEndpointForm({
    endpoint: isStatic ? kind.item : { ...awsRole, fields: ROLE_FIELDS },
    operation: 'update',
    initial: data,
    values: { name },
    options: { mount },
    required: isStatic ? ['username', 'rotation_period'] : [],
    shape: (values) => ({ name, ...requestOf(values, data, groupsOf(values['credential_type'])) }),
  });
  return (
    <CheckedForm
      {...rest}
      form={form}
      groups={groupsOf(form.typed['credential_type'])}
      elsewhere={Object.keys(kind.item.fields)}
      required={['username', 'rotation_period', 'role_arns']}
      labels={LABELS}
    />
  );
}

/**
 * Returns the field groups for a credential type. A role with the deprecated `policy` has two comma-separated types, and the
 * first is used.
 */
function roleGroups(types: string): readonly FieldGroup[] {
  const [main = [], more = []] = FIELDS[types.split(',')[0] ?? ''] ?? [];
  return [
    { title: 'Permissions', folded: false, names: ['credential_type', ...main] },
    { title: 'More options', folded: true, names: more },
  ];
}

/**
 * Builds the request. If the credential type changes, the fields that the new type lacks are cleared. An unchanged type is not
 * sent, because the stored value may hold two types and the API accepts only one.
 */
function requestOf(values: Json, stored: Json, groups: readonly FieldGroup[]): Json {
  const shown = groups.flatMap(({ names }) => names);
  const isSameType = values['credential_type'] === stored['credential_type'];
  return Object.fromEntries(
    Object.entries(values).flatMap(([name, value]) => {
      if (isSameType && name === 'credential_type') return [];
      if (shown.includes(name)) return [[name, value]];
      return isSameType || name === 'name' ? [] : [[name, name.endsWith('_ttl') ? 0 : '']];
    }),
  );
}
