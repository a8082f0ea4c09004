/** One stored certificate. */
import { call } from '../../api/call.ts';
import { useDenialReason } from '../../api/use-denial-reason.ts';
import { useRead } from '../../api/use-read.ts';
import { ActionButton } from '../../components/dialog.tsx';
import { Card, ErrorNotice, Loading, PageHeader } from '../../components/page.tsx';
import { useRouteParams } from '../../use-route-params.ts';
import { pki } from './endpoints.ts';
import { crumbsOf, Details, Documents, ValidityTag } from './parts.tsx';

export default function CertificatePage() {
  const { mount, name: serial } = useRouteParams();
  const { answer, error, loading, again } = useRead(pki('cert/{serial}/details'), { serial }, { mount });
  const stored = useRead(pki('cert/{serial}'), { serial }, { mount });
  const whyNot = useDenialReason([`${mount}revoke`]);
  const details = answer?.data;
  const title = String(details?.['common_name'] || 'Certificate');
  const revoke = async () => {
    const { data, warnings } = await call(pki('revoke'), 'update', { serial_number: serial }, { mount });
    if (data['state'] !== 'revoked') throw new Error(warnings.join(' '));
    again();
  };
  return (
    <>
      <PageHeader
        title={title}
        crumbs={crumbsOf(mount, 'certificates')}
        tags={details && <ValidityTag details={details} />}
      >
        <code>{serial}</code>
      </PageHeader>
      <ErrorNotice error={error} title="This certificate cannot be shown" />
      {loading && <Loading what="Loading the certificate" />}
      {details && (
        <Card
          title="Details"
          actions={
            !details['revocation_time'] && (
              <ActionButton
                label="Revoke certificate"
                danger
                title={`Revoke ${title}?`}
                confirm="Revoke"
                why={whyNot(`${mount}revoke`, 'update')}
                act={revoke}
              >
                <p>Clients that check the CRL or OCSP refuse it from then on. This cannot be undone.</p>
              </ActionButton>
            )
          }
        >
          <Details details={details} />
          <Documents data={stored.answer?.data ?? {}} />
        </Card>
      )}
    </>
  );
}
