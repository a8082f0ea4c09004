/** A recovery through sys/recovery: the dry run, the confirmation, and the run of that plan. */
import type { Recovery, RecoveryItem } from '@holdfast/api/recovery';
import type { Client } from '../../client/client.ts';
import type { BaseCall, ExitCode } from '../../command.ts';
import { Failure, hinting } from '../../failure.ts';
import { askShown } from '../../input/hidden.ts';
import { printMapField, printTree } from '../../output/print.ts';
import { table } from '../../output/table.ts';
import type { Struct } from '../../output/tree.ts';
import { hanging } from '../operator/dr/answers.ts';
import { askData, watch } from '../operator/dr/long-work.ts';

export type Order = {
  readonly path: string;
  readonly to: string;
  readonly isDryRun: boolean;
  readonly yes: boolean;
};

export async function planAndRecover(
  call: BaseCall,
  client: Client,
  snapshot_id: string,
  { path, to, isDryRun, yes }: Order,
): Promise<ExitCode> {
  const request = { snapshot_id, path, ...(to !== path && { to }) };
  const plan = await finished(call, client, `Error in the dry run for ${path}`, {
    ...request,
    dry_run: true,
  });
  if (isDryRun || written(plan) === 0) return report(call, plan);
  const isWhole = plan.items.some(({ kind }) => kind === 'mount' || kind === 'namespace');
  if (!yes && (isWhole || plan.path.endsWith('/') || written(plan) > 1)) await confirm(call, plan);
  return report(
    call,
    await finished(call, client, `Error recovering ${path}`, { ...request, plan_id: plan.id }),
  );
}

async function finished(call: BaseCall, client: Client, failed: string, body: Struct): Promise<Recovery> {
  const once = client.with({ transport: { ...client.settings.transport, maxRetries: 0 } });
  let run = await askData<Recovery>(once, failed, 'sys/recovery/recover', body);
  await watch(call.host, async () => {
    if (run.state !== 'running') return undefined;
    run = await askData<Recovery>(client, failed, `sys/recovery/status/${run.id}`);
    const { done, total } = run.progress;
    return `${run.dry_run ? 'Dry run' : 'Recovering'}: ${done}${total > 0 ? ` of ${total}` : ''}`;
  }).catch(hinting(/./, 'The outcome is unknown. If the active node has changed, run the command again.'));
  if (run.state === 'failed') throw new Failure(2, `${failed}: ${run.error}`);
  return run;
}

async function confirm(call: BaseCall, plan: Recovery): Promise<void> {
  call.host.stderr.write(`${textOf(plan)}\n\n`);
  const prompt = { text: 'Type "yes" to recover: ', to: 'stderr', optional: true } as const;
  const answer = call.nonInteractive ? '' : await askShown(call.host, prompt);
  if (!/^y(?:es)?$/i.test(answer))
    throw new Failure(1, 'Nothing was recovered. Confirm with "yes", or add -yes.');
}

function report({ terminal, field }: BaseCall, run: Recovery): ExitCode {
  const code = skipped(run) > 0 ? 2 : 0;
  if (field !== '') return printMapField(terminal, new Map(Object.entries(run)), field) || code;
  if (terminal.format !== 'table') return printTree(terminal, run) || code;
  terminal.output(textOf(run));
  return code;
}

function textOf(run: Recovery): string {
  const items = run.items.filter(({ result }) => result !== 'same');
  const hasReasons = items.some(({ reason }) => reason !== '');
  const cells = ({ path, to, kind, result, reason }: RecoveryItem) => [
    to && to !== path ? `${path} -> ${to}` : path,
    kind,
    result,
    reason,
  ];
  const rows = [['Path', 'Kind', 'Result', 'Reason'], ...items.map(cells)];
  const unlisted = written(run) + skipped(run) - items.length;
  return [
    items.length > 0 && table(rows.map((row) => (hasReasons ? row : row.slice(0, -1)))),
    unlisted > 0 && `Items that are not listed: ${unlisted}.`,
    run.notes.map((note) => hanging('Note: ', note)).join('\n'),
    summaryOf(run),
  ]
    .filter(Boolean)
    .join('\n\n');
}

function summaryOf(run: Recovery): string {
  const { create, update } = run.counts;
  if (written(run) + skipped(run) === 0)
    return `Nothing to recover: the snapshot would not change ${run.to || run.path}`;
  const rest = skipped(run) > 0 ? `, ${skipped(run)} skipped.` : '.';
  if (run.dry_run) return `Dry run: ${create} to create, ${update} to update${rest}`;
  return `${skipped(run) > 0 ? 'Incomplete recovery of' : 'Success! Recovered'} ${run.to || run.path}: ${create} created, ${update} updated${rest}`;
}

function written({ counts }: Recovery): number {
  return counts.create + counts.update;
}

function skipped({ counts }: Recovery): number {
  return counts.conflict + counts.refused;
}
