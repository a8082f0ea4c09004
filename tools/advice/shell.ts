/**
 * As much of a shell as the examples use. A real one would start the other programs that they name, and write to /etc.
 * Syntax that is not known here ends as an unknown program, and so fails the test.
 */

export type Variables = Record<string, string>;

export type Invocation = {
  readonly words: readonly string[];
  readonly env: Variables;
  readonly stdin: string | undefined;
  /** As it is written, with its comment. */
  readonly line: string;
};

export type Machine = {
  /** One that is not set stays in the command as `$name`. */
  readonly variables: Variables;
  read(file: string): Promise<string>;
  write(file: string, text: string): void;
  /** Runs a command, and returns its output. */
  execute(invocation: Invocation): Promise<string>;
};

const SUBSTITUTION = String.raw`[$<]\((?:[^()]|\([^()]*\))*\)|\$\{[^}]*\}`;
const QUOTED = String.raw`'[^']*'|"(?:\\.|${SUBSTITUTION}|[^"])*"`;
const TOKEN = new RegExp(
  String.raw`#.*|(?:${QUOTED}|${SUBSTITUTION}|(?!2>|&&)[^\s|;<>])+|<<<|2>&1|2?>>?|&&|\|\s*|[<;\n]`,
  'g',
);
const HERE_DOCUMENT = /<<-?'?(\w+)'?(.*)\n([\s\S]*?)^\1$/gm;

export async function runScript(machine: Machine, script: string): Promise<string> {
  const text = script
    .replaceAll('\\\n', ' ')
    .replace(
      HERE_DOCUMENT,
      (_all, _end, rest, body: string) => `<<< '${body.replaceAll("'", `'"'"'`)}'${rest}`,
    );
  let output = '';
  let piped: string | undefined;
  let tokens: string[] = [];
  for (const token of `${text}\n`.match(TOKEN) ?? []) {
    if (!/^(?:[|;\n]|&&)/.test(token)) {
      tokens.push(token);
      continue;
    }
    const printed = await runCommand(machine, tokens, piped);
    piped = token.startsWith('|') ? printed : undefined;
    if (piped === undefined) output += printed;
    tokens = [];
  }
  return output;
}

async function runCommand(
  machine: Machine,
  tokens: readonly string[],
  piped: string | undefined,
): Promise<string> {
  const rest = tokens.filter((token, at) => !/^#|^2>&1$/.test(token) && (at > 0 || token !== 'export'));
  if (rest.length === 0) return '';
  const line = tokens.join(' ');
  const words: string[] = [];
  const assigned: Variables = {};
  let stdin = piped;
  let target: string | undefined;
  const operand = () => expand(machine, rest.shift() ?? '');
  for (let token = rest.shift(); token !== undefined; token = rest.shift()) {
    const [, name, value = ''] = /^(\w+)=(.*)/s.exec(token) ?? [];
    if (name !== undefined && words.length === 0) assigned[name] = await expand(machine, value);
    else if (token === '<<<') stdin = await operand();
    else if (token === '<') stdin = await machine.read(await operand());
    else if (token.startsWith('>')) target = await operand();
    else if (token.startsWith('2>')) await operand();
    else words.push(await expand(machine, token));
  }
  if (words.length === 0) {
    Object.assign(machine.variables, assigned);
    return '';
  }
  const output = await (builtIn(machine, words, stdin) ??
    machine.execute({ words, env: { ...machine.variables, ...assigned }, stdin, line }));
  if (target === undefined) return output;
  machine.write(target, output);
  return '';
}

function builtIn(machine: Machine, [name, ...args]: readonly string[], stdin = '') {
  if (name === 'umask') return '';
  if (name === 'echo') return `${args.join(' ')}\n`;
  if (name === 'printf') return args[0]?.replaceAll('\\n', '\n');
  if (name === 'cat') return args[0] === undefined ? stdin : machine.read(args[0]);
  if (name === 'base64') return args[0] === '-d' ? atob(stdin) : btoa(stdin);
  return undefined;
}

async function expand(machine: Machine, word: string, isQuoted = false): Promise<string> {
  const special = new RegExp(String.raw`(${isQuoted ? '' : `${QUOTED}|`}${SUBSTITUTION}|\$\w+|\\["$\\])`);
  let text = '';
  for (const [at, part] of word.split(special).entries()) {
    const name = /\w+/.exec(part)?.[0] ?? '';
    if (at % 2 === 0) text += part;
    else if (part[0] === '\\') text += part[1];
    else if (part[0] === "'") text += part.slice(1, -1);
    else if (part[0] === '"') text += await expand(machine, part.slice(1, -1), true);
    else if (part[1] === '(') text += (await runScript(machine, part.slice(2, -1))).trimEnd();
    else if (!part.includes(':+')) text += machine.variables[name] ?? `$${name}`;
  }
  return text;
}
