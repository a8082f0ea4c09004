/** Runs a template for names or documents, with the functions that Vault documents. */
import { toBase64, toHex, utf8 } from '../../../base/bytes.ts';
import type { Crypto } from '../../../base/crypto.ts';
import { type Node, type Operand, parseTemplate, TemplateError, type Value } from './template-syntax.ts';

export type TemplateInput = {
  /** The variables, by name without the dot. */
  readonly variables: Readonly<Record<string, Value>>;
  /** Functions in addition to those of Go and Vault. */
  readonly functions?: Functions;
  /** The maximum length of the template and of each string that it produces. Defaults to the limit for names. */
  readonly lengthMax?: number;
  readonly now: number;
  readonly crypto: Crypto;
  readonly random: (length: number) => string;
  readonly uuid: () => string;
};

/** The maximum length of every intermediate string. No database accepts a name a tenth as long. */
const TEXT_LENGTH_MAX = 2048;
/** The length of all strings that a template uses and produces. It bounds the time and memory of one that repeats a long string. */
const TOTAL_LENGTH_MAX = 1024 * 1024;
const HASH_LENGTH = 8;

export type Functions = Readonly<Record<string, (...values: Value[]) => Value>>;

/** Renders a template. Throws TemplateError. */
export function render(source: string, input: TemplateInput): string {
  const functions = { ...GO_FUNCTIONS, ...vaultFunctions(() => input), ...input.functions };
  const { lengthMax = TEXT_LENGTH_MAX } = input;
  const variables = new Map(Object.entries(input.variables).map(([name, value]) => [`.${name}`, value]));
  const known = [...variables.keys()].join(', ').replace(/, (?=\S+$)/, ' and ');

  let total = 0;

  function evaluate(operand: Operand): Value {
    const value = resultOf(operand);
    total += String(value).length;
    return total <= TOTAL_LENGTH_MAX ? value : fail(`it processes more than ${TOTAL_LENGTH_MAX} characters`);
  }

  function resultOf(operand: Operand): Value {
    if (operand.kind === 'constant') return operand.value;
    const { name } = operand;
    if (operand.kind === 'variable')
      return variables.get(name) ?? fail(`${name} is unknown; there are ${known}`);
    const called = functionOf(functions, name, operand.operands.length);
    return bounded(called(...operand.operands.map(evaluate)), lengthMax);
  }

  function output(node: Node): string {
    const value = evaluate(node.operand);
    if (node.kind === 'print') return String(value);
    if (node.kind === 'if') return (value ? node.yes : node.no).map(output).join('');
    variables.set(node.name, value);
    return '';
  }

  return bounded(parseTemplate(source, lengthMax).map(output).join(''), lengthMax);
}

/** Throws TemplateError for any error, in any branch, that can be detected without variables. */
export function checkTemplate(source: string, lengthMax: number): void {
  const functions = { ...GO_FUNCTIONS, ...vaultFunctions(() => fail('a check calls no function')) };
  function checkOperand(operand: Operand): void {
    if (operand.kind !== 'call') return;
    functionOf(functions, operand.name, operand.operands.length);
    operand.operands.forEach(checkOperand);
  }
  function check(node: Node): void {
    checkOperand(node.operand);
    if (node.kind === 'if') [...node.yes, ...node.no].forEach(check);
  }
  parseTemplate(source, lengthMax).forEach(check);
}

function functionOf(functions: Functions, name: string, operands: number): Functions[string] {
  if (name === 'index') fail('index takes a field and constant keys, as in index .a "b" 0');
  const called =
    (Object.hasOwn(functions, name) && functions[name]) || fail(`function "${name}" not defined`);
  return operands < called.length ? fail(`wrong number of args for ${name}: want ${called.length}`) : called;
}

const GO_FUNCTIONS: Functions = {
  printf,
  print: (...values) => values.join(''),
  len: (text) => String(text).length,
  slice: (text, ...ends) => String(text).slice(...ends.map(Number)),
  not: (value) => !value,
  and: (first, ...more) => more.reduce((all, next) => all && next, first),
  or: (first, ...more) => more.reduce((any, next) => any || next, first),
  eq: (value, ...others) => others.includes(value),
  ne: (a, b) => a !== b,
  lt: (a, b) => a < b,
  le: (a, b) => a <= b,
  gt: (a, b) => a > b,
  ge: (a, b) => a >= b,
};

function vaultFunctions(input: () => TemplateInput): Functions {
  const sha256 = (text: Value) => toHex(input().crypto.sha256(utf8(String(text))));
  return {
    random: (length) => input().random(lengthOf(length)),
    uuid: () => input().uuid(),
    truncate: (length, text) => String(text).slice(0, lengthOf(length)),
    truncate_sha256(length, value) {
      const text = String(value);
      const kept = lengthOf(length, HASH_LENGTH + 1) - HASH_LENGTH;
      return text.length <= kept + HASH_LENGTH
        ? text
        : text.slice(0, kept) + sha256(text.slice(kept)).slice(0, HASH_LENGTH);
    },
    uppercase: (text) => String(text).toUpperCase(),
    lowercase: (text) => String(text).toLowerCase(),
    replace: (old, by, text) =>
      replaced(String(text), String(old), String(by), input().lengthMax ?? TEXT_LENGTH_MAX),
    sha256,
    base64: (text) => toBase64(utf8(String(text))),
    hex: (text) => toHex(utf8(String(text))),
    unix_time: () => String(Math.floor(input().now / 1000)),
    unix_time_millis: () => String(Math.floor(input().now)),
    timestamp: (layout) => goTime(String(layout), input().now),
  };
}

function replaced(text: string, old: string, by: string, lengthMax: number): string {
  let { length } = text;
  return text.replaceAll(old, () => {
    length += by.length - old.length;
    return by.length <= old.length || length <= lengthMax ? by : tooLong(lengthMax);
  });
}

function printf(format: Value, ...values: Value[]): string {
  return String(format).replace(
    /%([-0]?)(\d{0,3})(?:\.(\d+))?(.?)/g,
    (_all, flag: string, width: string, precision: string | undefined, verb: string) => {
      if (verb === '%') return verb;
      if (!/[sdvq]/.test(verb)) fail(`printf supports %s, %d, %v and %q, but not %${verb}`);
      // %q is used for Active Directory's unicodePwd, where Go's backslash escapes would change the password.
      if (verb === 'q') return `"${values.shift() ?? ''}"`;
      const text = String(values.shift() ?? `%!${verb}(MISSING)`).slice(
        0,
        Number(precision ?? TEXT_LENGTH_MAX),
      );
      return flag === '-' ? text.padEnd(Number(width)) : text.padStart(Number(width), flag || ' ');
    },
  );
}

function lengthOf(value: Value, least = 1): number {
  const fits = typeof value === 'number' && value >= least && value <= TEXT_LENGTH_MAX;
  return fits ? value : fail(`a length must be a number from ${least} to ${TEXT_LENGTH_MAX}`);
}

function bounded<T extends Value>(value: T, lengthMax: number): T {
  return String(value).length <= lengthMax ? value : tooLong(lengthMax);
}

function tooLong(lengthMax: number): never {
  return fail(`it produces more than ${lengthMax} characters`);
}

function fail(why: string): never {
  throw new TemplateError(why);
}

const MONTHS = 'January February March April May June July August September October November December';
const DAYS = 'Sunday Monday Tuesday Wednesday Thursday Friday Saturday';

const ELEMENT =
  /January|Jan|Monday|Mon|MST|2006|15|0[1-6]|_2(?!006)|[1-5]|PM|pm|[Z-]07(?::?00)?|\.(?:0+|9+)(?!\d)/g;

/** Formats a time in UTC with a Go layout, whose reference time is Monday, 2 January 2006, 15:04:05. */
function goTime(layout: string, time: number): string {
  const date = new Date(time);
  const [year = '', month = '', day = '', hour = '', minute = '', second = '', ms = ''] = date
    .toISOString()
    .split(/\D/);
  const January = MONTHS.split(' ')[date.getUTCMonth()] ?? '';
  const Monday = DAYS.split(' ')[date.getUTCDay()] ?? '';
  const PM = Number(hour) < 12 ? 'AM' : 'PM';
  const elements: Readonly<Record<string, string>> = {
    ...{ January, Jan: January.slice(0, 3), Monday, Mon: Monday.slice(0, 3), PM, pm: PM.toLowerCase() },
    ...{ 2006: year, '06': year.slice(2), '01': month, '02': day, _2: day.replace(/^0/, ' '), MST: 'UTC' },
    ...{ 15: hour, '03': String(Number(hour) % 12 || 12).padStart(2, '0'), '04': minute, '05': second },
  };
  return layout.replace(ELEMENT, (element) => {
    if (element.startsWith('Z')) return 'Z';
    if (element.startsWith('-')) return element.replace('-07', '+00');
    if (!element.startsWith('.')) return elements[element] ?? String(Number(elements[`0${element}`]));
    const fraction = `.${ms}000000`.slice(0, element.length);
    return element.endsWith('9') ? fraction.replace(/\.?0*$/, '') : fraction;
  });
}
