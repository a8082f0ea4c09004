/** The roles of an SSH engine. */
import { sshRoles } from '@holdfast/api/endpoints/ssh';
import { creating } from '../../api/reach.ts';
import { useNames } from '../../api/use-names.ts';
import { ButtonLink } from '../../components/button.tsx';
import { Card, Empty } from '../../components/page.tsx';
import { sshRoute } from '../../route-paths.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { CollectionList } from '../secrets/collection-list.tsx';
import { sshRolesOf } from '../secrets/collections.ts';
import { EngineHeader } from './headers.tsx';

const NAMES_PER_PAGE = 500;

export default function Roles() {
  const { mount } = useRouteParams();
  const list = useNames(sshRoles, {}, { mount, pageSize: NAMES_PER_PAGE });
  const create = (
    <ButtonLink to={`${sshRoute(mount)}/create`} kind="primary" needs={creating(`${mount}roles/`)}>
      Create role
    </ButtonLink>
  );
  return (
    <>
      <EngineHeader mount={mount} />
      <Card title="Roles" actions={(list.names.length > 0 || list.error !== undefined) && create}>
        <CollectionList
          label="Roles"
          list={list}
          of={sshRolesOf(mount)}
          empty={
            <Empty title="There are no roles yet" action={create}>
              A role defines the allowed users and hosts. Certificates also require a key under CA keys.
            </Empty>
          }
        />
      </Card>
    </>
  );
}
