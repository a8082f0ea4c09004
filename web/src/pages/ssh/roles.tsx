/** The roles of an SSH engine. */
import { sshRoles } from '@holdfast/api/endpoints/ssh';
import { creating } from '../../api/reach.ts';
import { useNames } from '../../api/use-names.ts';
import { ButtonLink } from '../../components/button.tsx';
import { sshRoute } from '../../route-paths.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { CollectionCard } from '../secrets/collection-list.tsx';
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
      <CollectionCard
        label="Roles"
        list={list}
        of={sshRolesOf(mount)}
        create={create}
        purpose="A role defines the allowed users and hosts. Certificates also require a key under CA keys."
      />
    </>
  );
}
