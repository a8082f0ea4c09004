/** One role of a PKI engine. */

import { call } from '../../api/call.ts';
import { isDenied } from '../../api/denied.ts';
import { useDenialReason } from '../../api/use-denial-reason.ts';
import { useRead } from '../../api/use-read.ts';
import { ActionsCard } from '../../components/action-row.tsx';
import { DeleteAction } from '../../components/delete-action.tsx';
import { Empty, ErrorNotice, Loading, PageHeader } from '../../components/page.tsx';
import { pkiRoute } from '../../route-paths.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { Changes } from './changes.tsx';
import { pki } from './endpoints.ts';
import { ROLE_FIRST } from './operations.ts';
import { crumbsOf, OperationLinks } from './parts.tsx';

export default function RolePage() {
  const { mount, name } = useRouteParams();
  const endpoint = pki('roles/{name}');
  const reading = useRead(endpoint, { name }, { mount });
  const path = `${mount}roles/${name}`;
  const whyNot = useDenialReason([path]);
  return (
    <>
      <PageHeader
        title={name}
        crumbs={crumbsOf(mount, 'roles')}
        actions={<OperationLinks to={['issue', 'sign', 'role-eab']} />}
      />
      {isDenied(reading.error) ? (
        <Empty title="Certificates of this role">
          The role limits their names and lifetimes. Your policies do not include its settings.
        </Empty>
      ) : (
        <ErrorNotice error={reading.error} title="This role cannot be shown" />
      )}
      {reading.loading && <Loading what="Loading the role" />}
      <Changes
        endpoint={endpoint}
        values={{ name }}
        reading={reading}
        first={ROLE_FIRST}
        why={whyNot(path, 'patch')}
      />
      {reading.answer && (
        <ActionsCard title="Role actions">
          <DeleteAction
            what="role"
            name={name}
            text="Its certificates stay valid."
            why={whyNot(path, 'delete')}
            act={() => call(endpoint, 'delete', { name }, { mount })}
            leavesTo={pkiRoute(mount, 'roles')}
          >
            No more certificates can be issued with <strong>{name}</strong>.
          </DeleteAction>
        </ActionsCard>
      )}
    </>
  );
}
