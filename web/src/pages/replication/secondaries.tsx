/** The secondaries of this primary: see, add, revoke. */

import { useCapabilities } from '../../api/use-capabilities.ts';
import { isConnected } from '../../cluster/facts.ts';
import { useWhyNot } from '../../cluster/use-cluster.ts';
import { ButtonLink } from '../../components/button.tsx';
import { ItemTable } from '../../components/item-table.tsx';
import { Card } from '../../components/page.tsx';
import { addSecondaryArea } from '../../replication-pages.ts';
import { DrLayout } from './layout.tsx';
import { LinkTag, NoSecondaries } from './link-state.tsx';
import { RevokeButton } from './revoke-button.tsx';
import { secondaryRows } from './secondary-rows.ts';

const REVOKE = 'sys/replication/dr/primary/revoke-secondary';

export default function Secondaries() {
  const may = useCapabilities([REVOKE]);
  const whyNotRevoke =
    useWhyNot('revoke-secondary') ??
    (may(REVOKE) ? undefined : 'The token you are using is not authorized to revoke secondaries.');
  return (
    <DrLayout>
      {(dr) => {
        const rows = secondaryRows(dr);
        return (
          <Card
            title="Secondaries"
            actions={
              <ButtonLink to="/replication/dr/secondaries/add" kind="primary" needs={addSecondaryArea('dr')}>
                Add
              </ButtonLink>
            }
          >
            {rows.length === 0 ? (
              <NoSecondaries type="dr" />
            ) : (
              <ItemTable label="List of secondaries" items={rows}>
                {({ id, row }) => ({
                  key: id,
                  'Secondary ID': <strong className="wide-name">{id}</strong>,
                  Connection: <LinkTag connected={row && isConnected(row)} />,
                  'Cluster address': row?.cluster_address || '–',
                  Action: <RevokeButton type="dr" id={id} why={whyNotRevoke} />,
                })}
              </ItemTable>
            )}
          </Card>
        );
      }}
    </DrLayout>
  );
}
