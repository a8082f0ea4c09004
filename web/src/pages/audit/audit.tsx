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
import { ItemTable } from '../../components/item-table.tsx';
import { Empty, ErrorNotice, Loading, Notice, PageHeader, Tag } from '../../components/page.tsx';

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
      <ItemTable label="Audit devices" items={devices}>
        {({ path, facts }) => ({
          key: path,
          Path: <strong className="wide-name">{path}</strong>,
          Type: (
            <>
              <Tag tone="info">{String(facts['type'] ?? '')}</Tag>{' '}
              {facts['local'] === true && <Tag>Local</Tag>}
            </>
          ),
          Options: Object.entries(objectOf(facts['options'])).map(([name, value]) => (
            <code key={name} className="block">
              {name}={String(value)}
            </code>
          )),
          Description: String(facts['description'] ?? '') || <span className="muted">–</span>,
          Action: (
            <ActionButton
              label="Disable"
              danger
              why={whyNot(requestOf(path), 'delete', 'sudo')}
              title={`Disable ${path}?`}
              confirm="Disable"
              typed={confirmWord(path)}
              act={() => call(sysAuditPath, 'delete', { path: path.replace(/\/$/, '') }).then(again)}
            >
              <p>
                Logging to <strong>{path}</strong> stops and its HMAC key is deleted: hashes from a device
                enabled later will not match.
              </p>
            </ActionButton>
          ),
        })}
      </ItemTable>
    </>
  );
}

function requestOf(path: string): string {
  return `sys/audit/${path.replace(/\/$/, '')}`;
}
