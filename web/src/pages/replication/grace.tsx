/**
 * Lists the leases that are in a grace period after an unplanned failover. They look expired, but are not revoked yet, because
 * their renewal may be among the lost writes.
 */
import { sysReplicationDrGrace } from '@holdfast/api/endpoints/sys-replication-safety';
import { Link } from 'wouter';
import { call } from '../../api/call.ts';
import { useDenialReason } from '../../api/use-denial-reason.ts';
import { useTypedRead } from '../../api/use-typed-read.ts';
import { ActionButton } from '../../components/dialog.tsx';
import { Card, ErrorNotice, Table } from '../../components/page.tsx';
import { utcText } from '../../components/time.ts';
import { leaseRoute } from '../../route-paths.ts';

type Grace = {
  readonly truncated: boolean;
  readonly leases: readonly {
    readonly lease_id: string;
    readonly expire_time: string;
    readonly grace_until: string;
  }[];
};

const PATH = 'sys/replication/dr/grace';

export function GraceCard() {
  const { data, error, again } = useTypedRead<Grace>(sysReplicationDrGrace);
  const whyNot = useDenialReason([PATH]);
  return (
    <Card title="Leases in their grace period">
      <ErrorNotice error={error} title="The grace period cannot be read" />
      {data?.leases.length === 0 && <p>No lease is in a grace period.</p>}
      {data !== undefined && data.leases.length > 0 && (
        <>
          <p>
            Their holders could not renew them during the outage, and can do so now.
            {data.truncated && ' The list is truncated.'}
          </p>
          <Table label="Leases in their grace period" columns={['Lease', 'Expiry', 'Grace until']}>
            {data.leases.map(({ lease_id, expire_time, grace_until }) => (
              <tr key={lease_id}>
                <td>
                  <Link href={leaseRoute(lease_id)} className="wide-name">
                    {lease_id}
                  </Link>
                </td>
                <td>{utcText(expire_time)}</td>
                <td>{utcText(grace_until)}</td>
              </tr>
            ))}
          </Table>
          <div className="form-actions">
            <ActionButton
              label="End the grace period"
              danger
              why={whyNot(PATH, 'delete', 'sudo')}
              title="End the grace period now?"
              confirm="End grace period"
              act={() => call(sysReplicationDrGrace, 'delete').then(again)}
            >
              <p>The server revokes every lease that is past its expiry.</p>
            </ActionButton>
          </div>
        </>
      )}
    </Card>
  );
}
