import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { flagGroups } from '@holdfast/cli/command';
import { anchorOf } from '../documents.ts';
import { ROOT } from '../layers.ts';
import { areaOf } from './areas.ts';
import { helpText } from './cli.ts';
import { endpointAt, exampleText } from './examples.ts';
import { FOLDER, prose, table } from './markdown.ts';
import { loadSources, referencePages } from './pages.ts';

const sources = await loadSources();
const pages = referencePages(sources);
const read = (path: string) => readFileSync(join(ROOT, path), 'utf8');
const textOf = (name: string) => pages.find(({ path }) => path === `${FOLDER}/${name}.md`)?.text ?? '';

test('every endpoint, operation, field, command and flag has a description', () => {
  const missing: string[] = [];
  const check = (what: string, text: string) => {
    if (!/\w/.test(text)) missing.push(what);
  };
  for (const { backend, path, synopsis, description, operations, fields } of sources.endpoints) {
    const at = `${backend} ${path}`;
    check(`${at}: synopsis`, synopsis);
    check(`${at}: description`, description);
    for (const [name, { summary }] of Object.entries(operations)) check(`${at}: ${name}`, summary);
    for (const [name, field] of Object.entries(fields)) check(`${at}: ${name}`, field.description);
  }
  for (const command of sources.commands) {
    check(`${command.name}: synopsis`, command.synopsis);
    check(`${command.name}: help`, command.help.replace(/^Usage:.*/m, ''));
    for (const [name, { usage }] of flagGroups(command).flatMap(([, flags]) => Object.entries(flags)))
      check(`${command.name} -${name}`, usage);
  }
  assert.deepEqual(missing, []);
});

test('merging sections loses no path or field', () => {
  const missing = sources.endpoints.flatMap((endpoint) => {
    const { name, mount } = areaOf(endpoint);
    const text = textOf(`api/${name}`);
    return [mount + endpoint.path, ...Object.keys(endpoint.fields)].filter(
      (word) => !text.includes(`\`${word}\``),
    );
  });
  assert.deepEqual(missing, []);
});

test('every recorded example is shown under the endpoint that serves it', () => {
  const at = (path: string) => endpointAt(path, sources.endpoints);
  assert.match(at('sys/mounts/pki/tune').path, /\/tune$/);
  assert.throws(() => at('sys/nothing'), /no endpoint/);
  assert.ok(sources.examples.length > 60);
  for (const example of sources.examples) {
    const endpoint = at(example.path);
    const { name, mount } = areaOf(endpoint);
    const section = textOf(`api/${name}`)
      .split('\n## ')
      .find((text) => text.includes(exampleText(example)));
    assert.ok(section?.includes(`\`${mount}${endpoint.path}\``), example.path);
  }
});

test('an unsupported field is marked only where Vault has it', () => {
  const sections = textOf('api/transit').split('\n## ');
  const at = (path: string) =>
    sections.find((text) => text.startsWith(`\`transit/${path}\``)) ?? assert.fail(path);
  assert.match(at('keys/{name}'), /`parameter_set`.*Unsupported/);
  assert.doesNotMatch(at('keys/{name}/trim'), /Unsupported/);
});

test('a field that its handler requires is marked, and comes first', () => {
  assert.match(textOf('api/kv-v2'), /\| `data` \| map .*\*\*Required\*\*.*\n\| `version` /);
});

test('no two sections of a page have the same anchor', () => {
  const repeated = pages.flatMap(({ text }) =>
    (text.match(/(?<=^## ).*/gm) ?? []).map(anchorOf).filter((anchor, at, all) => all.indexOf(anchor) < at),
  );
  assert.deepEqual(repeated, []);
});

test('every environment variable that the command line reads is listed', () => {
  const setByPrograms = ['COMP_LINE', 'COMP_POINT', 'HOLDFAST_ARGV0', 'PAM_USER', 'PATH', 'TERM'];
  const reads = /(?:\b(?:variable|whole|boolean)\([\w.]+,|\benv:) '([A-Z\d_]+)'|\benv\['([A-Z\d_]+)'\]/g;
  const names = globSync('cli/src/**/*.ts', { cwd: ROOT })
    .filter((path) => !/\.test\.ts$|\/testing\//.test(path))
    .flatMap((path) => [...read(path).matchAll(reads)].map(([, short, full]) => full ?? `VAULT_${short}`));
  assert.ok(names.includes('VAULT_CLIENT_TIMEOUT'));
  assert.deepEqual(
    names.filter((name) => !setByPrograms.includes(name) && !textOf('cli').includes(`\`${name}\``)),
    [],
  );
});

test('plain text keeps its meaning in Markdown', () => {
  assert.equal(prose('a/*\n  or <b>, `c/*`'), 'a/\\* or \\<b>, `c/*`');
  assert.equal(table(['A', 'B'], [['x|y', '']]), '| A |\n|---|\n| x\\|y |');
  assert.equal(
    helpText('\nUsage: {program} x\n\n  One\n  line:\n\n      $ a\n\n  0  ok\n  1  failed\n'),
    '```text\nUsage: holdfast x\n```\n\nOne line:\n\n```text\n$ a\n\n0  ok\n1  failed\n```',
  );
});
