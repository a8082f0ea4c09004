/** The page of a PKI engine, with its tabs. */
import { useEffect } from 'react';
import { call } from '../../api/call.ts';
import { useAcl } from '../../api/use-acl.ts';
import { useRead } from '../../api/use-read.ts';
import { ActionButton } from '../../components/dialog.tsx';
import { Card, ErrorNotice, Loading, PageHeader, Rows, Tabs } from '../../components/page.tsx';
import { utcText } from '../../components/time.ts';
import { pkiRoute } from '../../route-paths.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { NotFound } from '../not-found.tsx';
import { SettingsLink } from '../secrets/settings-link.tsx';
import { pki } from './endpoints.ts';
import { Acme, Keys } from './key-lists.tsx';
import { Certificates, Issuers, Roles } from './lists.tsx';
import { OperationLinks, tabAreas } from './parts.tsx';

const POLL_MS = 1000;

const ROWS = {
  state: 'State',
  message: 'Progress',
  time_started: 'Started',
  time_finished: 'Ended',
  cert_store_deleted_count: 'Removed certificates',
  revoked_cert_deleted_count: 'Removed revocations',
  acme_orders_deleted_count: 'Removed ACME orders',
  current_cert_store_count: 'Stored certificates',
};

/** The latest run of tidy. */
function Tidy() {
  const { mount } = useRouteParams();
  const { answer, error, loading, again } = useRead(pki('tidy-status'), {}, { mount });
  const running = answer?.data['state'] === 'Running' && answer;
  useEffect(() => {
    const timer = running ? setTimeout(again, POLL_MS) : undefined;
    return () => clearTimeout(timer);
  }, [running, again]);
  const rows = Object.entries(ROWS).flatMap(([field, term]) => {
    const value = String(answer?.data[field] ?? '');
    return value === '' ? [] : [{ term, value: field.startsWith('time_') ? utcText(value) : value }];
  });
  const cancel = (
    <ActionButton
      label="Cancel tidy"
      title="Cancel this run?"
      confirm="Stop"
      act={() => call(pki('tidy-cancel'), 'update', {}, { mount }).then(again)}
    >
      <p>The next run begins at the first certificate.</p>
    </ActionButton>
  );
  return (
    <Card title="Latest run" actions={running ? cancel : <OperationLinks to={['tidy']} />}>
      <p className="help">Tidy removes expired certificates. Schedule it under Settings.</p>
      <ErrorNotice error={error} title="The status cannot be read" />
      {loading ? <Loading what="Loading the status" /> : <Rows rows={rows} />}
    </Card>
  );
}

const TABS = Object.entries({ Issuers, Roles, Certificates, Keys, ACME: Acme, Tidy });

export default function Engine() {
  const { mount, tab } = useRouteParams();
  const acl = useAcl();
  const [part, Content] = TABS.find(([label]) => label.toLowerCase() === tab) ?? [];
  if (Content === undefined) return <NotFound />;
  return (
    <>
      <PageHeader
        title={mount}
        part={part}
        crumbs={[{ to: '/secrets', label: 'Secrets' }]}
        actions={<SettingsLink mount={mount} config="config/urls" />}
      >
        Issuers sign certificates. Roles limit their names and lifetimes.
      </PageHeader>
      <Tabs
        label={`Parts of ${mount}`}
        tabs={TABS.map(([label]) => ({
          to: pkiRoute(mount, label.toLowerCase()),
          label,
          needs: tabAreas(mount, label.toLowerCase(), acl),
        }))}
      />
      <Content key={mount} />
    </>
  );
}
