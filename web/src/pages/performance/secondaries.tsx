/** The secondaries of this performance primary: add, filter, revoke. */

import { useWhyNotMay } from '../../api/use-may.ts';
import { ButtonLink } from '../../components/button.tsx';
import { Card } from '../../components/page.tsx';
import { filterPlace } from '../../places.ts';
import { addSecondaryArea } from '../../replication-pages.ts';
import { RevokeButton } from '../replication/revoke-button.tsx';
import { FilterSummary } from './filter-summary.tsx';
import { PrimaryLayout } from './layout.tsx';
import { SecondariesTable } from './secondaries-table.tsx';

const REVOKE = 'sys/replication/performance/primary/revoke-secondary';

export default function Secondaries() {
  const whyNot = useWhyNotMay([REVOKE]);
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
            columns={[
              { title: 'Mount filter', cell: ({ node_id }) => <FilterSummary id={node_id} /> },
              {
                title: 'Actions',
                cell: ({ node_id }) => (
                  <div className="with-action">
                    <ButtonLink
                      to={filterPlace(node_id)}
                      needs={{
                        path: `sys/replication/performance/primary/paths-filter/${node_id}`,
                        can: 'update',
                      }}
                    >
                      Edit filter
                    </ButtonLink>
                    <RevokeButton type="performance" id={node_id} why={whyNot(REVOKE, 'update')} />
                  </div>
                ),
              },
            ]}
          />
        </Card>
      )}
    </PrimaryLayout>
  );
}
