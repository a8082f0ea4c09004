/** `operator dr revived`: credentials whose revocation a crash failover lost. */
import { type Call, command, type ExitCode } from '../../../command.ts';
import { Failure } from '../../../failure.ts';
import { flags } from '../../../flags/flag.ts';
import { confirm, yesFlag } from '../../../input/confirmation.ts';
import { numberOf, type TreeMap, textOf } from '../../../output/tree.ts';
import { CHOSEN_REVOCATION } from '../../replacements.ts';
import { printResponse, type ReplicationType, rowsOf, rowsTable } from './rows.ts';

const COLUMNS = { id: 'ID', kind: 'Kind', name: 'Name', path: 'Path', action: 'Action' };

export const REVIVED_FLAGS = flags({
  revoke: { kind: 'bool', usage: 'Revoke the credentials with these IDs; without IDs, all.' },
  ...yesFlag,
});

export const drRevived = command({
  name: 'operator dr revived',
  synopsis: 'Lists and revokes credentials that a failover made valid again',
  help: `
Usage: {program} operator dr revived [options] [ID...]

  An unplanned failover or a restore can undo a revocation or a restriction. A
  token, lease, secret ID, user or certificate is then valid again, or a role
  or policy grants its earlier access. Run this on the current primary, after
  the restore or after the former primary has rejoined. Your token needs the
  sudo capability. The list also has the credentials of plugins whose leases
  were lost.

  After a restore, the list also shows the deleted secrets and keys that the
  restore brought back. Passing such an ID to -revoke deletes them again.

      $ {program} operator dr revived

  Repeat all lost revocations, or selected ones. One that needs a decision is
  applied only by its ID; the exit code is 2 if any was skipped:

      $ {program} operator dr revived -revoke
      $ {program} operator dr revived -revoke 3fa4c09b17de
`,
  flags: REVIVED_FLAGS,
  output: ['format'],
  run: (call) => runRevived(call, 'dr'),
});

/** Lists the revived credentials of DR or performance replication, or revokes them with -revoke. */
export async function runRevived(call: Call<typeof REVIVED_FLAGS>, type: ReplicationType): Promise<ExitCode> {
  const path = `sys/replication/${type}/revived`;
  const { args: ids } = call;
  if (ids.length > 0 && !call.flags.revoke) throw new Failure(1, 'IDs require -revoke before them');
  const client = await call.connect();
  if (!call.flags.revoke) {
    await printResponse(call, 'Error listing revived credentials', client.read(path), (data) => {
      const credentials = rowsOf(data.get('credentials'));
      const lostLeases = credentials.filter((row) => row.get('kind') === 'lost-lease').length;
      const verb = lostLeases > 0 ? 'revoke' : 'repeat';
      return [
        rowsTable(credentials, { ...COLUMNS, revoked_time: 'Revoked' }),
        credentials.length === 0 && 'No revived credentials were found.',
        lostLeases > 0 &&
          'A lost-lease was never revoked: a plugin issued it in the lost writes, so it works without a lease. To keep it, put its lease back before you revoke.',
        credentials.length > lostLeases &&
          `A failover or a restore undid ${lostLeases > 0 ? 'the other' : 'these'} revocations, restrictions or deletions.`,
        !credentials.every(needsId) &&
          `To ${verb} ${credentials.some(needsId) ? 'all but those below' : 'them'}:\n  ${call.program} operator ${type} revived -revoke`,
        ...credentials
          .filter(needsId)
          .map(
            (row) =>
              `${textOf(row.get('path'))}: ${textOf(row.get('reason')) || 'this cluster has changed it since the failover'}. It is skipped unless you pass its ID to -revoke.`,
          ),
        incompleteWarning(data),
      ];
    });
    return 0;
  }
  if (ids.length > 0) await confirm(call, client, CHOSEN_REVOCATION);
  const answer = client.write(`${path}/revoke`, { ids, all: ids.length === 0 });
  const done = await printResponse(call, 'Error revoking revived credentials', answer, (data) => [
    rowsTable(rowsOf(data.get('results')), { ...COLUMNS, result: 'Result', reason: 'Reason' }),
    `Credentials revoked: ${numberOf(data.get('revoked'))}.`,
    rowsOf(data.get('results')).some((row) => row.get('kind') === 'paths-filter') &&
      'For a restriction such as a paths filter, "revoked" means that it is in effect again.',
    incompleteWarning(data),
  ]);
  return rowsOf(done.get('results')).length === numberOf(done.get('revoked')) ? 0 : 2;
}

/** Whether the credential is revoked only when its ID is named, because that needs an operator's decision. */
function needsId(row: TreeMap): boolean {
  return (row.get('needs_id') ?? row.get('changed_since')) === true;
}

function incompleteWarning(data: TreeMap): string | false {
  return data.get('complete') !== true && `The list may be incomplete. ${textOf(data.get('reason'))}`;
}
