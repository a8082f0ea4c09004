/** `operator diagnose`: checks a server's configuration on its machine. No client: it needs no token and no running server. */
import type { CheckResult, Status } from '@holdfast/server/diagnose/check';
import { command } from '../../command.ts';
import { FlagError } from '../../flags/parse.ts';
import { printTree } from '../../output/print.ts';
import type { Struct } from '../../output/tree.ts';

const LABELS: Readonly<Record<Status, string>> = {
  ok: 'success',
  warn: 'warning',
  fail: 'failure',
  skipped: 'skipped',
};
const EXIT_CODES = { ok: 0, skipped: 0, fail: 1, warn: 2 } as const;
const CLEAR_LINE = '\r\x1b[K';

export const diagnose = command({
  name: 'operator diagnose',
  synopsis: 'Checks a server configuration before a start or restart',
  help: `
Usage: {program} operator diagnose [options]

  Checks the syntax of a configuration, its certificates, listeners, storage,
  seal, witness, etcd and Raft peers. It changes nothing, and the server may
  be running. Run it on the server's machine, as the server's user and with
  its environment variables:

      $ {program} operator diagnose -config=/etc/holdfast/config.hcl

  The exit code is 0 if all checks pass, 1 if one fails, 2 for warnings, 3 for
  a wrong command line, and 4 if the configuration cannot be parsed.
`,
  output: ['format'],
  flagErrorCode: 3,
  flags: {
    config: {
      kind: 'list',
      usage: 'A configuration file, or a directory of .hcl and .json files. May be repeated.',
    },
    skip: {
      kind: 'list',
      usage:
        'A check to skip: listener, storage, autounseal, witness, etcd, peers, or a name from the output. May be repeated.',
    },
    debug: { kind: 'bool', usage: 'Also show how long each check took.' },
  },
  async run({ args, flags: { config, skip, debug }, host, terminal }) {
    if (args.length > 0) throw new FlagError(`Too many arguments (expected 0, got ${args.length})`);
    if (config.length === 0) throw new FlagError('Must specify a configuration file using -config.');
    const progress = (text: string) => host.stderr.isTerminal && host.stderr.write(CLEAR_LINE + text);
    // Not a static import: clients start without loading any of the server.
    const { diagnose: run } = await import('@holdfast/server/diagnose/diagnose');
    const { result, isComplete } = await run({
      configPaths: config,
      skip: skip.flatMap((names) => names.split(',')),
      environment: host.env,
      began: (name) => progress(`${name}...`),
    });
    progress('');
    if (terminal.format === 'json' || terminal.format === 'yaml') printTree(terminal, treeOf(result, debug));
    else terminal.output(['Results:', ...linesOf(result, debug)].join('\n'));
    return isComplete ? EXIT_CODES[result.status] : 4;
  },
});

/** Vault's fields, of which it leaves out the empty ones except `Advice`. Our advice is in the messages. */
function treeOf(
  { time, name, status, warnings, message, tookMs, children }: CheckResult,
  debug: boolean,
): Struct {
  return {
    ...{ time, name, status },
    ...(warnings.length > 0 && { warnings }),
    ...(message !== '' && { message }),
    Advice: '',
    ...(debug && { duration_ms: tookMs }),
    ...(children.length > 0 && { children: children.map((child) => treeOf(child, debug)) }),
  };
}

function linesOf(
  { name, status, warnings, message, tookMs, children }: CheckResult,
  debug: boolean,
): readonly string[] {
  const title = `[ ${LABELS[status]} ] ${name}${debug ? ` (${tookMs} ms)` : ''}`;
  const messages = message === '' ? [] : message.split('\n');
  const texts = [...messages, ...warnings.map((text) => (messages.length > 0 ? `warning: ${text}` : text))];
  return [
    ...(texts.length === 1 ? [`${title}: ${texts[0]}`] : [title, ...texts.map((text) => `    ${text}`)]),
    ...children.flatMap((child) => linesOf(child, debug)).map((line) => `  ${line}`),
  ];
}
