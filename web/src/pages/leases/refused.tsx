/** Leases whose engines keep failing to revoke them. A token that may not list them sees nothing. */
import { sysLeases } from '@holdfast/api/endpoints/sys-leases';
import { Link } from 'wouter';
import { useRead } from '../../api/use-read.ts';
import { Card, Table } from '../../components/page.tsx';
import { leaseRoute } from '../../route-paths.ts';

const SHOWN_MAX = 50;

export function RefusedRevocations() {
  const leases = useRead(sysLeases, { type: 'irrevocable', limit: SHOWN_MAX }).answer?.data['leases'];
  if (!Array.isArray(leases) || leases.length === 0) return null;
  return (
    <Card title="Failing revocations">
      <p>These secrets may still work. The server retries every ten minutes.</p>
      <Table label="Failing revocations" columns={['Lease', 'Reason']}>
        {leases.map(({ lease_id, error }) => (
          <tr key={lease_id}>
            <td>
              <Link href={leaseRoute(lease_id)}>{lease_id}</Link>
            </td>
            <td>{error}</td>
          </tr>
        ))}
      </Table>
    </Card>
  );
}
