/**
 * The parts of `operator export` that show the status, cancel, and collect key shares. An export needs a quorum of this cluster's
 * key shares, which their holders submit under the export's nonce.
 */
import type { ExportAttempt } from '@holdfast/api/export-status';
import type { ExitCode } from '../../../command.ts';
import { Failure, orFail } from '../../../failure.ts';
import { askKeyShare, requireKeyShare } from '../../../input/hidden.ts';
import { printTree } from '../../../output/print.ts';
import { wrap } from '../../../output/wrap.ts';
import { messagesTo } from '../raft/snapshot/conversion.ts';
import { printExport } from './report.ts';
import { awaitEndOf, EXPORT_PATH, readStatus, type Session, send } from './session.ts';

export async function showExport(session: Session): Promise<ExitCode> {
  const status = await readStatus(session);
  printExport(session.terminal, status);
  if (status.state === 'awaiting-keys' && session.terminal.format === 'table')
    session.terminal.output(
      `Target: ${status.target_address}. Key shares: ${status.progress} of ${status.required}. Nonce: ${status.nonce}`,
    );
  return status.state === 'failed' ? 2 : 0;
}

export async function cancelExport({ client, terminal }: Session, force: boolean): Promise<ExitCode> {
  await orFail('Error cancelling the export', client.delete(EXPORT_PATH, force ? { force: 'true' } : {}));
  if (terminal.format === 'table')
    terminal.output('Success! No export is in progress, and the cluster serves.');
  return 0;
}

export async function submitOneShare(session: Session, nonce: string): Promise<ExitCode> {
  const { host, terminal } = session;
  const before = await send(session, 'update', { nonce });
  if (before.state !== 'awaiting-keys') throw new Failure(2, `No key share is needed: ${before.message}.`);
  terminal.warn(
    wrap(
      `Your share lets the operator of this export take ALL secrets and keys of this cluster. They name ${before.target_address} as the target. Continue only if you know of this export.`,
    ),
  );
  mustAllowPrompt(session);
  const key = await requireKeyShare(host, promptFor(before), 'No key share was given.');
  const after = await send(session, 'update', { nonce, key });
  if (terminal.format !== 'table') printTree(terminal, after);
  else terminal.output(`Success! ${after.progress} of ${after.required} key shares were submitted.`);
  return 0;
}

/** Submits the shares that this operator has, and then waits for the other key holders. */
export async function collectShares(session: Session, first: ExportAttempt): Promise<void> {
  const { host, program, nonInteractive } = session;
  const { nonce } = first;
  host.stderr.write(
    `The export needs ${first.required} of the key shares of this cluster. Enter them here, or press Enter to wait while key holders run:\n\n    ${program} operator export -nonce=${nonce}\n\n`,
  );
  for (
    let attempt = first;
    attempt.state === 'awaiting-keys' && !(nonInteractive && host.stdin.isTerminal);
  ) {
    const key = await askKeyShare(host, promptFor(attempt));
    attempt = await send(session, 'update', { nonce });
    if (key === '' || attempt.state !== 'awaiting-keys') break;
    attempt = await send(session, 'update', { nonce, key }).catch((error: unknown) => {
      // At a terminal, the user can enter the share again.
      if (!host.stdin.isTerminal || !(error instanceof Failure)) throw error;
      session.terminal.error(error.message);
      return attempt;
    });
  }
  const show = messagesTo(host);
  const { state, message } = await awaitEndOf(session, nonce, 'awaiting-keys', ({ progress, required }) =>
    show(`Waiting for the key holders: ${progress} of ${required} shares.`),
  );
  if (state !== 'authorized') throw new Failure(2, `Error: ${message}.`);
}

/** Throws Failure 1 if key shares would have to be prompted for at a terminal despite -non-interactive. */
export function mustAllowPrompt({ host, nonInteractive }: Session): void {
  if (nonInteractive && host.stdin.isTerminal)
    throw new Failure(
      1,
      'Refusing to prompt with -non-interactive specified; pipe the keys to stdin, one on each line',
    );
}

function promptFor({ progress, required }: ExportAttempt): string {
  return `Key share ${progress + 1}/${required} of this cluster (will be hidden): `;
}
