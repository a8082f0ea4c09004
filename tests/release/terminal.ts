/** Commands on a terminal, as the scripts of a release run them. script(1) provides the pseudo-terminal. */
import { spawn } from 'node:child_process';
import { Client } from './client.ts';
import { sweptCommands } from './commands.ts';
import type { Comparison } from './comparison.ts';
import type { Observation } from './observation.ts';
import type { Program } from './program.ts';
import { QUESTION, type Side } from './side.ts';

/** What runs on the terminal, what is sent at once, and whether a question is answered. */
type Session = { readonly program: string; readonly input: string; readonly answers?: true };

/** The default timeout of expect. */
const PROMPT_MS_MAX = 10_000;
const SESSION_MS_MAX = 120_000;
const RESTORE = 'operator raft snapshot restore terminal.snap';

const SESSIONS = {
  'here-document': (command) => ({ program: 'bash --norc -i', input: `${command}\necho next=$?\nexit\n` }),
  'loop over hosts': (command) => ({ program: `exec ${command}`, input: 'next-host\n' }),
  'no input': (command) => ({ program: `exec ${command}`, input: '' }),
  'script that answers': (command) => ({ program: `exec ${command}`, input: '', answers: true }),
} satisfies Record<string, (command: string) => Session>;

export async function compareTerminal(comparison: Comparison<Side>, release: Program): Promise<void> {
  const step = (name: keyof typeof SESSIONS, command: string) =>
    comparison.step(`${name} on a terminal, holdfast ${command}`, (side) =>
      onTerminal(side, SESSIONS[name](`${side.program.program} ${command}`)),
    );
  // No command may gain a question.
  for (const name of sweptCommands(release))
    for (const line of [name, `${name} absent`])
      await comparison.step(`typed on a terminal, holdfast ${line}`, (side) => side.runAtTerminal('t', line));
  const names = ['here-document', 'loop over hosts', 'no input', 'script that answers'] as const;
  await Promise.all(
    names.flatMap((name) =>
      ['', '-yes '].map((flag) => step(name, `lease revoke ${flag}-force -prefix absent/`)),
    ),
  );
  await new Client(comparison, 't', 'terminal').mustRun('operator raft snapshot save $folder/terminal.snap');
  for (const name of ['loop over hosts', 'script that answers'] as const) await step(name, RESTORE);
}

function onTerminal({ sites, kept }: Side, { program, input, answers }: Session): Promise<Observation> {
  const env = {
    ...sites.t.node.clientEnv(sites.t.rootToken),
    PATH: process.env['PATH'],
    TERM: 'dumb',
    PS1: '$ ',
  };
  const child = spawn('script', ['-qec', program, '/dev/null'], { cwd: kept.get('folder'), env });
  const { promise, resolve, reject } = Promise.withResolvers<Observation>();
  let screen = '';
  let atPrompt: NodeJS.Timeout | undefined;
  const limit = setTimeout(() => reject(new Error(`${program} did not end: ${screen}`)), SESSION_MS_MAX);
  const end = (outcome: string) =>
    resolve({ outcome, facts: screen.match(/Success!|next=\d+/g) ?? [], excerpt: screen.slice(-240) });
  child.stdout.on('data', (chunk) => {
    screen += chunk;
    clearTimeout(atPrompt);
    const answer = QUESTION.exec(screen)?.[1];
    if (answers && answer !== undefined) child.stdin.write(`${answer}\r`);
    else if (/[:$] $/.test(screen)) atPrompt = setTimeout(() => end('waiting for input'), PROMPT_MS_MAX);
  });
  child.on('error', reject).on('close', (code) => end(`exit code ${code}`));
  // The input stays open, because ssh -tt does not pass on its end.
  child.stdin.on('error', reject).write(input);
  return promise.finally(() => {
    clearTimeout(limit);
    clearTimeout(atPrompt);
    child.kill('SIGKILL');
  });
}
