import { sysBackupConfig } from '@holdfast/api/endpoints/sys-backup';
import { call, type Json } from '../../api/call.ts';
import { useDenialReason } from '../../api/use-denial-reason.ts';
import { useRead } from '../../api/use-read.ts';
import { ActionsCard } from '../../components/action-row.tsx';
import { DeleteAction } from '../../components/delete-action.tsx';
import { Card, ErrorNotice, Loading, PageHeader } from '../../components/page.tsx';
import { CheckedForm } from '../../forms/checked-form.tsx';
import { useEndpointForm } from '../../forms/use-endpoint-form.ts';
import { useGo } from '../../leaving/use-go.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { backupFields } from './fields.ts';
import { BACKUP_CRUMBS, BACKUP_PATH } from './use-backups.ts';

export default function BackupSettings() {
  const { name } = useRouteParams();
  const { answer, error, loading } = useRead(sysBackupConfig, { name });
  return (
    <>
      <PageHeader title={name} crumbs={BACKUP_CRUMBS} />
      <ErrorNotice error={error} title="The settings cannot be read" />
      {loading && <Loading what="Loading the settings" />}
      {answer !== undefined && <Settings key={name} name={name} initial={answer.data} />}
    </>
  );
}

function Settings({ name, initial }: { readonly name: string; readonly initial: Json }) {
  const go = useGo();
  const path = `${BACKUP_PATH}config/${name}`;
  const whyNot = useDenialReason([path]);
  const form = useEndpointForm({ endpoint: sysBackupConfig, operation: 'update', initial, values: { name } });
  const leave = (): void => go('/backups');
  return (
    <>
      <Card title="Settings">
        <CheckedForm
          form={form}
          {...backupFields(form)}
          help={{ aws_secret_access_key: 'Leave it empty to keep the stored key.' }}
          submit="Save"
          why={whyNot(path, 'update', 'sudo')}
          onDone={leave}
        />
      </Card>
      <ActionsCard title="Delete this backup schedule">
        <DeleteAction
          what="schedule"
          name={name}
          text="The files stay at the destination."
          why={whyNot(path, 'delete', 'sudo')}
          act={() => call(sysBackupConfig, 'delete', { name }).then(leave)}
        >
          The server takes no more backups to this destination.
        </DeleteAction>
      </ActionsCard>
    </>
  );
}
