/** Every override says what it overrides and what can be lost, and docs/force.md names each override and each confirmation. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { ROOT } from './layers.ts';
import { loadSources } from './reference/pages.ts';

const OVERRIDE = /^(?:force|overwrite|suspend|keep.keys|change-seal|(?:without|accept)[-_].+|.+-force)$/;
const EXPLAINED = /Overrides .+ Risk: ./s;

const { commands, endpoints } = await loadSources();
const page = readFileSync(join(ROOT, 'docs/force.md'), 'utf8');
const [confirmations = '', overrides = ''] = page.split('## What each override does');

function assertExplained(place: string, name: string, text: string): void {
  assert.match(text, EXPLAINED, `${place} ${name}`);
  const last = place.split(/[ /]/).findLast((word) => !word.startsWith('{')) ?? '';
  const spelled = new RegExp(name.replace(/[-_]/g, '[-_]'));
  assert.ok(
    overrides.split('\n').some((line) => line.includes(last) && spelled.test(line)),
    `docs/force.md lacks ${place} ${name}`,
  );
}

test('each overriding flag is explained in its help and in the manual', () => {
  for (const command of commands)
    for (const [name, { usage }] of Object.entries(command.flags))
      if (OVERRIDE.test(name) || EXPLAINED.test(usage)) assertExplained(command.name, name, usage);
});

test('each overriding field and path is explained in the API and in the manual', () => {
  for (const { path, description, fields } of endpoints) {
    for (const segment of path.split('/'))
      if (OVERRIDE.test(segment)) assertExplained(path, segment, description);
    for (const [name, field] of Object.entries(fields))
      if (OVERRIDE.test(name)) assertExplained(path, name, field.description);
  }
});

test('the manual names each command that asks for confirmation', () => {
  for (const { name, flags } of commands)
    if ('yes' in flags)
      assert.match(confirmations, new RegExp(`\`[a-z ]*${name.split(' ').at(-1)}[ \`]`), name);
});
