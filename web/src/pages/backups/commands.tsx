/** The commands for a backup, for monitoring and runbooks. */

import { shellWord } from '@holdfast/api/shell-word';
import { callText } from '../../components/call-text.ts';
import { Calls, useTarget } from '../../components/calls.tsx';
import { Card } from '../../components/page.tsx';
import { BACKUP_PATH } from './use-backups.ts';

export function BackupCommands({ name }: { readonly name: string }) {
  const { origin } = useTarget();
  const cli = `VAULT_ADDR=${shellWord(origin)} holdfast operator dr backup`;
  const status = callText({ origin }, { verb: 'read', path: `${BACKUP_PATH}status` });
  const body = { name, dry_run: true };
  const restore = callText({ origin }, { verb: 'write', path: `${BACKUP_PATH}restore`, body });
  return (
    <Card title="Commands">
      <Calls title="Check the status" calls={{ ...status, cli: `${cli} status` }} />
      <Calls
        title="Preview a restore"
        calls={{ ...restore, cli: `${cli} restore -dry-run ${shellWord(name)}` }}
      />
      <p className="help">
        The status command exits with 2 after a failure. Without the dry run, a restore replaces the data of
        this cluster without asking. Add <code>-time</code> for point-in-time recovery.
      </p>
    </Card>
  );
}
