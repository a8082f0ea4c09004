/**
 * The steps of an export to a target (an empty Vault or OpenBao): dry run, preparation of the target, key shares, reading the
 * data, handover of the snapshot, verification.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { EXPORT_SILENCE_MS, type ExportReport, type ExportStatus } from '@holdfast/api/export-status';
import { messageOf } from '@holdfast/api/values';
import type { Client } from '../../../client/client.ts';
import type { ExitCode } from '../../../command.ts';
import { Failure, orFail } from '../../../failure.ts';
import { wrap } from '../../../output/wrap.ts';
import { collectShares } from './control.ts';
import { type Attempt, handOver } from './handover.ts';
import { printExport } from './report.ts';
import { awaitEndOf, EXPORT_PATH, readStatus, type Session, send } from './session.ts';
import {
  awaitRestored,
  openTarget,
  prepareTarget,
  type Target,
  takeSnapshot,
  tokenAccessor,
} from './target.ts';
import { compare, type Reading, readAll } from './verification.ts';

type Options = {
  readonly isDryRun: boolean;
  readonly isPartial: boolean;
  readonly acceptsWarnings: boolean;
  readonly tokens: readonly string[];
};

/** What is known when this cluster has stopped serving. */
type Exported = {
  readonly status: ExportStatus;
  readonly accessor: string;
  readonly readings: readonly Reading[];
  /** Why the target has not confirmed the restore. */
  readonly doubt: string | undefined;
};

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
const PROGRESS_MS = 5000;
/** The shorter wait for a target that may never have got the whole snapshot. */
const DOUBTFUL_MS_MAX = 60_000;
const UNDO_ATTEMPTS = 10;
const UNDO_PAUSE_MS = 2000;

/**
 * Runs a whole export, or only its dry run, and prints the report. After a successful export this cluster no longer serves
 * clients.
 */
export async function exportTo(session: Session, targetClient: Client, options: Options): Promise<ExitCode> {
  const { terminal, host } = session;
  // Read the status before anybody types a key, because it fails without a root token.
  const before = await readStatus(session);
  if (before.exported) throw new Failure(2, `Error: ${before.message}.`);
  const target = await openTarget(session, targetClient);
  const tried = await read(session, (await prepare(session, target, options, true)).nonce, 'Dry run');
  const obstacle = tried.report === undefined ? tried.message : obstacleIn(tried.report, options);
  if (options.isDryRun || obstacle !== undefined || tried.report === undefined) {
    printExport(terminal, tried);
    if (obstacle !== undefined)
      terminal.error(`${options.isDryRun ? 'Before the export' : 'Nothing was exported'}: ${obstacle}.`);
    return obstacle === undefined ? 0 : 2;
  }
  await prepareTarget(session, target, tried.report, options.isPartial);
  const prepared = await prepare(session, target, options, false);
  const attempt = { nonce: prepared.nonce, mayHaveCompleted: false };
  const { status, accessor, readings, doubt } = await withUndo(session, attempt, async () => {
    await collectShares(session, prepared);
    return interruptible((signal) => transfer(session, target, attempt, options, signal));
  });
  host.stderr.write('This cluster has stopped serving. Waiting for the target to load the data.\n');
  const undecided = wrap(
    `The target does not serve the data yet, and this cluster serves no clients. ${undoAdvice(session)}`,
  );
  const isRestored = await interruptible((signal) =>
    awaitRestored(session, target, accessor, signal, doubt === undefined ? undefined : DOUBTFUL_MS_MAX),
  );
  if (!isRestored) throw new Failure(2, `${doubt ?? 'The target has taken the snapshot.'}\n\n${undecided}`);
  const checks = status.report?.checks ?? [];
  host.stderr.write(`Verifying ${checks.length} reads on the target.\n`);
  const verification = compare(checks, readings, await readAll(target.client, checks));
  const message = `the export has completed: ${target.client.addressText} has the data, and this cluster serves no clients. Move the clients, then stop both sites of this cluster`;
  printExport(terminal, { ...status, state: 'completed', exported: true, message }, verification);
  if (verification.differences.length === 0) return 0;
  terminal.error(wrap(`The verification has found differences. ${undoAdvice(session)}`));
  return 2;
}

function obstacleIn({ blockers, losses, warnings }: ExportReport, options: Options): string | undefined {
  const steps = [
    blockers.length > 0 && 'correct the blockers',
    losses.length > 0 && !options.isPartial && 'correct the losses, or accept them with -partial',
    warnings.length > 0 &&
      !options.acceptsWarnings &&
      'review the warnings, and accept them with -accept-warnings',
  ];
  return steps.filter(Boolean).join('; ') || undefined;
}

/**
 * Creates the export, or its dry run, on the server. The dry run before an export is quick: the export itself finds every loss,
 * and cannot complete with one that was not accepted.
 */
async function prepare(
  session: Session,
  target: Target,
  options: Options,
  isDryRun: boolean,
): Promise<ExportStatus> {
  return send<ExportStatus>(session, '', {
    target_address: target.client.addressText,
    target_snapshot: await takeSnapshot(target),
    target_keys: target.keys,
    target_plugins: target.plugins,
    tokens: options.tokens,
    dry_run: isDryRun,
    quick: isDryRun && !options.isDryRun,
    partial: options.isPartial,
  });
}

function read(session: Session, nonce: string, what: string, signal?: AbortSignal): Promise<ExportStatus> {
  let shown = Date.now();
  return awaitEndOf(session, nonce, 'exporting', ({ items }) => {
    signal?.throwIfAborted();
    if (Date.now() - shown < PROGRESS_MS) return;
    shown = Date.now();
    session.host.stderr.write(`${what}: ${items} items read.\n`);
  });
}

/**
 * Runs the export from the stop of writes to the last byte. An interruption cancels it at once, instead of after the server's
 * timeout.
 */
async function transfer(
  session: Session,
  target: Target,
  attempt: Attempt,
  options: Options,
  signal: AbortSignal,
): Promise<Exported> {
  const { nonce } = attempt;
  // Errors of the heartbeat are ignored: the step that fails reports them.
  const heartbeat = setInterval(() => void readStatus(session).catch(() => undefined), EXPORT_SILENCE_MS / 6);
  try {
    session.host.stderr.write('Stopping writes, rotation and revocation.\n');
    await send(session, 'start', { nonce });
    const status = await read(session, nonce, 'Export', signal);
    const obstacle =
      status.state === 'ready' ? status.report && obstacleIn(status.report, options) : status.message;
    if (obstacle !== undefined) {
      if (status.report !== undefined) printExport(session.terminal, status);
      throw new Failure(2, `Error: ${obstacle}.`);
    }
    const accessor = await orFail('Error reading the token store', tokenAccessor(session.client));
    const readings = await readAll(session.client, status.report?.checks ?? []);
    signal.throwIfAborted();
    const handover = await handOver(session, target, attempt, signal);
    return { status, accessor, readings, doubt: handover.kind === 'unknown' ? handover.reason : undefined };
  } finally {
    clearInterval(heartbeat);
  }
}

/**
 * Runs `work`, which a signal to the process aborts instead of ending the process, so that the command can still say which server
 * serves.
 */
async function interruptible<T>(work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const interruption = new AbortController();
  const interrupt = () => interruption.abort(new Failure(2, 'The export was interrupted.'));
  for (const name of SIGNALS) process.on(name, interrupt);
  try {
    return await work(interruption.signal);
  } finally {
    for (const name of SIGNALS) process.off(name, interrupt);
  }
}

/**
 * Runs `work`, and cancels the export if it fails. It fails only while the target is certainly empty, so this cluster may serve
 * again.
 */
async function withUndo(
  session: Session,
  attempt: Attempt,
  work: () => Promise<Exported>,
): Promise<Exported> {
  try {
    return await work();
  } catch (error) {
    const outcome = await undo(session, attempt);
    if (error instanceof Failure)
      throw new Failure(error.code, `${error.message.trimEnd()}\n\n${wrap(outcome)}`);
    throw error;
  }
}

async function undo(session: Session, { nonce, mayHaveCompleted }: Attempt): Promise<string> {
  for (let attempt = 1; ; attempt++) {
    try {
      const status = await readStatus(session);
      // A node that became active meanwhile knows no nonce, but may have the stored flag by which this export stopped the
      // cluster.
      if (status.nonce === nonce || (status.nonce === '' && mayHaveCompleted))
        await session.client.delete(EXPORT_PATH, { force: String(mayHaveCompleted) });
      else if (status.nonce !== '' || status.exported)
        return `This command has exported nothing, but another export has begun since: ${status.message}.`;
      return 'The export is cancelled: the target has none of the data, and this cluster serves as before.';
    } catch (error) {
      if (attempt === UNDO_ATTEMPTS)
        return `The target has none of the data. The export could not be cancelled (${messageOf(error).split('\n').at(-1)}). It ends by itself, unless sys/health shows "exported": then run "${session.program} operator export -cancel -force".`;
      await pause(UNDO_PAUSE_MS);
    }
  }
}

function undoAdvice({ program }: Session): string {
  return `Read the log of the target. To return to this cluster, stop the target, and run "${program} operator export -cancel -force".`;
}
