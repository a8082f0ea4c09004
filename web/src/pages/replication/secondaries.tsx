/** The secondaries of this primary: see, add, revoke. */

import { useCapabilities } from '../../api/use-capabilities.ts';
import { isConnected } from '../../cluster/facts.ts';
import { useWhyNot } from '../../cluster/use-cluster.ts';
import { ButtonLink } from '../../components/button.tsx';
import { Card, Table } from '../../components/page.tsx';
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
              <Table
                label="List of secondaries"
                columns={['Secondary ID', 'Connection', 'Cluster address', 'Action']}
              >
                {rows.map(({ id, row }) => (
                  <tr key={id}>
                    <td>
                      <strong className="wide-name">{id}</strong>
                    </td>
                    <td>
                      <LinkTag connected={row && isConnected(row)} />
                    </td>
                    <td>{row?.cluster_address || '–'}</td>
                    <td>
                      <RevokeButton type="dr" id={id} why={whyNotRevoke} />
                    </td>
                  </tr>
                ))}
              </Table>
            )}
          </Card>
        );
      }}
    </DrLayout>
  );
}
