/** `operator performance filter`: which mounts a performance secondary receives. */
import {
  type FilterDryRun,
  type FilteredMount,
  removalWarnings,
  type ShownFilter,
} from '@holdfast/api/paths-filter';
import { atMostOne, exactly } from '../../../arguments.ts';
import type { Client } from '../../../client/client.ts';
import type { Secret } from '../../../client/secret.ts';
import { type Call, command, type ExitCode, group } from '../../../command.ts';
import { Failure, orFail } from '../../../failure.ts';
import { flags } from '../../../flags/flag.ts';
import { type ConfirmedCall, confirm, isConfirmed, yesFlag } from '../../../input/confirmation.ts';
import { table } from '../../../output/table.ts';
import type { Struct } from '../../../output/tree.ts';
import { requestData } from '../dr/long-work.ts';
import { printTyped } from './print-typed.ts';

const FILTERS = 'sys/replication/performance/primary/paths-filter';

const DRY_RUN = flags({
  'dry-run': {
    kind: 'bool',
    usage: 'Change nothing, and list the mounts that the secondary would gain and lose.',
  },
});

export const filter = group({
  name: 'operator performance filter',
  synopsis: 'Manages which mounts a secondary receives',
  help: `
Usage: {program} operator performance filter <subcommand> [options] [args]

  A paths filter keeps whole mounts from one performance secondary. Run these
  commands on the primary. ID is the id of the secondary's activation token; a
  filter may be set before that token is generated.

      $ {program} operator performance filter set -mode=deny us eu-data/
      $ {program} operator performance filter show us
`,
});

export const filterShow = command({
  name: 'operator performance filter show',
  synopsis: 'Shows the filter of a secondary, or all filters',
  help: `
Usage: {program} operator performance filter show [options] [ID]

  Shows the mode and the paths of a secondary's filter. Without ID it lists all
  filters.

      $ {program} operator performance filter show us
`,
  output: ['format'],
  async run(call) {
    const id = atMostOne(call.args, '0-1');
    const client = await call.connect();
    if (call.args.length > 0) {
      await printTyped<ShownFilter>(
        call,
        `Error reading the filter of ${id}`,
        client.read(pathOf(id)),
        (shown) => [
          shown.mode === 'deny' && shown.paths.length === 0 && shown.undecided === undefined
            ? `The secondary ${id} has no filter: it receives all shared mounts.`
            : filtersTable({ [id]: shown }),
        ],
      );
      return 0;
    }
    const listing = await orFail('Error listing the filters', client.list(FILTERS));
    if (listing?.data === undefined) throw new Failure(2, 'No secondary has a filter.');
    await printTyped<{ readonly key_info: Readonly<Record<string, ShownFilter>> }>(
      call,
      'Error listing the filters',
      Promise.resolve(listing),
      ({ key_info }) => [filtersTable(key_info)],
    );
    return 0;
  },
});

export const filterSet = command({
  name: 'operator performance filter set',
  synopsis: 'Creates or replaces the filter of a secondary',
  help: `
Usage: {program} operator performance filter set [options] -mode=MODE ID PATH...

  Replaces the whole filter. Each PATH is a mount, such as secret/ or
  auth/userpass/. A secondary deletes its copy of a mount that it loses, and
  revokes its leases and tokens from that mount. Check the effect first:

      $ {program} operator performance filter set -dry-run -mode=deny us eu-data/

  Replicate only two mounts:

      $ {program} operator performance filter set -mode=allow us app/ auth/oidc/
`,
  flags: {
    ...DRY_RUN,
    ...yesFlag,
    mode: { kind: 'string', usage: 'Required. "allow" replicates only the paths, "deny" all other mounts.' },
  },
  output: ['format'],
  async run(call) {
    const { mode, 'dry-run': dryRun } = call.flags;
    const [id = '', ...paths] = call.args;
    if (mode !== 'allow' && mode !== 'deny') throw new Failure(1, '-mode must be "allow" or "deny"');
    if (paths.length === 0)
      throw new Failure(1, 'Not enough arguments (expected an ID and at least one path)');
    // An unset shell variable must not shorten a deny list.
    if (paths.some((path) => path.trim() === '')) throw new Failure(1, 'A path is empty');
    const client = await call.connect();
    if (!dryRun) await confirmRemovals(call, client, id, { mode, paths });
    const answer = client.write(pathOf(id), { mode, paths, dry_run: dryRun });
    return printChange(call, id, answer, `Success! Set the filter of: ${id}`);
  },
});

export const filterDelete = command({
  name: 'operator performance filter delete',
  synopsis: 'Deletes the filter of a secondary',
  help: `
Usage: {program} operator performance filter delete [options] ID

  Deletes the filter. The secondary then receives every shared mount, with all
  its data. Check which mounts those are:

      $ {program} operator performance filter delete -dry-run us
`,
  flags: DRY_RUN,
  output: ['format'],
  async run(call) {
    const id = exactly(1, call.args);
    const answer = (await call.connect()).delete(
      pathOf(id),
      call.flags['dry-run'] ? { dry_run: 'true' } : {},
    );
    return printChange(call, id, answer, `Success! Deleted the filter (if it existed) of: ${id}`);
  },
});

async function confirmRemovals(
  call: ConfirmedCall,
  client: Client,
  id: string,
  wanted: Struct,
): Promise<void> {
  if (isConfirmed(call, client)) return;
  const failure = `Error changing the filter of ${id}`;
  const { removed } = await requestData<FilterDryRun>(client, failure, pathOf(id), {
    ...wanted,
    dry_run: true,
  });
  if (removed.length === 0) return;
  const mounts = removed.map(({ path }) => path).join(', ');
  await confirm(call, client, {
    effect: `The secondary ${id} deletes its copy of ${mounts}, and revokes its leases and tokens from there.`,
  });
}

/** Throws Failure 1 for an ID that would name another API path. */
function pathOf(id: string): string {
  if (/^\.{0,2}$|\//.test(id)) throw new Failure(1, `Invalid secondary ID: "${id}"`);
  return `${FILTERS}/${id}`;
}

function filtersTable(filters: Readonly<Record<string, ShownFilter>>): string {
  const rows = Object.entries(filters).map(([id, { mode, paths }]) => [id, mode, paths.join(', ')]);
  const notes = Object.entries(filters).flatMap(([id, { undecided }]) =>
    undecided ? undecidedText(id, undecided) : [],
  );
  return [table([['Secondary', 'Mode', 'Paths'], ...rows]), ...notes].join('\n\n');
}

/** Explains a filter that awaits an operator's decision, because a promotion lost, or may have lost, a stricter version of it. */
function undecidedText(id: string, { previous, paused }: NonNullable<ShownFilter['undecided']>): string {
  if (paused)
    return `Replication to ${id} is paused, because a stricter filter may have been lost. Run "filter set" or "filter delete" to resume it.`;
  const { mode, paths } = previous;
  return `The filter of ${id} includes a stricter one that this primary lacked. Before, it was: ${mode} ${paths.join(', ') || 'nothing'}. Run "filter set" to keep or change it, or "filter delete" to lift it.`;
}

async function printChange(
  call: Call<typeof DRY_RUN>,
  id: string,
  answer: Promise<Secret | undefined>,
  success: string,
): Promise<ExitCode> {
  const failure = `Error changing the filter of ${id}`;
  if (!call.flags['dry-run']) {
    for (const warning of (await orFail(failure, answer))?.warnings ?? []) call.terminal.warn(warning);
    if (call.terminal.format === 'table') call.terminal.output(success);
    return 0;
  }
  await printTyped<FilterDryRun>(call, failure, answer, ({ added, removed }) => [
    added.length + removed.length === 0
      ? 'The secondary would keep the mounts that it has.'
      : table([
          ['Change', 'Mount', 'Type', 'Entries'],
          ...added.map(row('add')),
          ...removed.map(row('remove')),
        ]),
    ...removalWarnings(removed),
    'This was a dry run. Nothing was changed.',
  ]);
  return 0;
}

function row(change: string): (mount: FilteredMount) => readonly string[] {
  return ({ path, type, entries }) => [change, path, type, String(entries ?? 'too many to count')];
}
