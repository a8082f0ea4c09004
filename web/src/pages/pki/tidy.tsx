/** The latest run of tidy. */
import { useEffect } from 'react';
import { call } from '../../api/call.ts';
import { useRead } from '../../api/use-read.ts';
import { ActionButton } from '../../components/dialog.tsx';
import { Card, ErrorNotice, Loading, Rows } from '../../components/page.tsx';
import { utcText } from '../../components/time.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { pki } from './endpoints.ts';
import { OperationLinks } from './parts.tsx';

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

export function Tidy() {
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
      kind="secondary"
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
