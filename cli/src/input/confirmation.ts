/**
 * The confirmation prompt before a command replaces data. Scripts are not prompted, so those that predate the prompt keep working
 * (docs/force.md).
 */
import { pastedText } from '@holdfast/api/text';
import type { Client } from '../client/client.ts';
import type { BaseCall } from '../command.ts';
import { Failure, RequestError } from '../failure.ts';
import { flags } from '../flags/flag.ts';
import { type Host, Unanswered } from '../host.ts';
import { textOf } from '../output/tree.ts';
import { wrap } from '../output/wrap.ts';
import { askShown } from './hidden.ts';

export type ConfirmedCall = BaseCall & { readonly flags: { readonly yes: boolean } };

export type Question = {
  /** What is replaced, in sentences. */
  readonly effect: string;
  /** The whole cluster is at stake, so the user must type its name, if the server reports it. */
  readonly byName?: true;
  /** A dry run, shown first. */
  readonly preview?: string;
  /** Ends the prompt in place of "continue". */
  readonly verb?: string;
  /** Replaces the message after any other answer. */
  readonly declined?: string;
};

export const yesFlag = flags({
  yes: { kind: 'bool', usage: 'Do not ask for confirmation at a terminal. It overrides no check.' },
});

/** How long a question waits for the first key. By default, pexpect gives a command 30 seconds, and expect 10. */
const FIRST_KEY_MS = { screen: 20_000, program: 5000 };

/**
 * Asks for confirmation unless a script runs the command, and continues if nobody presses a key in time. `client` is undefined
 * for work without a server. Throws Failure 1 if the person declines.
 */
export async function confirm(
  call: ConfirmedCall,
  client: Client | undefined,
  question: Question,
): Promise<void> {
  if (await isScript(call, client)) return;
  const name = await clusterName(client);
  const firstKeyMs = await firstKeyMsOf(call.host);
  // Check again: input that arrived during that request cannot be the answer to a question that is not shown yet.
  if (await isScript(call, client)) return;
  try {
    await promptForConfirmation(call, client, question, name, firstKeyMs);
  } catch (error) {
    if (!(error instanceof Unanswered)) throw error;
    call.terminal.warn('Nobody answered. Continuing as in a script; add -yes to skip the wait.');
  }
}

/** Whether to skip the confirmation: with -yes, or when a script seems to run the command. */
export async function isScript(call: ConfirmedCall, client: Client | undefined): Promise<boolean> {
  const { host, nonInteractive, terminal } = call;
  if (call.flags.yes || nonInteractive || client?.settings.generate !== undefined) return true;
  if (!/^(?:|0|false)$/i.test(host.env['CI'] ?? '')) return true;
  if (!host.stdout.isTerminal || !host.stderr.isTerminal || !host.stdin.isTerminal) return true;
  const caller = await host.caller();
  return caller === 'script' || (caller === 'unknown' && (terminal.format !== 'table' || call.field !== ''));
}

/** Returns how long a prompt waits for the first key. The limit keeps scripts that do not expect the prompt from hanging. */
export async function firstKeyMsOf(host: Host): Promise<number> {
  return FIRST_KEY_MS[(await host.hasScreen()) ? 'screen' : 'program'];
}

/** Asks on standard input, even if that is a pipe. Throws Failure 1 unless the user agrees. */
export async function requireConfirmationFromStdin(
  call: BaseCall,
  client: Client | undefined,
  question: Question,
): Promise<void> {
  await promptForConfirmation(
    call,
    client,
    question,
    call.host.stdin.isTerminal ? await clusterName(client) : '',
  );
}

/** Shows the question, and checks the answer. `name` is the cluster's. Throws Unanswered after `firstKeyMs`. */
async function promptForConfirmation(
  { host, terminal, nonInteractive }: BaseCall,
  client: Client | undefined,
  { effect, byName, preview, verb = 'continue', declined }: Question,
  name: string,
  firstKeyMs?: number,
): Promise<void> {
  const expected = (byName && name) || 'yes';
  if (preview !== undefined) host.stderr.write(`${preview}\n\n`);
  if (client !== undefined) terminal.warn(targetText(client, name));
  terminal.warn(wrap(effect));
  if (firstKeyMs !== undefined)
    terminal.warn(
      `This may be a script: unless you press a key, the command CONTINUES in ${firstKeyMs / 1000}s.`,
    );
  const prompt = {
    text: `Type "${expected}" to ${verb}: `,
    to: 'stderr',
    optional: true,
    firstKeyMs,
  } as const;
  const answer = nonInteractive ? '' : pastedText(await askShown(host, prompt)).toLowerCase();
  // The typed text stays out of the message: it may be a key share or a token.
  if (answer !== expected.toLowerCase() && !(expected === 'yes' && answer === 'y'))
    throw new Failure(1, declined ?? `Nothing has changed. Confirm with "${expected}", or add -yes.`);
  // A load balancer or an address list may have moved to another cluster while the question was open.
  if (name !== '' && (await clusterName(client)) !== name)
    throw new Failure(
      1,
      `Nothing has changed: the server no longer answers as ${name}. Check the address and your token.`,
    );
}

function targetText({ addressText, namespace }: Client, name: string): string {
  return `Cluster: ${name === '' ? addressText : `${name} (${addressText})`}${namespace && `, namespace ${namespace}`}`;
}

/** Returns the cluster's name; '' when unknown. A hardened listener shows the name only to a valid token, and spends no use of it. */
async function clusterName(client: Client | undefined): Promise<string> {
  try {
    return textOf(
      (await client?.forPreflight().inNamespace('').json('GET', 'sys/seal-status'))?.get('cluster_name'),
    );
  } catch (error) {
    if (error instanceof RequestError) return '';
    throw error;
  }
}
