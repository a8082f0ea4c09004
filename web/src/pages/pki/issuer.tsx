/** One issuer of a PKI engine. */
import { call } from '../../api/call.ts';
import { useDenial, useDenialReason } from '../../api/use-denial-reason.ts';
import { useRead } from '../../api/use-read.ts';
import { ActionRow, ActionsCard } from '../../components/action-row.tsx';
import { confirmWord } from '../../components/confirm-word.ts';
import { DeleteAction } from '../../components/delete-action.tsx';
import { ActionButton } from '../../components/dialog.tsx';
import { Card, ErrorNotice, Loading, PageHeader } from '../../components/page.tsx';
import { useGo } from '../../leaving/use-go.ts';
import { pkiRoute } from '../../route-paths.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { Changes } from './changes.tsx';
import { pki } from './endpoints.ts';
import { crumbsOf, Details, Documents, OperationLinks, ValidityTag } from './parts.tsx';

const ISSUER = 'issuer/{issuer_ref}';

export default function IssuerPage() {
  const { mount, name } = useRouteParams();
  const values = { issuer_ref: name };
  const reading = useRead(pki(ISSUER), values, { mount });
  const details = useRead(pki(`${ISSUER}/details`), values, { mount }).answer?.data;
  const whyNot = useDenial(`${mount}issuer/${name}`, 'patch');
  const title = String(reading.answer?.data['issuer_name'] || details?.['common_name'] || name);
  return (
    <>
      <PageHeader
        title={title}
        crumbs={crumbsOf(mount, 'issuers')}
        tags={details && <ValidityTag details={details} />}
        actions={<OperationLinks to={['sign-intermediate']} />}
      />
      <ErrorNotice error={reading.error} title="This issuer cannot be shown" />
      {reading.loading && <Loading what="Loading the issuer" />}
      {details && (
        <Card title="Certificate">
          <Details details={details} />
          <Documents data={reading.answer?.data ?? {}} />
        </Card>
      )}
      <Changes
        endpoint={pki(ISSUER)}
        values={values}
        reading={reading}
        first={['issuer_name', 'leaf_not_after_behavior']}
        why={whyNot}
      />
      {reading.answer && <IssuerActions title={title} />}
    </>
  );
}

function IssuerActions({ title }: { readonly title: string }) {
  const { mount, name } = useRouteParams();
  const go = useGo();
  const paths = {
    issuer: `${mount}issuer/${name}`,
    revoke: `${mount}issuer/${name}/revoke`,
    config: `${mount}config/issuers`,
  };
  const whyNot = useDenialReason(Object.values(paths));
  const actionFor =
    (path: string, operation: 'update' | 'delete', field = 'issuer_ref') =>
    async () => {
      await call(pki(path), operation, { [field]: name }, { mount });
      go(pkiRoute(mount));
    };
  return (
    <ActionsCard title="Issuer actions">
      <ActionRow
        title="Default"
        text="The default issuer signs for every role that does not specify an issuer."
      >
        <ActionButton
          label="Make default"
          title={`Make ${title} the default?`}
          confirm="Make default"
          why={whyNot(paths.config, 'update')}
          act={actionFor('config/issuers', 'update', 'default')}
        >
          <p>Clients must trust its root before they can verify its certificates.</p>
        </ActionButton>
      </ActionRow>
      <ActionRow
        title="Revoke"
        text="The issuer stops issuing, and its parent in this mount lists it as revoked."
      >
        <ActionButton
          label="Revoke issuer"
          kind="secondary"
          danger
          title={`Revoke ${title}?`}
          confirm="Revoke"
          typed={confirmWord(title)}
          why={whyNot(paths.revoke, 'update')}
          act={actionFor(`${ISSUER}/revoke`, 'update')}
        >
          <p>This cannot be undone. A parent in another mount needs a revocation of its own.</p>
        </ActionButton>
      </ActionRow>
      <DeleteAction
        what="issuer"
        name={title}
        text="Its key stays."
        why={whyNot(paths.issuer, 'delete')}
        act={actionFor(ISSUER, 'delete')}
      >
        Its certificates no longer have a CRL or OCSP responses.
      </DeleteAction>
    </ActionsCard>
  );
}
