/** Follows advice as a reader at a terminal would, through the real command line, and judges each command. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { ABSENT_COMMANDS } from '@holdfast/api/absent';
import { messageOf } from '@holdfast/api/values';
import { find, load } from '@holdfast/cli/commands/registry';
import { run } from '@holdfast/cli/run';
import { pretendedHost } from '@holdfast/cli/testing/pretended-host';
import { parseArguments } from '@holdfast/server/arguments';
import { planOf } from '../../bench/plan.ts';
import { ROOT } from '../layers.ts';
import { OPERATION_TOKEN, primary, SERVER_CA } from './clusters.ts';
import { ELSEWHERE, FINDINGS, MISTAKE } from './exceptions.ts';
import type { Advice } from './extract.ts';
import { browse } from './logins.ts';
import { answerTo, childToken, contentOf, operandsOf, withNames, withValues } from './placeholders.ts';
import { prepare, stateOf } from './preparations.ts';
import { type Invocation, runScript } from './shell.ts';
import { World } from './world.ts';

type Result = {
  readonly kind: 'succeeded' | 'finding' | 'unsupported' | 'not run' | 'failed';
  /** The output, the listed finding, the reason, or the error. */
  readonly text: string;
};

export type Outcome = Result & { readonly file: string; readonly line: string };

/** Stands for a space within a word, while a command is one string. */
const SPACE = '\u00a0';

/**
 * The blocks of a page run in order in one world, except that a block which operates on whole clusters has its own. An example or
 * mention runs once, however many files have it. This changes the working directory, so calls must not overlap.
 */
export async function followAll(advice: readonly Advice[]): Promise<readonly Outcome[]> {
  const outcomes: Outcome[] = [];
  const { blocks = [], lines = [] } = Object.groupBy(advice, ({ kind }) =>
    kind === 'block' ? 'blocks' : 'lines',
  );
  const pages = Map.groupBy(blocks, (one) =>
    / (?:operator|recover) |sys\/replication/.test(one.script) ? one : one.file,
  );
  for (const page of pages.values()) {
    await using world = new World();
    outcomes.push(...(await follow(world, page)));
  }
  const repeated = Map.groupBy(lines, ({ kind, script, onSecondary = false }) =>
    [script, onSecondary, kind === 'mention' && operandsOf(commandIn(script))].filter(Boolean).join(),
  );
  const distinct = [...repeated.values()].flatMap((same) => {
    const file = [...new Set(same.map((one) => one.file))].join(', ');
    return same.slice(0, 1).map((first) => ({ ...first, file }));
  });
  for (const alike of Map.groupBy(distinct, ({ script }) => stateOf(commandIn(script))).values())
    outcomes.push(...(await followSharing(alike)));
  return outcomes;
}

function commandIn(script: string): string {
  return script.replace(/^.*?holdfast /, '');
}

/** A world is expensive, so it serves until a role changes or a command fails. Only a failure in a new world counts. */
async function followSharing(advice: readonly Advice[]): Promise<readonly Outcome[]> {
  const outcomes: Outcome[] = [];
  for (let done = 0; done < advice.length;) {
    await using world = new World();
    for (const [earlier, one] of advice.slice(done).entries()) {
      const own = await follow(world, [one]);
      const hasFailed = own.some(({ kind }) => kind === 'failed');
      if (hasFailed && earlier > 0) break;
      outcomes.push(...own);
      done += 1;
      if (hasFailed || world.hasChangedRole) break;
    }
  }
  return outcomes;
}

async function follow(world: World, scripts: readonly Advice[]): Promise<readonly Outcome[]> {
  using directory = new DisposableStack();
  directory.adopt(process.cwd(), process.chdir);
  process.chdir(world.folder);
  const outcomes: Outcome[] = [];
  const variables: Record<string, string> = { HOME: '/home' };
  for (const advice of scripts) {
    const { file, script } = advice;
    const failed = (error: unknown): Result => ({ kind: 'failed', text: messageOf(error) });
    // Each block begins as the operator.
    delete variables['VAULT_TOKEN'];
    const work = runScript(
      {
        variables,
        read: async (name) => readFileSync(await provide(world, name, advice), 'utf8'),
        write: (name, text) => world.writeFile(name, text),
        async execute(invocation) {
          const result = await execute(world, advice, invocation).catch(failed);
          outcomes.push({ ...result, file, line: invocation.line });
          return result.kind === 'succeeded' ? result.text : '';
        },
      },
      script,
    );
    await world.settle(work).catch((error) => outcomes.push({ ...failed(error), file, line: script }));
  }
  return outcomes;
}

async function execute(world: World, advice: Advice, invocation: Invocation): Promise<Result> {
  const written = invocation.words
    .map((word) => word.replaceAll(' ', SPACE))
    .join(' ')
    .replace(/^kubectl exec .*? -- |^(?:\/opt\/\S+\/)?bin\//, '');
  const [program = '', ...args] = written.split(' ');
  const elsewhere = ELSEWHERE.find(({ pattern }) => pattern.test(written));
  if (elsewhere !== undefined) {
    if (program === 'holdfast' && args[0] === 'server') parseArguments(args.slice(1), {});
    if (program === 'npm') checkScript(args);
    return { kind: 'not run', text: `${elsewhere.why} (${elsewhere.runBy?.[0] ?? 'no test'})` };
  }
  if (program === 'curl') return curl(world, invocation.words);
  assert.ok(program === 'holdfast' || program === 'vault', `unknown program ${program}`);
  const command = withNames(args.join(' '));
  const isAbsent = ABSENT_COMMANDS.some(({ name }) => name === command) && advice.file === 'docs/clients.md';
  if (isAbsent) return unsupported(args);
  if (command === '‹lacking.name›') return { kind: 'not run', text: 'the message of an unsupported command' };
  return runProgram(
    world,
    advice,
    invocation,
    advice.kind === 'mention' ? await completed(command) : command,
  );
}

async function runProgram(
  world: World,
  advice: Advice,
  { env, stdin, line }: Invocation,
  command: string,
): Promise<Result> {
  for (const [, file = ''] of command.matchAll(
    /(?<=@|[ =,](?=[\w./-]+\.(?:pem|asc|hcl|sh|txt)\b))([\w./-]+)/g,
  ))
    await provide(world, file, advice);
  const onSecondary = advice.onSecondary === true || /# on (?:\w+ )+secondary/i.test(line);
  const site = await prepare(world, /(?<! -- .*) -h$/.test(command) ? '' : command, onSecondary);
  const filled = (await withValues(world, site, command)).replaceAll('$VAULT_ADDR', site.address);
  assert.ok(!/[…‹]|\$[a-z]/i.test(filled), `a placeholder has no value: ${filled}`);
  const args = filled
    .split(' ')
    .map((word) =>
      word.replaceAll(SPACE, ' ').replace(/(?<=^|^[\w-]+=@?|^@)\/.+/, (path) => world.pathOf(path)),
    );
  const source = command.startsWith('operator import') ? await world.once(primary) : undefined;
  // The root token cannot be renewed, and later commands still need it.
  const token = /^token (renew|revoke -self)/.test(command)
    ? (await childToken(world)).client_token
    : site.token;
  // These pages put the on-call token in VAULT_TOKEN. A secondary accepts an operation token in its place.
  const isOnCall =
    (command === 'operator dr drill' || (command === 'operator dr doctor' && onSecondary)) &&
    /^docs\/(runbook|incidents|drills)\.md$/.test(advice.file);
  const host = pretendedHost({
    homeDirectory: world.folder,
    env: {
      // That page says to set it.
      ...(advice.file.endsWith('dr/drills.tsx') && { HOLDFAST_DR_TOKEN: OPERATION_TOKEN }),
      ...env,
      VAULT_TOKEN: env['VAULT_TOKEN'] || (isOnCall ? OPERATION_TOKEN : token),
      HOME: world.folder,
      ...(command.startsWith('ssh ') && { PATH: world.pathOf('bin') }),
      // With these names the command does not look for the AWS credentials of this machine.
      AWS_ACCESS_KEY: 'ASIA1',
      AWS_SECRET_KEY: 'secret',
      VAULT_CACERT: site.address.startsWith('https:') ? world.pathOf(SERVER_CA) : '',
      VAULT_ADDR: site.address,
      VAULT_SOURCE_ADDR: source?.address ?? '',
      VAULT_SOURCE_TOKEN: source?.token ?? world.source.token.id,
    },
    ...(stdin !== undefined && {
      stdin: await (stdin.startsWith('‹') ? answerTo : withValues)(world, site, stdin),
    }),
    browser: (address) => void browse(world, address),
  });
  const lastLine = (text: string) => text.slice(text.lastIndexOf('\n') + 1);
  const terminal = {
    isTerminal: true,
    readAll: () => answerTo(world, site, command),
    // The prompt is written once reading has begun.
    readLine: () =>
      Promise.resolve().then(() => answerTo(world, site, lastLine(host.err()) || lastLine(host.out()))),
  };
  const role = site.vault.core.nodeState();
  const before = world.responses.length;
  const code = await run(stdin === undefined ? { ...host, stdin: terminal } : host, 'holdfast', args);
  world.hasChangedRole ||= role !== site.vault.core.nodeState();
  const responses = world.responses.slice(before);
  // With -field, the command line shows no warnings. "pki issue" sends all fields to two endpoints on purpose.
  const warnings = /^pki (re)?issue/.test(command)
    ? []
    : (responses.join().match(/"warnings":\[.*?"\]/g) ?? []);
  const said = `${host.err()} ${warnings} ${code === 0 ? '' : host.out()}`.replace(/\s+/g, ' ');
  const failed: Result = { kind: 'failed', text: `exit code ${code} on ${site.name}: ${said}` };
  if (MISTAKE.test(said)) return failed;
  if (code === 0) return { kind: 'succeeded', text: host.out() };
  const finding = FINDINGS.find(
    ([name, output]) => name.test(command) && output.test(host.out() + host.err()),
  );
  return finding ? { kind: 'finding', text: finding[1].source } : failed;
}

/** A sentence may name a group of commands, or a command without its operands. */
async function completed(command: string): Promise<string> {
  const name = find(command.split(' '));
  if (name === undefined || / [^-]/.test(command.slice(name.length))) return command;
  const operands = command === name && (await load(name)).group ? '-h' : operandsOf(command);
  return operands === undefined ? command : withNames(`${command} ${operands}`);
}

function checkScript([command = '', name = '', , ...args]: readonly string[]): void {
  if (command === 'install' || command === 'pack') return;
  const { scripts } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
  assert.ok(Object.hasOwn(scripts, command === 'run' ? name : command), 'no such script');
  if (name === 'bench')
    planOf(
      args.filter((arg) => arg !== 'NAME'),
      ROOT,
    );
}

/** The manual says that this command of Vault is missing. */
async function unsupported(args: readonly string[]): Promise<Result> {
  const host = pretendedHost({});
  await run(host, 'holdfast', args);
  return { kind: /not in Holdfast/.test(host.err()) ? 'unsupported' : 'failed', text: host.err() };
}

/** Sends the request that cURL would send. */
async function curl(world: World, words: readonly string[]): Promise<Result> {
  const option = (name: RegExp) => words.find((_, at) => name.test(words[at - 1] ?? ''));
  const path = /\/v1\/(\S+)/.exec(words.join(' '))?.[1] ?? assert.fail('no API path');
  const data = option(/^(?:-d|--data)$/);
  const site = await prepare(world, `curl ${path} ${data?.replaceAll('": ', '=')}`, false);
  const body = JSON.parse(await withValues(world, site, data ?? '{}'));
  const response = await fetch(`${site.address}/v1/${path}`, {
    method: option(/^(?:-X|--request)$/) ?? (data === undefined ? 'GET' : 'POST'),
    headers: /X-Vault-Token/i.test(words.join()) ? { 'x-vault-token': site.token } : {},
    body: data === undefined ? null : JSON.stringify(body),
  });
  const text = await response.text();
  return { kind: response.ok && !MISTAKE.test(text) ? 'succeeded' : 'failed', text };
}

/** Creates a file that the reader is expected to have. */
async function provide(world: World, file: string, { script }: Advice): Promise<string> {
  const path = world.pathOf(file);
  const content = existsSync(path) ? undefined : await contentOf(world, basename(file), script);
  if (content !== undefined) world.writeFile(file, content);
  return path;
}
