/**
 * `operator dr put-back`: lists stranded writes, compared with the current primary, and applies the selected ones there. A write
 * is `ready` if it can be applied, a `conflict` if the primary has changed its path since, and `same` or `done` if nothing is
 * left to do.
 */
import { sanitizePath } from '../../../client/address.ts';
import type { Client } from '../../../client/client.ts';
import { type Call, command, type ExitCode } from '../../../command.ts';
import { Failure } from '../../../failure.ts';
import { flags } from '../../../flags/flag.ts';
import { confirm, yesFlag } from '../../../input/confirmation.ts';
import { isList, mapOf, numberOf, type TreeMap, textOf } from '../../../output/tree.ts';
import { awaitWithProgress, printResponse, type ReplicationType, rowsOf, rowsTable } from './rows.ts';

const SETS_FAILED = 'Error reading stranded sets';
const OVERWRITE = 'To overwrite a conflict, specify its path and pass its listed value in -cas.';
const REPEAT = 'To repeat a change that the restore undid, specify its path.';

export const PUT_BACK_FLAGS = flags({
  all: { kind: 'bool', usage: 'Put back every write that is ready.' },
  cas: {
    kind: 'string',
    usage:
      'Overrides the conflict at PATH, if it still has this CAS value from the list. Risk: the stranded write replaces the newer change.',
  },
  id: {
    kind: 'string',
    usage: 'ID or ID prefix of the stranded writes; required if there are several sets.',
  },
  prefix: { kind: 'string', usage: 'Only paths with this prefix.' },
  to: {
    kind: 'string',
    usage:
      'Present path of a mount whose writes were made at another path, or under other policies. Needs rights over both paths. Risk: every token that can read this mount gets them.',
  },
  ...yesFlag,
});

export const drPutBack = command({
  name: 'operator dr put-back',
  synopsis: 'Puts back writes that were stranded by a failover',
  help: `
Usage: {program} operator dr put-back [options] [PATH...]

  Run it on the current primary, after a restore or after the former primary
  has rejoined. The rejoin has applied the lost writes that only take access
  away, such as revocations. Those that also grant or delete wait here. Your
  token needs the sudo capability. Without PATH it only lists them:

      $ {program} operator dr put-back

  Put back selected writes, or all that are ready. At a terminal it asks first:

      $ {program} operator dr put-back secret/data/app sys/policies/acl/app
      $ {program} operator dr put-back -all

  A path that this cluster has changed since the failover is a conflict, and
  is skipped. Overwrite it with the CAS value that the list shows:

      $ {program} operator dr put-back -cas=5f1c0e9a7b3d2c48 secret/data/db

  After a restore, -all only adds what is missing. Name the path of any other
  change to repeat it.

  A write waits for the lost moves and restrictions that preceded it. To put
  it back where its mount is now, an administrator names that mount:

      $ {program} operator dr put-back -to=secret/ secret/data/app

  The exit code is 2 if a selected write was not put back.
`,
  flags: PUT_BACK_FLAGS,
  output: ['format'],
  run: (call) => runPutBack(call, 'dr'),
});

/** Runs `put-back` for DR or performance replication. Without paths or -all it only lists. */
export async function runPutBack(
  call: Call<typeof PUT_BACK_FLAGS>,
  type: ReplicationType,
): Promise<ExitCode> {
  const sets = `sys/replication/${type}/put-back`;
  const { all, cas, id } = call.flags;
  if (all && call.args.length > 0) throw new Failure(1, 'Specify either -all or paths');
  if (cas !== '' && call.args.length !== 1) throw new Failure(1, '-cas requires exactly one path');
  const act = all || call.args.length > 0 ? putBack : list;
  const client = await call.connect();
  if (id !== '') return act(call, client, sets, id);
  const answer = await awaitWithProgress(call, SETS_FAILED, client.read(sets));
  const [only, another] = rowsOf(answer?.data?.get('sets'));
  if (only !== undefined && another === undefined) return act(call, client, sets, textOf(only.get('id')));
  const data = mapOf(answer?.data);
  // The cluster drops a set that holds nothing more, so -all may find its work done.
  const isDone =
    all &&
    only === undefined &&
    data.get('awaits_former_primary') === false &&
    rowsOf(data.get('unreachable')).length === 0;
  if (act === putBack && !isDone) throw new Failure(2, setsText(data).filter(Boolean).join('\n\n'));
  await printResponse(call, SETS_FAILED, Promise.resolve(answer), setsText);
  return 0;
}

function setsText(data: TreeMap): readonly (string | false)[] {
  const sets = rowsOf(data.get('sets'));
  return [
    rowsTable(
      sets.map((set) => new Map(set).set('kept_by', keeperOf(set))),
      {
        id: 'ID',
        kept_by: 'Kept By',
        records: 'Entries',
        first_time: 'First',
        last_time: 'Last',
        complete: 'Complete',
      },
    ),
    ...sets.map(
      (set) =>
        set.get('cause') === 'restore' &&
        `Stranded set ${textOf(set.get('id'))} contains the writes that were undone by a restore.`,
    ),
    sets.length === 0
      ? 'There are no stranded writes here or on a connected secondary.'
      : 'Nothing was put back. Select a stranded set with -id.',
    data.get('awaits_former_primary') === true &&
      'The stranded writes of the former primary appear once it has rejoined this cluster.',
    ...rowsOf(data.get('unreachable')).map(
      (row) =>
        `The secondary ${textOf(row.get('secondary'))} could not be queried: ${textOf(row.get('reason'))}.`,
    ),
  ];
}

async function list(
  call: Call<typeof PUT_BACK_FLAGS>,
  client: Client,
  sets: string,
  id: string,
): Promise<ExitCode> {
  const { prefix } = call.flags;
  const answer = client.read(`${sets}/${id}`, prefix === '' ? {} : { prefix });
  await printResponse(call, `Error reading the stranded set ${id}`, answer, (data) => {
    const writes = rowsOf(data.get('writes'));
    const count = (state: string) => writes.filter((write) => write.get('state') === state).length;
    const has = (field: string) => writes.some((write) => write.get(field));
    const others = numberOf(data.get('other_changes'));
    const keeper = keeperOf(data);
    return [
      `Stranded set ${textOf(data.get('id'))}, kept by ${keeper}: ${count('ready')} ready, ${count('conflict')} in conflict, ${count('same') + count('done')} settled.`,
      rowsTable(writes, {
        path: 'Path',
        action: 'Action',
        time: 'Time',
        state: 'State',
        cas: 'CAS',
        ...(has('restricts') && { restricts: 'Restricts' }),
        ...(has('name') && { name: 'Name' }),
        ...(has('reason') && { reason: 'Reason' }),
      }),
      others > 0 && `Other changes, which cannot be put back: ${others}.`,
      ...rowsOf(data.get('left')).map((row) =>
        unrecoverableChangesText(row, `"${call.program} operator dr stranded ${id}" on ${keeper}`),
      ),
      has('restricts') &&
        'A write that restricts takes access away, but needs a decision. Until it is put back, that access remains.',
      namesText(
        data,
        'unapplied_revocations',
        'Revocations that are not applied',
        `\nRepeat here those that are not among the writes, a token's with "${call.program} token revoke -accessor ACCESSOR". To give them up, drop the set with -force.`,
      ),
      namesText(data, 'sole_keys', 'Keys that exist only in this set'),
      incompleteText(data),
      ...conflictAdvice(writes.filter((write) => write.get('state') === 'conflict')),
      count('ready') + count('conflict') > 0 &&
        `This is only a list: it has put nothing back.${count('ready') > 0 ? ' Specify the paths to put back, or use -all.' : ''}`,
    ];
  });
  return 0;
}

function keeperOf(set: TreeMap): string {
  return textOf(set.get('kept_by')) || 'this cluster';
}

/** How to resolve the conflicts. A write that waits for an earlier lost change has its own advice. */
function conflictAdvice(conflicts: readonly TreeMap[]): readonly (string | false)[] {
  return [
    conflicts.some((one) => one.has('undone')) && REPEAT,
    conflicts.some((one) => !one.has('undone') && one.get('waits') !== true) && OVERWRITE,
  ];
}

function namesText(data: TreeMap, field: string, title: string, advice = ''): string | false {
  const names = data.get(field);
  return isList(names) && names.length > 0 && `${title}: ${names.map(textOf).join(', ')}.${advice}`;
}

function incompleteText(data: TreeMap): string | false {
  return data.get('complete') === false && `Warning: ${textOf(data.get('reason'))}`;
}

function unrecoverableChangesText(row: TreeMap, lister: string): string {
  const changes = numberOf(row.get('changes'));
  const paths = rowsOf(row.get('paths'));
  const unnamed = paths.reduce((rest, one) => rest - numberOf(one.get('changes')), changes);
  return [
    ...paths.map((one) => `${textOf(one.get('path'))} (${numberOf(one.get('changes'))})`),
    ...(unnamed > 0 ? [`${unnamed} more, which ${lister} lists`] : []),
    `  ${textOf(row.get('reason'))}`,
  ].join('\n');
}

async function putBack(
  call: Call<typeof PUT_BACK_FLAGS>,
  client: Client,
  sets: string,
  id: string,
): Promise<ExitCode> {
  const { all, cas, prefix, to } = call.flags;
  const paths = call.args.map(sanitizePath);
  const body = {
    all,
    prefix,
    paths,
    cas: new Map(cas === '' ? [] : paths.map((path) => [path, cas])),
    ...(to && { to }),
  };
  const results = (data: TreeMap, ...kinds: string[]) =>
    rowsOf(data.get('results')).filter((row) => kinds.includes(textOf(row.get('result'))));
  const chosen = all ? `every ready write${prefix && ` under ${prefix}`}` : paths.join(', ');
  const conflicts = cas === '' ? 'Conflicts are skipped.' : 'With -cas it overwrites a newer change.';
  await confirm(call, client, {
    effect: `This puts back ${chosen} of the stranded set ${id}, replacing the current values. ${conflicts}${to && ` Every token that can read ${to} gets them, wherever they were written.`}`,
  });
  const answer = client.write(`${sets}/${id}`, body);
  const done = await printResponse(call, 'Error putting writes back', answer, (data) => [
    rowsTable(rowsOf(data.get('results')), { path: 'Path', result: 'Result', reason: 'Reason' }),
    `Writes put back: ${numberOf(data.get('put_back'))}.`,
    ...conflictAdvice(results(data, 'conflict')),
    incompleteText(data),
  ]);
  if (call.terminal.format === 'table')
    for (const warning of (await answer)?.warnings ?? []) call.terminal.warn(warning);
  return results(done, 'conflict', 'failed').length === 0 ? 0 : 2;
}
