/** The demo's output: headings, commands with what they print, and the closing table of measurements. */

import type { AnyJson } from '../cluster/api.ts';
import { type CliResult, runCli } from '../cluster/cli.ts';
import type { ClusterNode } from '../cluster/node.ts';

const COLOUR = process.stdout.isTTY && process.env['NO_COLOR'] === undefined;
const paint = (code: string, text: string): string => (COLOUR ? `\u001b[${code}m${text}\u001b[0m` : text);

type CliOptions = {
  readonly token?: string;
  readonly stdin?: string;
  readonly env?: Readonly<Record<string, string>>;
  /** In the prompt; the name of the node by default. */
  readonly host?: string;
  /** Printed after the command, as a shell comment. */
  readonly comment?: string;
  /**
   * Which streams are printed; `stdout` by default. On stderr, Vault's replication endpoints warn of a brief outage,
   * which is of no use here, while `operator dr` commands show their plan.
   */
  readonly print?: 'nothing' | 'stdout' | 'both';
};

type Result = { readonly what: string; readonly value: string; readonly note: string };

export class Stage {
  readonly #results: Result[] = [];
  #scene = 0;

  /** Prints a heading. */
  scene(title: string): void {
    this.#scene += 1;
    console.log(`\n${paint('1;36', `== ${this.#scene}. ${title}`)}`);
  }

  say(text: string): void {
    console.log(paint('2', `   ${text}`));
  }

  /** Prints the command, runs it against `node` and prints its output. Throws when it fails. */
  async cli(node: ClusterNode, args: readonly string[], options: CliOptions = {}): Promise<CliResult> {
    const { token, stdin, comment, host = node.name, print = 'stdout' } = options;
    const command = `holdfast ${args.join(' ')}`;
    const remark = comment === undefined ? '' : paint('2', `   # ${comment}`);
    console.log(`${paint('33', `${host}$`)} ${command}${remark}`);
    // The CLI caches the addresses of clusters; they stay out of the user's own cache.
    const env = { ...node.clientEnv(token), XDG_CACHE_HOME: node.folder, ...options.env };
    const result = await runCli(args, { env, ...(stdin !== undefined && { stdin }) });
    const { status, stdout, stderr } = result;
    if (status !== 0) throw new Error(`"${command}" exited with ${status}:\n${stderr}${stdout}`);
    const text = { nothing: '', stdout, both: `${stderr}${stdout}` }[print].trimEnd();
    if (text !== '') console.log(text.replace(/^(?=.)/gm, '    '));
    return result;
  }

  /** Like `cli`, for a command with `-format=json`: prints no output, and returns it parsed. */
  async json(node: ClusterNode, args: readonly string[], options: CliOptions = {}): Promise<AnyJson> {
    return JSON.parse((await this.cli(node, args, { ...options, print: 'nothing' })).stdout);
  }

  /** Adds a row to the closing table. */
  record(what: string, value: string, note: string): void {
    this.#results.push({ what, value, note });
  }

  /** Runs `work` and records how long it took. */
  async measure(what: string, note: string, work: () => Promise<unknown>): Promise<void> {
    const started = performance.now();
    await work();
    this.record(what, `${((performance.now() - started) / 1000).toFixed(2)} s`, note);
  }

  /** Prints the closing table. */
  summary(): void {
    const width = (column: 'what' | 'value') => Math.max(...this.#results.map((row) => row[column].length));
    console.log(`\n${paint('1;36', '== Summary')}`);
    for (const { what, value, note } of this.#results) {
      console.log(`   ${what.padEnd(width('what'))}  ${value.padStart(width('value'))}  ${note}`);
    }
  }
}
