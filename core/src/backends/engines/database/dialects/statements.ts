/**
 * Parses a role's SQL statements and fills in their placeholders. A value can never become SQL: it is escaped for the quotes
 * around its placeholder.
 */
import { fromBase64Lines, tryText } from '../../../../base/bytes.ts';
import { DatabaseFailure } from '../../../../base/databases.ts';
import { tryParseJson } from '../../../../base/json.ts';
import { badRequest } from '../../../../base/refusal.ts';

export type Values = { readonly name: string; readonly password?: string; readonly expiration?: number };

type Sql = 'postgresql' | 'mysql';

/** Placeholders as users write them in Go template style: also `{{ name }}`, `{{.Name}}` and `{{- name -}}`. */
const LOOSE_PLACEHOLDER = /\{\{-?\s{0,16}\.?([A-Za-z_]\w{0,63})\s{0,16}-?\}\}/g;
/** Matches a placeholder, but not a PostgreSQL array such as `{{1,2},{3,4}}`. */
const PLACEHOLDER = /\{\{[\s.-]{0,16}[A-Za-z_][^{},]{0,200}\}\}/g;

/** `{password}`, `${password}`, `{{password}`, `{{ $password }}`: each would become the password itself. */
const MISTYPED_PASSWORD = /\{[\s$."]{0,16}password[\s"]{0,16}\}/i;

/** The placeholders available in each kind of statement. */
export const PLACEHOLDERS = {
  creation: ['name', 'username', 'password', 'expiration'],
  renewal: ['name', 'username', 'expiration'],
  revocation: ['name', 'username'],
  rotation: ['name', 'username', 'password'],
} as const;

/** Comments, quoted parts, and placeholders outside of both. An open quote reaches to the end, which keeps this linear. */
const PARTS: Readonly<Record<Sql, RegExp>> = {
  postgresql:
    /--[^\n]*|\/\*.*?(?:\*\/|$)|\b[eE]'(?:[^'\\]|\\.|'')*'?|'[^']*'?|"[^"]*"?|(?<![\w$])(\$(?:[A-Za-z_]\w*)?\$).*?(?:\1|$)|\{\{[^{}]{1,200}\}\}/gs,
  mysql:
    /(?:--\s|#)[^\n]*|\/\*(?!M?!).*?(?:\*\/|$)|'(?:[^'\\]|\\.)*'?|"(?:[^"\\]|\\.)*"?|`[^`]*`?|\{\{[^{}]{1,200}\}\}/gs,
};

/** Unpacks statements, which clients send as plain text, as a JSON list, or as either in base64. */
export function unpacked(statements: readonly string[]): readonly string[] {
  return statements
    .map(decoded)
    .flatMap((statement) => jsonList(statement) ?? [statement])
    .map((statement) => withTidyPlaceholders(statement.trim()))
    .filter((statement) => /[^;\s]/.test(statement));
}

export function withTidyPlaceholders(template: string): string {
  return template.replace(LOOSE_PLACEHOLDER, (_all, name: string) => `{{${name.toLowerCase()}}}`);
}

/** Refusal 400 when the statements of `field` have a placeholder outside of a comment that would not be filled. */
export function checkPlaceholders(
  field: string,
  statements: readonly string[] | undefined,
  known: readonly string[],
): void {
  const names = known.map((name) => `{{${name}}}`);
  const all = unpacked(statements ?? []);
  if (known.includes('password') && !setsPassword(all) && all.some((one) => MISTYPED_PASSWORD.test(one)))
    throw badRequest(`${field}: write the placeholder of the password as {{password}}`);
  for (const statement of all) {
    // A role does not say which kind of database it is for, and each has comments that the other lacks.
    const [one = [], other = []] = Object.values(PARTS).map(
      (parts): readonly string[] =>
        statement.replace(parts, (part) => (isComment(part) ? '' : part)).match(PLACEHOLDER) ?? [],
    );
    const unknown = one.find((found) => !names.includes(found) && other.includes(found));
    if (unknown !== undefined)
      throw badRequest(`${field}: ${unfilled(unknown)}; there are ${names.join(', ')}`);
  }
}

export function setsPassword(statements: readonly string[]): boolean {
  return unpacked(statements).some((statement) => statement.includes('{{password}}'));
}

/** Fills in a Redis ACL rule, such as the key pattern `~{{name}}:*`. */
export function filledRule(rule: string, name: string): string {
  return rule.replace(PLACEHOLDER, (placeholder) => {
    if (!/^\{\{(?:user)?name\}\}$/.test(placeholder))
      throw new DatabaseFailure('refused', unfilled(placeholder));
    return name.replace(/[*?[\]\\]/g, '\\$&');
  });
}

/** Returns the statements to run, with their placeholders filled in. `builtIn` is used if the role has none. */
export function filled(
  sql: Sql,
  statements: readonly string[],
  values: Values,
  builtIn: readonly string[] = [],
): readonly string[] {
  const given = unpacked(statements);
  const texts = placeholders(values);
  return (given.length > 0 ? given : builtIn).map((statement) =>
    statement.replace(PARTS[sql], (part) =>
      isComment(part)
        ? part
        : part.replace(PLACEHOLDER, (placeholder) => {
            const value = texts.get(placeholder);
            if (value === undefined) throw new DatabaseFailure('refused', unfilled(placeholder));
            return escaped(sql, part, value) ?? unsafe(placeholder);
          }),
    ),
  );
}

function isComment(part: string): boolean {
  return /^[-#/]/.test(part);
}

function unfilled(placeholder: string): string {
  return `the placeholder ${placeholder.slice(0, 80)} has no value in these statements`;
}

function placeholders({ name, password, expiration }: Values): ReadonlyMap<string, string | undefined> {
  const date = expiration === undefined ? undefined : new Date(expiration).toISOString();
  return new Map([
    ['{{name}}', name],
    ['{{username}}', name],
    ['{{password}}', password],
    ['{{expiration}}', date && `${date.slice(0, 10)} ${date.slice(11, 19)}+0000`],
  ]);
}

/**
 * Escapes a value, or returns undefined if it is unsafe. A NUL is never safe. Outside quotes, and in a code body, whose quotes may
 * be nested, nothing can be escaped, so only a value without special characters is safe there.
 */
function escaped(sql: Sql, part: string, value: string): string | undefined {
  const opening = part.charAt(0);
  if (value.includes('\0')) return undefined;
  if (opening === '{') return /[^\p{L}\p{N}_.@-]|--/u.test(value) ? undefined : value;
  if (opening === '$') {
    const tag = part.slice(0, part.indexOf('$', 1) + 1);
    return /['"\\]/.test(value) || value.includes(tag) ? undefined : value;
  }
  const isEscapeString = opening.toLowerCase() === 'e';
  const quote = isEscapeString ? "'" : opening;
  const doubled = value.replaceAll(quote, quote + quote);
  return isEscapeString || (sql === 'mysql' && quote !== '`') ? doubled.replaceAll('\\', '\\\\') : doubled;
}

function unsafe(placeholder: string): never {
  throw new DatabaseFailure(
    'refused',
    `the value of ${placeholder} has characters that would change the statement: put ${placeholder} in quotes, outside of a $$ block`,
  );
}

/** Decodes a statement that was sent in base64, and returns any other unchanged. */
export function decoded(statement: string): string {
  const bytes = /^[A-Za-z0-9+/\r\n]{8,}(?:=[=\r\n]*)?$/.test(statement)
    ? fromBase64Lines(statement)
    : undefined;
  const plain = tryText(bytes) ?? '';
  return /[ "]/.test(plain) ? plain : statement;
}

function jsonList(statement: string): readonly string[] | undefined {
  if (!statement.trimStart().startsWith('[')) return undefined;
  const list = tryParseJson(statement);
  return Array.isArray(list) && list.every((entry) => typeof entry === 'string') ? list : undefined;
}
