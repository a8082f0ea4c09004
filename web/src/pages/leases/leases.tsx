/** Leases, by the prefixes of their ids. */
import {
  sysLeases,
  sysLeasesLookup,
  sysLeasesLookupPrefix,
  sysLeasesRevokePrefix,
} from '@holdfast/api/endpoints/sys-leases';
import { Timer } from 'lucide-react';
import { type FormEvent, useState } from 'react';
import { Link } from 'wouter';
import { call } from '../../api/call.ts';
import { useDenial } from '../../api/use-denial-reason.ts';
import { useNames } from '../../api/use-names.ts';
import { useRead } from '../../api/use-read.ts';
import { ActionRow, ActionsCard } from '../../components/action-row.tsx';
import { Button } from '../../components/button.tsx';
import { confirmWord } from '../../components/confirm-word.ts';
import { ActionButton } from '../../components/dialog.tsx';
import { TextField } from '../../components/field.tsx';
import { ItemTable } from '../../components/item-table.tsx';
import { NameList } from '../../components/name-list.tsx';
import { Card, Empty, PageHeader } from '../../components/page.tsx';
import { useGo } from '../../leaving/use-go.ts';
import { leasesArea } from '../../navigation.ts';
import { leaseRoute, leasesRoute } from '../../route-paths.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { foldersAbove, leafOf } from '../secrets/path.ts';

const SHOWN_MAX = 50;

/** Leases whose engines keep failing to revoke them. A token that may not list them sees nothing. */
function RefusedRevocations() {
  const leases = useRead(sysLeases, { type: 'irrevocable', limit: SHOWN_MAX }).answer?.data['leases'];
  if (!Array.isArray(leases) || leases.length === 0) return null;
  return (
    <Card title="Failing revocations">
      <p>These secrets may still work. The server retries every ten minutes.</p>
      <ItemTable label="Failing revocations" items={leases}>
        {({ lease_id, error }) => ({
          key: lease_id,
          Lease: <Link href={leaseRoute(lease_id)}>{lease_id}</Link>,
          Reason: error,
        })}
      </ItemTable>
    </Card>
  );
}

export default function Leases() {
  const { path } = useRouteParams();
  const go = useGo();
  const prefix = path === '' ? '' : `${path}/`;
  const list = useNames(path === '' ? sysLeasesLookup : sysLeasesLookupPrefix, path === '' ? {} : { prefix });
  return (
    <>
      <PageHeader
        title={path === '' ? 'Leases' : `${leafOf(path)}/`}
        crumbs={
          path === ''
            ? []
            : [
                { to: leasesRoute(), label: 'Leases', needs: leasesArea() },
                ...foldersAbove(path).map((folder) => ({
                  to: leasesRoute(`${folder}/`),
                  label: leafOf(folder),
                  needs: leasesArea(`${folder}/`),
                })),
              ]
        }
      >
        {path === '' &&
          'A lease is the lifetime of a token or a dynamic secret. Its ID starts with the path that issued it.'}
      </PageHeader>
      {path === '' && <RefusedRevocations />}
      <Card title="Lease IDs">
        <NameList
          key={prefix}
          label="Lease IDs"
          list={list}
          to={(name) =>
            name.endsWith('/') ? leasesRoute(`${prefix}${name}`) : leaseRoute(`${prefix}${name}`)
          }
          icon={Timer}
          empty={
            <Empty title="There are no leases here">
              Leases are created by logins with a TTL and by engines that issue credentials.
            </Empty>
          }
        />
      </Card>
      {path !== '' && <RevokePrefix prefix={path} onDone={() => go('/leases')} />}
      <OpenLease />
    </>
  );
}

function RevokePrefix({ prefix, onDone }: { readonly prefix: string; readonly onDone: () => void }) {
  const whyNot = useDenial(`sys/leases/revoke-prefix/${prefix}`, 'update', 'sudo');
  return (
    <ActionsCard title="All leases below this prefix">
      <ActionRow title="Revoke" text="Revokes all of them immediately, with the tokens they belong to.">
        <ActionButton
          label="Revoke all below"
          danger
          why={whyNot}
          title={`Revoke all leases below ${prefix}?`}
          confirm="Revoke"
          typed={confirmWord(prefix)}
          act={() => call(sysLeasesRevokePrefix, 'update', { prefix }).then(onDone)}
        >
          <p>
            Everything that was issued under <strong>{prefix}</strong> stops working.
          </p>
        </ActionButton>
      </ActionRow>
    </ActionsCard>
  );
}

/** Opens a lease by its ID, for users who may not list leases. */
function OpenLease() {
  const go = useGo();
  const [id, setId] = useState('');
  const why = id.trim() === '' ? 'Enter a lease ID.' : undefined;
  const open = (event: FormEvent): void => {
    event.preventDefault();
    if (why === undefined) go(leaseRoute(id.trim()));
  };
  return (
    <Card title="Look up a lease">
      <form className="stack" onSubmit={open}>
        <TextField label="Lease ID" value={id} onChange={setId} />
        <div className="form-actions">
          <Button type="submit" why={why} whyHidden>
            Look up
          </Button>
        </div>
      </form>
    </Card>
  );
}
