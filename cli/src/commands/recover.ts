/**
 * `recover PATH`: Vault's command for one path of a loaded snapshot. With a time, it also loads a backup and recovers an item,
 * mount or namespace from it.
 */

import { pointBefore } from '@holdfast/api/loaded-snapshot';
import { OVERRIDES } from '@holdfast/api/overrides';
import type { Deletion } from '@holdfast/api/recovery';
import { shellWord } from '@holdfast/api/shell-word';
import { utcOf } from '@holdfast/api/time';
import { exactly } from '../arguments.ts';
import type { Client } from '../client/client.ts';
import { ApiError } from '../client/errors.ts';
import { parseSecret } from '../client/secret.ts';
import { type BaseCall, command, type ExitCode } from '../command.ts';
import { Failure } from '../failure.ts';
import { type ConfirmedCall, confirmUnlessVault } from '../input/confirmation.ts';
import { deletionsOf } from './operator/dr/deleted.ts';
import { listRecoverable, missingPath, missingTime } from './recover/guidance.ts';
import { sourceFlags, sourceOf, withSnapshot } from './recover/loaded.ts';
import { planAndRecover, type RecoveryRequest, recoveryQuestion } from './recover/plan.ts';
import { printWritten } from './write.ts';

export const recover = command({
  name: 'recover',
  synopsis: 'Recovers a secret, mount or namespace from a backup',
  help: `
Usage: {program} recover [options] PATH

  Recovers a secret, key, issuer, role, policy, group, entity or setting while
  the cluster serves, and overwrites a newer value. A PATH that ends in a slash
  is a folder, a mount or a namespace, of which only the missing items are
  recovered. Tokens and leases are never recovered.

  At a terminal the command shows a dry run, with what regains access and what
  is left out, and asks first. A script needs -yes for more than one item.

  List the deleted mounts and namespaces, or up to 50 items that were deleted
  or changed since a time:

      $ {program} recover -list
      $ {program} recover -list -time="10m ago"

  Recover a secret as of a time, in place or under a new name:

      $ {program} recover -time="03:12 UTC" secret/app
      $ {program} recover -time="10m ago" -from=secret/app secret/app-old

  Recover the deleted secrets of a folder, and leave the others as they are:

      $ {program} recover -time="10m ago" secret/

  Also set back the secrets that were changed since:

      $ {program} recover -time="10m ago" -overwrite secret/

  Recover a disabled mount or a deleted namespace as of just before its
  deletion:

      $ {program} recover payments/

  Recover an API path from a snapshot that is loaded already, as in Vault:

      $ {program} recover -snapshot-id=ID secret/data/app

  The exit code is 2 if an item is refused, in conflict or unrecoverable.
`,
  flags: {
    ...sourceFlags,
    from: { kind: 'string', nonEmpty: true, usage: 'Path in the snapshot, if it differs from PATH.' },
    list: { kind: 'bool', usage: 'List what can be recovered, and change nothing. Takes no PATH.' },
    'missing-only': { kind: 'bool', usage: 'Overwrite nothing, not even the item that PATH names.' },
    overwrite: {
      kind: 'bool',
      usage:
        'Overrides the protection of changed items in a folder, a mount or a namespace, and sets them back. Risk: their later changes are lost.',
    },
    'revive-credentials': { kind: 'bool', usage: OVERRIDES.reviveLogins },
    'dry-run': { kind: 'bool', usage: 'Show what would be recovered, and change nothing.' },
    yes: { kind: 'bool', usage: 'Skip the confirmation after the dry run.' },
  },
  output: ['field', 'format'],
  async run(call) {
    const { from, yes, backup, 'dry-run': isDryRun, overwrite, 'missing-only': isMissingOnly } = call.flags;
    const revives = call.flags['revive-credentials'];
    if (overwrite && isMissingOnly) throw new Failure(1, '-overwrite cannot be combined with -missing-only');
    const hasChoice = overwrite || isMissingOnly || revives;
    if (call.flags.list) {
      if (call.args.length > 0 || from !== '' || hasChoice)
        throw new Failure(
          1,
          '-list takes no PATH, -from or other option of a recovery. To preview one, use -dry-run.',
        );
      return listRecoverable(call, sourceOf(call));
    }
    if (call.args.length === 0) throw missingPath();
    const to = pathOf(exactly(1, call.args));
    const request = {
      path: from === '' ? to : pathOf(from),
      to,
      isDryRun,
      isMissingOnly,
      overwrite,
      revives,
    };
    const given = sourceOf(call);
    const client = await call.connect();
    if (given && 'id' in given && !isDryRun && !hasChoice && !yes && !request.path.endsWith('/'))
      return recoverApiPath(call, client, given.id, request);
    const source = given ?? { ...pointBefore(await lastDeletion(call, client, request)), backup };
    return withSnapshot(call, client, source, (id) => planAndRecover(call, client, id, request));
  },
});

/** Normalizes a path argument. A trailing slash is kept: it distinguishes a folder from a secret of the same name. */
function pathOf(text: string): string {
  const path = text.trim().replace(/^\/+/, '');
  if (path === '') throw new Failure(1, 'The path must not be empty');
  return path;
}

/** Recovers one API path with the request of Vault's client, which needs no capability but `recover` on the path. */
async function recoverApiPath(
  call: ConfirmedCall,
  client: Client,
  id: string,
  request: RecoveryRequest,
): Promise<ExitCode> {
  const { path, to } = request;
  await confirmUnlessVault(call, client, recoveryQuestion(request));
  // There is no dry run, because the token may have one use. The warnings name what regains access.
  // A header holds bytes, and Go sends those of UTF-8.
  const source = ['X-Vault-Recover-Source-Path', Buffer.from(path).toString('latin1')] as const;
  const written = client
    .request('PUT', to, { query: { recover_snapshot_id: id }, headers: path === to ? [] : [source] })
    .then(({ body }) => parseSecret(body));
  const refusal = await written.catch((error: unknown) => error);
  if (!(refusal instanceof ApiError) || refusal.status > 405) return printWritten(call, to, written);
  // The path may not be an API path, but a mount, or a secret as "kv get" names it. Try sys/recovery then.
  return planAndRecover(call, client, id, { ...request, isItemConfirmed: true }).catch((error: unknown) => {
    if (!(error instanceof Failure) || !/permission denied|unsupported path/.test(error.message)) throw error;
    return printWritten(call, to, written);
  });
}

async function lastDeletion(
  call: BaseCall,
  client: Client,
  { path, to }: RecoveryRequest,
): Promise<Deletion> {
  const { deleted } = await deletionsOf(client.forPreflight());
  const [last, earlier] = deleted.filter((one) => [path, `${path}/`].includes(one.path));
  if (last === undefined) throw await missingTime(call, client, path, to, deleted);
  const when = `${last.path} was deleted at ${utcOf(last.time)}`;
  const original = shellWord(last.path);
  // Refuse a path that is in use again: a repeated command would undo the writes made since the first recovery.
  if (last.in_use && path === to)
    throw new Failure(
      2,
      `${when}, but exists again. To recover it under another name, run:\n${call.program} recover -from=${original} NEW_PATH/`,
    );
  const also = earlier ? ` An earlier one needs -time=${earlier.existed_at}.` : '';
  if (call.terminal.format === 'table') call.terminal.warn(`${when}.${also}`);
  return last;
}
