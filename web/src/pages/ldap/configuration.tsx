/** The directory of an LDAP engine. */
import { ldapConfig, ldapRotateRoot } from '@holdfast/api/endpoints/ldap';
import { useDenial } from '../../api/use-denial-reason.ts';
import { groupsOf } from '../../forms/groups.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { EngineHeader } from '../accounts/engine-header.tsx';
import { SettingsCard } from '../secrets/settings-card.tsx';
import { BindRotation } from './bind-rotation.tsx';
import { LDAP } from './kinds.ts';

/** The fields that the engine uses. The endpoint's other fields apply only to logins. */
const fields =
  `url binddn bindpass schema userdn userattr upndomain starttls insecure_tls certificate client_tls_cert
  client_tls_key tls_min_version tls_max_version connection_timeout request_timeout password_policy rotation_period
  rotation_schedule rotation_window disable_automated_rotation credential_type skip_static_role_import_rotation`.split(
    /\s+/,
  );

const FORM = {
  fields,
  groups: groupsOf(fields),
  help: { bindpass: 'It is never shown. Leave empty to keep the current value.' },
  required: ['url', 'binddn'],
};

const UNSET = { url: '' };

export default function Configuration() {
  const { mount } = useRouteParams();
  return (
    <>
      <EngineHeader engine={LDAP} mount={mount} />
      <SettingsCard
        key={mount}
        title="Directory"
        endpoint={ldapConfig}
        options={{ mount }}
        why={useDenial(mount + ldapConfig.path, 'update')}
        unset={UNSET}
        form={(initial) => ({ ...FORM, initial })}
      />
      <BindRotation mount={mount} endpoint={ldapRotateRoot} />
    </>
  );
}
