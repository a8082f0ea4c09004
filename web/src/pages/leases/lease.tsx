/** One lease: see, renew, revoke. */
import { sysLeasesLookup, sysLeasesRenew, sysLeasesRevoke } from '@holdfast/api/endpoints/sys-leases';
import { useState } from 'react';
import { call } from '../../api/call.ts';
import { useDenialReason } from '../../api/use-denial-reason.ts';
import { useRead } from '../../api/use-read.ts';
import { text } from '../../cluster/json-fields.ts';
import { ActionRow } from '../../components/action-row.tsx';
import { ButtonLink } from '../../components/button.tsx';
import { ActionButton } from '../../components/dialog.tsx';
import { ManualLink } from '../../components/manual-link.tsx';
import { Card, ErrorNotice, Loading, Notice, PageHeader, Rows } from '../../components/page.tsx';
import { durationText, utcText } from '../../components/time.ts';
import { leasesArea } from '../../navigation.ts';
import { leasesRoute } from '../../route-paths.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { parentOf } from '../secrets/path.ts';
import { LeaseActions } from './lease-actions.tsx';

const RENEW = 'sys/leases/renew';
const REVOKE = 'sys/leases/revoke';

export default function Lease() {
  const { path: id } = useRouteParams();
  const whyNot = useDenialReason([RENEW, REVOKE]);
  const [revoked, setRevoked] = useState(false);
  const { answer, error, loading, again } = useRead(
    sysLeasesLookup,
    { lease_id: id },
    { operation: 'update', when: !revoked },
  );
  const data = answer?.data ?? {};
  const parent = parentOf(id);
  return (
    <>
      <PageHeader
        title="Lease"
        crumbs={[
          { to: leasesRoute(), label: 'Leases', needs: leasesArea() },
          ...(parent === ''
            ? []
            : [{ to: leasesRoute(`${parent}/`), label: parent, needs: leasesArea(`${parent}/`) }]),
        ]}
      >
        <code>{id}</code>
      </PageHeader>
      {revoked && (
        <Notice tone="success" live title="The lease is revoked.">
          <ButtonLink to={leasesRoute()} needs={leasesArea()}>
            All leases
          </ButtonLink>
        </Notice>
      )}
      {!revoked && <ErrorNotice error={error} title="This lease cannot be shown" />}
      {loading && <Loading what="Loading the lease" />}
      {answer !== undefined && !revoked && (
        <>
          {data['revoke_error'] !== undefined && (
            <Notice tone="danger" title="The revocation is failing, and the server keeps retrying.">
              <p>
                The credential may still work. Correct the cause below in the system that issued it.{' '}
                <ManualLink page="leases" />
              </p>
              <p className="api-text">{text(data['revoke_error'])}</p>
            </Notice>
          )}
          <Card title="Times">
            <Rows
              rows={[
                {
                  term: 'Time left',
                  value:
                    typeof data['ttl'] === 'number' && data['ttl'] > 0 ? durationText(data['ttl']) : 'None',
                },
                { term: 'Expires', value: utcText(text(data['expire_time'])) },
                { term: 'Issued', value: utcText(text(data['issue_time'])) },
                { term: 'Last renewed', value: utcText(text(data['last_renewal'])) },
                { term: 'Renewable', value: data['renewable'] === true ? 'Yes' : 'No' },
              ]}
            />
          </Card>
          <LeaseActions
            what="lease"
            isRenewable={data['renewable'] === true}
            why={whyNot(RENEW, 'update')}
            renew={(asked) => call(sysLeasesRenew, 'update', { lease_id: id, ...asked })}
            onRenewed={again}
          >
            <ActionRow
              title="Revoke"
              text="Revokes it immediately. Revoking the lease of a token revokes that token and all its child tokens."
            >
              <ActionButton
                label="Revoke lease"
                danger
                why={whyNot(REVOKE, 'update')}
                title="Revoke the lease?"
                confirm="Revoke"
                typed="revoke"
                act={async () => {
                  await call(sysLeasesRevoke, 'update', { lease_id: id });
                  setRevoked(true);
                }}
              >
                <p>
                  <code>{id}</code>
                </p>
              </ActionButton>
            </ActionRow>
          </LeaseActions>
        </>
      )}
    </>
  );
}
