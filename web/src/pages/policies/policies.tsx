/** The ACL policies. */
import { sysPoliciesAcl } from '@holdfast/api/endpoints/sys-policies';
import { ScrollText } from 'lucide-react';
import { useNames } from '../../api/use-names.ts';
import { ButtonLink } from '../../components/button.tsx';
import { Card, Empty, PageHeader, Tag } from '../../components/page.tsx';
import { policyRoute } from '../../route-paths.ts';
import { CollectionList } from '../secrets/collection-list.tsx';

export default function Policies() {
  const list = useNames(sysPoliciesAcl, {});
  return (
    <>
      <PageHeader
        title="Policies"
        actions={
          <ButtonLink
            to="/policies/create"
            kind="primary"
            needs={{ path: 'sys/policies/acl/', change: true }}
          >
            Create policy
          </ButtonLink>
        }
      >
        A policy grants access to paths. Each token has a list of policies.
      </PageHeader>
      <Card title="ACL policies">
        <CollectionList
          label="Policies"
          list={list}
          icon={ScrollText}
          of={{
            one: 'policy',
            path: 'sys/policies/acl/',
            uses: [],
            listRoute: '/policies',
            route: (name) => policyRoute(name),
          }}
          kind={(name) => (name === 'root' || name === 'default') && <Tag>Built in</Tag>}
          empty={<Empty title="There is no policy" />}
        />
      </Card>
    </>
  );
}
