/** The list of token roles. */
import { tokenRoles } from '@holdfast/api/endpoints/auth-token';
import { useNames } from '../../api/use-names.ts';
import { ButtonLink } from '../../components/button.tsx';
import { Card, Empty } from '../../components/page.tsx';
import { roleRoute } from '../../route-paths.ts';
import { CollectionList } from '../secrets/collection-list.tsx';
import { TokenTabs } from './tabs.tsx';

const ROLES_PER_PAGE = 500;

export default function Roles() {
  const list = useNames(tokenRoles, {}, { pageSize: ROLES_PER_PAGE });
  const create = (
    <ButtonLink to="/tokens/roles/create" kind="primary" needs={{ path: 'auth/token/roles/', change: true }}>
      Create role
    </ButtonLink>
  );
  return (
    <TokenTabs>
      <Card title="Token roles" actions={(list.names.length > 0 || list.error !== undefined) && create}>
        <p className="help">
          A role lets users create tokens with policies that they do not have themselves.
        </p>
        <CollectionList
          label="Token roles"
          list={list}
          of={{
            one: 'role',
            path: 'auth/token/roles/',
            uses: [],
            listRoute: '/tokens/roles',
            route: roleRoute,
          }}
          empty={
            <Empty title="There is no role" action={create}>
              A role limits the policies, TTLs and types of the tokens that a client can create.
            </Empty>
          }
        />
      </Card>
    </TokenTabs>
  );
}
