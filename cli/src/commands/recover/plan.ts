/**
 * Recovers items from a loaded snapshot through sys/recovery. It first gets a plan from a dry run, and warns of the credentials
 * and permissions that would regain access. After any confirmation that is required, it runs that plan.
 */
import { overwritesByDefault } from '@holdfast/api/conditions/released';
import type { Deletion, Recovery } from '@holdfast/api/recovery';
import {
  createdNamespaces,
  deletedEarlier,
  isIncomplete,
  writtenCount,
} from '@holdfast/api/recovery-outcome';
import type { Client } from '../../client/client.ts';
import type { BaseCall, ExitCode } from '../../command.ts';
import { Failure, hinting } from '../../failure.ts';
import {
  type ConfirmedCall,
  confirmAnywhere,
  confirmUnlessVault,
  type Question,
} from '../../input/confirmation.ts';
import { printMapField, printTree } from '../../output/print.ts';
import type { Struct } from '../../output/tree.ts';
import { deletionsOf } from '../operator/dr/deleted.ts';
import { requestData, watch } from '../operator/dr/long-work.ts';
import { earlierText, outcomeText, paragraphs, regainsText } from './report.ts';

export type RecoveryRequest = {
  readonly path: string;
  readonly to: string;
  readonly isDryRun: boolean;
  readonly isMissingOnly: boolean;
  readonly overwrite: boolean;
  readonly revives: boolean;
  /** The confirmation for a single item has already been asked for. */
  readonly isItemConfirmed?: true;
};

/**
 * The result of a recovery. `earlier` has the deletions inside the recovered namespaces that precede the snapshot. `shown` is a
 * dry run that the user has seen.
 */
type Outcome = { readonly run: Recovery; readonly earlier: readonly Deletion[]; readonly shown?: Recovery };

export async function planAndRecover(
  call: ConfirmedCall,
  client: Client,
  id: string,
  request: RecoveryRequest,
): Promise<ExitCode> {
  const plan = await dryRun(call, client, id, request);
  const earlier = await earlierDeletions(call, client, id, plan);
  if (request.isDryRun || writtenCount(plan) === 0) return report(call, { run: plan, earlier });
  warnOfRegains(call, plan);
  const isWhole = plan.items.some(({ kind }) => kind === 'mount' || kind === 'namespace');
  const question = {
    ...recoveryQuestion({ ...request, isMissingOnly: plan.missing_only }),
    preview: outcomeText(call.program, plan, earlier),
  };
  if (isWhole || plan.path.endsWith('/') || writtenCount(plan) > 1)
    await confirmAnywhere(call, client, question);
  else if (!request.isItemConfirmed) await confirmUnlessVault(call, client, question);
  const run = await runToCompletion(call, client, `Error recovering ${request.path}`, {
    ...requestOf(id, request),
    plan_id: plan.id,
  });
  return report(call, { run, earlier, shown: plan });
}

export function recoveryQuestion({ to, isMissingOnly }: RecoveryRequest): Question {
  return {
    effect: `This recovers ${to} from the backup, and replaces ${isMissingOnly ? 'nothing' : 'any newer value'}.`,
    verb: 'recover',
    declined: 'Nothing was recovered. Confirm with "yes", or add -yes.',
  };
}

async function dryRun(
  call: BaseCall,
  client: Client,
  id: string,
  request: RecoveryRequest,
): Promise<Recovery> {
  const plan = await runToCompletion(call, client, `Error in the dry run for ${request.path}`, {
    ...requestOf(id, request),
    dry_run: true,
  });
  if (!request.overwrite && overwritesByDefault(plan))
    throw new Failure(
      2,
      'Nothing was recovered: the active node runs 0.5.0 or earlier, and would overwrite changed items. Add -missing-only to keep them, or -overwrite to set them back.',
    );
  return plan;
}

function warnOfRegains({ host }: BaseCall, plan: Recovery): void {
  const text = regainsText(plan);
  if (text !== '') host.stderr.write(`${text}\n\n`);
}

function requestOf(
  snapshot_id: string,
  { path, to, isMissingOnly, overwrite, revives }: RecoveryRequest,
): Struct {
  return {
    snapshot_id,
    path,
    ...(to !== path && { to }),
    ...((isMissingOnly || overwrite) && { missing_only: isMissingOnly }),
    ...(revives && { revive_credentials: true }),
  };
}

async function earlierDeletions(
  { terminal }: BaseCall,
  client: Client,
  snapshot_id: string,
  plan: Recovery,
): Promise<readonly Deletion[]> {
  if (createdNamespaces(plan).length === 0) return [];
  try {
    return deletedEarlier(plan, (await deletionsOf(client, { snapshot_id })).deleted);
  } catch (error) {
    // A token may be allowed to recover, but not to list deletions.
    if (!(error instanceof Failure && /permission denied/.test(error.message))) throw error;
    terminal.warn(
      'It is unknown whether mounts were deleted before their namespace: this token may not read sys/recovery/deleted.',
    );
    return [];
  }
}

async function runToCompletion(
  call: BaseCall,
  client: Client,
  failed: string,
  body: Struct,
): Promise<Recovery> {
  const once = client.with({ transport: { ...client.settings.transport, maxRetries: 0 } });
  let run = await requestData<Recovery>(once, failed, 'sys/recovery/recover', body);
  await watch(call.host, async () => {
    if (run.state !== 'running') return undefined;
    run = await requestData<Recovery>(client, failed, `sys/recovery/status/${run.id}`);
    const { done, total } = run.progress;
    return `${run.dry_run ? 'Dry run' : 'Recovering'}: ${done}${total > 0 ? ` of ${total}` : ''}`;
  }).catch(hinting(/./, 'The outcome is unknown. If the active node has changed, run the command again.'));
  if (run.state === 'failed') throw new Failure(2, `${failed}: ${run.error}`);
  return run;
}

function report({ terminal, field, program, host }: BaseCall, { run, earlier, shown }: Outcome): ExitCode {
  const code = isIncomplete(run) ? 2 : 0;
  if (field === '' && terminal.format === 'table') {
    terminal.output(paragraphs(regainsText(run, shown), outcomeText(program, run, earlier)));
    return code;
  }
  if (earlier.length > 0) host.stderr.write(`${earlierText(program, run, earlier)}\n`);
  if (field !== '') return printMapField(terminal, new Map(Object.entries(run)), field) || code;
  return printTree(terminal, run) || code;
}
