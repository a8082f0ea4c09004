/** The tables of docs/clients.md: the fields, commands, types and paths of Vault that Holdfast lacks. */
import assert from 'node:assert/strict';
import {
  ABSENT_AUTH_METHODS,
  ABSENT_COMMANDS,
  ABSENT_ENGINES,
  ABSENT_PATHS,
  ABSENT_SERVER_OPTIONS,
  type Absent,
} from '@holdfast/api/absent';
import type { BackendKind } from '@holdfast/api/backend-types';
import { originOf } from '@holdfast/api/known-plugins';
import { UNSUPPORTED_FIELDS } from '@holdfast/api/unsupported-fields';

const FIELD_ROWS = /(?<=\| paths \| fields \| kind \| why \|\n[|-]+\n)(?:\|.*\n)*/;
/** These tables end the page. */
const FEATURE_TABLES = /^\| command \| instead \|\n[\s\S]*/m;

export function withUnsupportedFields(page: string): string {
  const rows = UNSUPPORTED_FIELDS.map(({ at, names, kind, reason }) => {
    const paths = at === undefined ? 'all' : quoted(at.map((place) => place.replace(' ', '/')));
    return `| ${paths} | ${quoted(names.filter((name) => !name.includes('.')))} | ${kind} | ${reason} |\n`;
  });
  assert.match(page, FIELD_ROWS);
  return page.replace(FIELD_ROWS, () => rows.join(''));
}

export function withUnsupportedFeatures(page: string): string {
  const tables = [
    table('command', ABSENT_COMMANDS),
    table('secrets engine', withPlugins('secret', ABSENT_ENGINES)),
    table('auth method', withPlugins('auth', ABSENT_AUTH_METHODS)),
    table('option of "server"', ABSENT_SERVER_OPTIONS),
    table('path', ABSENT_PATHS),
  ];
  assert.match(page, FEATURE_TABLES);
  return page.replace(FEATURE_TABLES, () => `${tables.join('\n\n')}\n`);
}

/** Features with the same alternative share a row. */
function table(title: string, features: readonly Absent[]): string {
  const rows = [...Map.groupBy(features, ({ instead }) => instead)].map(
    ([instead, group]) => `| ${quoted(group.map(({ name }) => name))} | ${instead} |`,
  );
  return [`| ${title} | instead |`, '|---|---|', ...rows].join('\n');
}

function withPlugins(kind: BackendKind, features: readonly Absent[]): readonly Absent[] {
  return features.map(({ name, instead }) => ({
    name,
    instead: originOf({ kind, name })
      ? `[install its plugin](plugins.md), which the error names; or ${instead}`
      : instead,
  }));
}

function quoted(names: readonly string[]): string {
  return names.map((name) => `\`${name}\``).join(', ');
}
