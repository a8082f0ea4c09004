/**
 * Lists the leases that are in a grace period after an unplanned failover. They look expired, but are not revoked yet, because
 * their renewal may be among the lost writes.
 */
import { sysReplicationDrGrace } from '@holdfast/api/endpoints/sys-replication-safety';
import { Link } from 'wouter';
import { call } from '../../api/call.ts';
import { useDenial } from '../../api/use-denial-reason.ts';
import { useTypedRead } from '../../api/use-typed-read.ts';
import { ActionButton } from '../../components/dialog.tsx';
import { ItemTable } from '../../components/item-table.tsx';
import { Card, ErrorNotice } from '../../components/page.tsx';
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

export function GraceCard() {
  const { data, error, again } = useTypedRead<Grace>(sysReplicationDrGrace);
  const whyNot = useDenial('sys/replication/dr/grace', 'delete', 'sudo');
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
          <ItemTable label="Leases in their grace period" items={data.leases}>
            {({ lease_id, expire_time, grace_until }) => ({
              key: lease_id,
              Lease: (
                <Link href={leaseRoute(lease_id)} className="wide-name">
                  {lease_id}
                </Link>
              ),
              Expiry: utcText(expire_time),
              'Grace until': utcText(grace_until),
            })}
          </ItemTable>
          <div className="form-actions">
            <ActionButton
              label="End the grace period"
              danger
              why={whyNot}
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
