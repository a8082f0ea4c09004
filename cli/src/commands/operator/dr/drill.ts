/** `operator dr drill`: rehearses a failover on an isolated copy of this DR secondary. */
import { writeFile } from 'node:fs/promises';
import type { SignedDrill } from '@holdfast/api/drill';
import { exactly } from '../../../arguments.ts';
import type { Client } from '../../../client/client.ts';
import { type BaseCall, command, type ExitCode } from '../../../command.ts';
import { Failure } from '../../../failure.ts';
import { fileCause } from '../../../input/file-cause.ts';
import { printResult } from '../../../output/print.ts';
import { isList, parseTree, type Tree } from '../../../output/tree.ts';
import { drillStatus, operationTokenFlag, withOperationToken, withTokenHint } from './drill/client.ts';
import { readJsonFile } from './drill/json-file.ts';
import { recordText } from './drill/print.ts';
import { type Programs, runPrograms } from './drill/programs.ts';
import { requestDrData, watch } from './long-work.ts';

/**
 * The server keeps the drill's copy this much longer than the `-exec` programs may run, so that their results can still be
 * reported.
 */
const REPORT_MS_MAX = 30_000;

export const drill = command({
  name: 'operator dr drill',
  synopsis: 'Rehearses a failover on an isolated copy of this DR secondary',
  help: `
Usage: {program} operator dr drill [options]

  Promotes an isolated copy of the DR secondary, measures the time until it
  serves requests (RTO), runs your checks against it, discards it and signs a
  drill record. The copy makes no outbound connections, and replication
  continues. The exit code is 2 if the drill fails.

      $ {program} operator dr drill -dr-token="$token"

  With a batch token in VAULT_TOKEN, such as the on-call token, omit -dr-token.

  Checks use your regular token. A check is a path to read, a file of
  requests, or a local program that runs with VAULT_ADDR set to the copy:

      $ {program} operator dr drill -dr-token="$token" \\
          -read=secret/data/app -exec=./smoke-test.sh -record=drill.json

  A file for -checks looks like this:

      [{"path": "secret/data/app", "expect": {"data.data.user": "app"}},
       {"path": "secret/data/payroll", "status": 403}]
`,
  flags: {
    ...operationTokenFlag,
    read: { kind: 'list', usage: 'API path that must be readable on the copy. May be given several times.' },
    checks: {
      kind: 'string',
      nonEmpty: true,
      usage: 'JSON file with requests and their expected responses.',
    },
    exec: {
      kind: 'list',
      usage:
        'Shell command that must exit with 0. It appears in the drill record. May be given several times.',
    },
    timeout: { kind: 'duration', default: 600_000, usage: 'Total timeout for all -exec commands.' },
    record: { kind: 'string', usage: 'Write the signed drill record to this file.' },
    cancel: { kind: 'bool', usage: 'Cancel the running drill.' },
  },
  output: ['format'],
  async run(call) {
    exactly(0, call.args);
    const { exec: commands, timeout } = call.flags;
    if (timeout <= 0) throw new Failure(1, '-timeout must be greater than 0');
    const checks = [
      ...call.flags.read.map((path) => ({ path })),
      ...(await checksIn(call, call.flags.checks)),
    ];
    const own = await call.connect();
    const client = await withOperationToken(own, call);
    if (call.flags.cancel) return cancel(call, client);
    const { token } = own.settings;
    const fields = {
      ...(checks.length > 0 && { checks, token }),
      ...(commands.length > 0 && { hold: `${timeout + REPORT_MS_MAX}ms` }),
    };
    const { id } = await withTokenHint(
      client,
      requestDrData<{ id: string }>(client, 'Error starting the drill', 'drill/start', fields),
    );
    await superviseDrill(call, client, { id, commands, token }, timeout);
    const signed = await requestDrData<SignedDrill>(client, 'Error reading the record', `drill/record/${id}`);
    printResult(call.terminal, signed, recordText(signed.record));
    if (call.flags.record !== '') await save(call.flags.record, signed);
    return signed.record.passed ? 0 : 2;
  },
});

async function checksIn(call: BaseCall, path: string): Promise<readonly Tree[]> {
  const checks = path === '' ? [] : await readJsonFile(call.host, path, parseTree);
  if (!isList(checks)) throw new Failure(1, `${path} must contain a JSON list of checks`);
  return checks;
}

/** Waits for the end of the drill, and runs the programs while it holds the copy. Ctrl-C cancels it. */
async function superviseDrill(
  call: BaseCall,
  client: Client,
  programs: Omit<Programs, 'signal'>,
  timeoutMs: number,
): Promise<void> {
  const { id } = programs;
  const interruption = new AbortController();
  const interrupt = () => interruption.abort();
  const running = async () => {
    const status = await drillStatus(client);
    return status.running?.id === id ? status.running : undefined;
  };
  process.once('SIGINT', interrupt).once('SIGTERM', interrupt);
  try {
    await watch(call.host, async () => {
      const now = await running();
      if (now === undefined || now.step === 'hold' || interruption.signal.aborted) return undefined;
      return now.step === 'copy' ? `Drill: copy ${now.percent}%` : `Drill: ${now.step}`;
    });
    if ((await running()) === undefined) return;
    const signal = AbortSignal.any([interruption.signal, AbortSignal.timeout(Math.ceil(timeoutMs))]);
    const results = await runPrograms(call.host, client, { ...programs, signal });
    if ((await running()) === undefined) return;
    await requestDrData(
      client,
      'Error ending the drill',
      'drill/finish',
      interruption.signal.aborted ? { id } : { id, results },
    );
  } finally {
    process.off('SIGINT', interrupt).off('SIGTERM', interrupt);
  }
}

async function cancel(call: BaseCall, client: Client): Promise<ExitCode> {
  const id = (await drillStatus(client)).running?.id ?? null;
  if (id !== null) await requestDrData(client, 'Error cancelling the drill', 'drill/finish', { id });
  const text = id === null ? 'No drill is running.' : `Success! Cancelled the drill ${id}.`;
  return printResult(call.terminal, { cancelled: id }, text);
}

async function save(path: string, signed: SignedDrill): Promise<void> {
  await writeFile(path, `${JSON.stringify(signed, undefined, 2)}\n`).catch((error: unknown) => {
    throw new Failure(
      1,
      `Error writing ${path}: ${fileCause(error)}. The drill record is also stored on the DR secondary.`,
    );
  });
}
