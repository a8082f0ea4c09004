/**
 * How a command is declared: one object below `commands/`. The short commands of a noun share `noun.ts`, and a long one has
 * `noun/verb.ts`. The registry lists the commands, and loads one only when it is run or its help is shown.
 */
import type { Client } from './client/client.ts';
import type { Flags, FlagValues } from './flags/flag.ts';
import { detailedFlag, fieldFlag, formatFlag, httpFlags, sharedDrTokenFlag } from './flags/standard-flags.ts';
import type { Host, Source } from './host.ts';
import type { Terminal } from './terminal.ts';

/** Exit codes: 0 done, 1 the command line or a local file is wrong, 2 the server refused (3 for "transit import"; "operator diagnose" and "pki health-check" have their own). */
export type ExitCode = 0 | 1 | 2 | 3 | 4 | 6;

export type Output = 'field' | 'format' | 'detailed';

/** The context passed to every command. */
export type BaseCall = {
  readonly host: Host;
  readonly terminal: Terminal;
  /** The name that the program was invoked by, for help and hints: `holdfast` or `vault`. */
  readonly program: string;
  readonly args: readonly string[];
  /** Names of the flags that were given on the command line. */
  readonly given: ReadonlySet<string>;
  /** The value of -field, '' when not given or not taken. */
  readonly field: string;
  readonly nonInteractive: boolean;
  /** What "-" reads in K=V data. Undefined with -non-interactive. */
  readonly stdin: Source | undefined;
  /** The client with the caller's token. Throws Failure. */
  connect(): Promise<Client>;
  /** A client without a token, unless the environment supplies one. Throws Failure. */
  connectWithoutToken(): Promise<Client>;
};

export type Call<F extends Flags> = BaseCall & { readonly flags: FlagValues<F> };

export type Command = {
  readonly name: string;
  readonly synopsis: string;
  /** Usage, prose and examples; `{program}` becomes the name we were called by. */
  readonly help: string;
  readonly flags: Flags;
  /** Title over `flags` in the help text. */
  readonly flagsTitle: string;
  readonly output: readonly Output[];
  /** -format=raw is understood (read only). */
  readonly raw: boolean;
  /** A group of commands: running it shows its help. */
  readonly group: boolean;
  /** Not listed in help. */
  readonly hidden: boolean;
  /** Arguments are handed over as they are: the command has its own flags (server). */
  readonly passthrough: boolean;
  /** The arguments after the flags are those of another program, with its own options (ssh). */
  readonly wraps: boolean;
  readonly flagErrorCode: ExitCode;
  run(call: Call<Flags>): Promise<ExitCode>;
};

type Declaration<F extends Flags> = {
  readonly name: string;
  readonly synopsis: string;
  readonly help: string;
  readonly flags?: F;
  readonly flagsTitle?: string;
  readonly output?: readonly Output[];
  readonly raw?: true;
  readonly hidden?: true;
  readonly passthrough?: true;
  readonly wraps?: true;
  readonly flagErrorCode?: ExitCode;
  /** Returning nothing means exit code 0. */
  run(call: Call<F>): Promise<ExitCode> | Promise<void>;
};

/** A command with flags whose values are typed after their declaration. */
export function command<const F extends Flags = Record<never, never>>(declared: Declaration<F>): Command {
  return {
    name: declared.name,
    synopsis: declared.synopsis,
    help: declared.help,
    flags: declared.flags ?? {},
    flagsTitle: declared.flagsTitle ?? 'Command Options',
    output: declared.output ?? [],
    raw: declared.raw ?? false,
    group: false,
    hidden: declared.hidden ?? false,
    passthrough: declared.passthrough ?? false,
    wraps: declared.wraps ?? false,
    flagErrorCode: declared.flagErrorCode ?? 1,
    // The parser gives every declared flag a value of its kind; the erased type cannot say so.
    run: async (call) => (await declared.run(call as Call<F>)) ?? 0,
  };
}

/** Declares a command group. Running it lists its subcommands. */
export function group(declared: {
  readonly name: string;
  readonly synopsis: string;
  readonly help: string;
}): Command {
  return { ...command({ ...declared, run: async () => 1 }), group: true };
}

/**
 * Every replication command takes -dr-token, and so does `operator raft snapshot save`. Unless the command declares the flag
 * itself, `connect` sends that token in place of the caller's.
 */
export function takesSharedDrToken({ name, flags, group }: Command): boolean {
  return !group && /^operator (?:dr |performance |raft snapshot save$)/.test(name) && !('dr-token' in flags);
}

/** The command's flags without those for HTTP and output. */
export function ownFlags(of: Command): Flags {
  return takesSharedDrToken(of) ? { ...of.flags, ...sharedDrTokenFlag } : of.flags;
}

/** All flags of a command in the groups in which its help lists them. */
export function flagGroups(of: Command): readonly (readonly [string, Flags])[] {
  if (of.group || of.passthrough) return [];
  const output: Flags = {
    ...(of.output.includes('detailed') ? detailedFlag : {}),
    ...(of.output.includes('field') ? fieldFlag : {}),
    ...(of.output.includes('format') ? formatFlag : {}),
  };
  const groups: (readonly [string, Flags])[] = [['HTTP Options', httpFlags]];
  if (Object.keys(output).length > 0) groups.push(['Output Options', output]);
  const own = ownFlags(of);
  if (Object.keys(own).length > 0) groups.push([of.flagsTitle, own]);
  return groups;
}
