/** The secondaries of this performance primary: add, filter, revoke. */

import { useDenial } from '../../api/use-denial-reason.ts';
import { ButtonLink } from '../../components/button.tsx';
import { Card } from '../../components/page.tsx';
import { addSecondaryArea } from '../../replication-pages.ts';
import { filterRoute } from '../../route-paths.ts';
import { RevokeButton } from '../replication/revoke-button.tsx';
import { FilterSummary } from './filter-summary.tsx';
import { PrimaryLayout } from './layout.tsx';
import { SecondariesTable } from './secondaries-table.tsx';

export default function Secondaries() {
  const whyNot = useDenial('sys/replication/performance/primary/revoke-secondary', 'update');
  return (
    <PrimaryLayout>
      {({ secondaries }) => (
        <Card
          title="Secondaries"
          actions={
            <ButtonLink
              to="/replication/performance/secondaries/add"
              kind="primary"
              needs={addSecondaryArea('performance')}
            >
              Add
            </ButtonLink>
          }
        >
          <SecondariesTable
            secondaries={secondaries}
            cells={({ node_id }) => ({
              'Mount filter': <FilterSummary id={node_id} />,
              Actions: (
                <div className="with-action">
                  <ButtonLink
                    to={filterRoute(node_id)}
                    needs={{
                      path: `sys/replication/performance/primary/paths-filter/${node_id}`,
                      can: 'update',
                    }}
                  >
                    Edit filter
                  </ButtonLink>
                  <RevokeButton type="performance" id={node_id} why={whyNot} />
                </div>
              ),
            })}
          />
        </Card>
      )}
    </PrimaryLayout>
  );
}
