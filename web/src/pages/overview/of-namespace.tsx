import { useCluster } from '../../cluster/use-cluster.ts';
import { ButtonLink } from '../../components/button.tsx';
import { Card, PageHeader, Rows } from '../../components/page.tsx';
import { namespaceLabel } from '../../session/namespace.ts';
import { useNamespace, useSession } from '../../session/use-store.ts';

export default function NamespaceOverview() {
  const { seal } = useCluster();
  const { session } = useSession();
  const namespace = useNamespace();
  return (
    <>
      <PageHeader title="Overview">
        This namespace has its own secrets engines, auth methods, policies, tokens and identities.
      </PageHeader>
      <div className="grid even">
        <Card title="Namespace">
          <Rows
            rows={[
              { term: 'Path', value: namespace },
              { term: 'Cluster', value: seal?.clusterName },
            ]}
          />
          <div className="form-actions">
            <ButtonLink to="/secrets" kind="primary">
              Open the secrets
            </ButtonLink>
          </div>
        </Card>
        <Card title="You">
          <Rows
            rows={[
              { term: 'Name', value: session?.displayName },
              { term: 'Logged in to', value: namespaceLabel(session?.namespace ?? '') },
              { term: 'Policies', value: session?.policies.join(', ') },
            ]}
          />
        </Card>
      </div>
    </>
  );
}
