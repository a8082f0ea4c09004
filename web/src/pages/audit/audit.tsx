/** The audit devices. */
import { objectOf } from '@holdfast/api/values';
import '../../components/daily.css';
import { sysAudit, sysAuditPath } from '@holdfast/api/endpoints/sys-audit';
import { call } from '../../api/call.ts';
import { useDenialReason } from '../../api/use-denial-reason.ts';
import { useRead } from '../../api/use-read.ts';
import { ButtonLink } from '../../components/button.tsx';
import { confirmWord } from '../../components/confirm-word.ts';
import { ActionButton } from '../../components/dialog.tsx';
import { Empty, ErrorNotice, Loading, Notice, PageHeader, Table, Tag } from '../../components/page.tsx';

export default function AuditDevices() {
  const { answer, error, loading, again } = useRead(sysAudit);
  const devices = Object.entries(answer?.data ?? {})
    .map(([path, facts]) => ({ path, facts: objectOf(facts) }))
    .sort((a, b) => (a.path < b.path ? -1 : 1));
  const whyNot = useDenialReason(devices.map(({ path }) => requestOf(path)));
  const enable = (
    <ButtonLink to="/audit/enable" kind="primary" needs={{ path: 'sys/audit/', change: true }}>
      Enable a device
    </ButtonLink>
  );
  return (
    <>
      <PageHeader title="Audit devices" actions={enable}>
        Audit devices log every request and response. The cluster refuses a request that no enabled device can
        log.
      </PageHeader>
      <ErrorNotice error={error} title="The audit devices cannot be listed" />
      {loading && <Loading what="Loading the list of audit devices" />}
      {answer !== undefined && devices.length === 0 && (
        <Empty title="No audit device is enabled" action={enable}>
          Reads and changes are not logged. Enable a file device to keep an audit log.
        </Empty>
      )}
      {devices.length === 1 && (
        <Notice tone="warning" title="Only one audit device is enabled">
          If it fails, for example because its disk is full, the cluster refuses all requests. A second device
          avoids that.
        </Notice>
      )}
      {devices.length > 0 && (
        <Table label="Audit devices" columns={['Path', 'Type', 'Options', 'Description', 'Action']}>
          {devices.map(({ path, facts }) => (
            <tr key={path}>
              <td>
                <strong className="wide-name">{path}</strong>
              </td>
              <td>
                <Tag tone="info">{String(facts['type'] ?? '')}</Tag>{' '}
                {facts['local'] === true && <Tag>Local</Tag>}
              </td>
              <td>
                {Object.entries(objectOf(facts['options'])).map(([name, value]) => (
                  <code key={name} className="block">
                    {name}={String(value)}
                  </code>
                ))}
              </td>
              <td>{String(facts['description'] ?? '') || <span className="muted">–</span>}</td>
              <td>
                <ActionButton
                  label="Disable"
                  danger
                  why={whyNot(requestOf(path), 'delete', 'sudo')}
                  title={`Disable ${path}?`}
                  confirm="Disable"
                  typed={confirmWord(path)}
                  act={async () => {
                    await call(sysAuditPath, 'delete', { path: path.replace(/\/$/, '') });
                    again();
                  }}
                >
                  <p>
                    Logging to <strong>{path}</strong> stops and its HMAC key is deleted: hashes from a device
                    enabled later will not match.
                  </p>
                </ActionButton>
              </td>
            </tr>
          ))}
        </Table>
      )}
    </>
  );
}

function requestOf(path: string): string {
  return `sys/audit/${path.replace(/\/$/, '')}`;
}
