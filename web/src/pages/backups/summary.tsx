/** For the overview page: how long ago a restore test last verified the backups. */
import { Ago } from '../../components/ago.tsx';
import { ButtonLink } from '../../components/button.tsx';
import { Card, ErrorNotice, Loading, Tag } from '../../components/page.tsx';
import { useNow } from '../../components/use-now.ts';
import { Figures } from '../replication/figures.tsx';
import { BACKUP_PATH, useBackups } from './use-backups.ts';
import { backupStatusLabel } from './words.ts';

export function BackupSummary() {
  const { data, error, loading } = useBackups();
  const { tone, text } = backupStatusLabel(data?.backups ?? [], useNow());
  const isUnknown = data?.backups.some((row) => row.destination_state === 'unknown');
  return (
    <Card title="Backups" actions={data !== undefined && <Tag tone={tone}>{text}</Tag>}>
      {loading && <Loading what="Loading the backups" />}
      {data === undefined && <ErrorNotice error={error} title="The backups cannot be read" />}
      {data?.backups.length === 0 && (
        <>
          <p>
            No backup is scheduled. A DR secondary also replicates mistakes: only a backup allows
            point-in-time recovery.
          </p>
          <div className="form-actions">
            <ButtonLink to="/backups/create" needs={{ path: `${BACKUP_PATH}config/`, change: true }}>
              Schedule a backup
            </ButtonLink>
          </div>
        </>
      )}
      {data !== undefined && data.backups.length > 0 && (
        <>
          <Figures
            figures={[
              {
                term: 'Last restore test',
                value: <Ago time={data.last_verified} />,
                help: 'Restore test passed: checksum matches',
              },
              {
                term: 'Last backup',
                value: data.last_backup === '' && isUnknown ? 'unknown' : <Ago time={data.last_backup} />,
              },
            ]}
          />
          <div className="form-actions">
            <ButtonLink to="/backups">All backups</ButtonLink>
          </div>
        </>
      )}
    </Card>
  );
}
