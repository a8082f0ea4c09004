import assert from 'node:assert/strict';
import { test } from 'node:test';
import { childrenOf, commandNames, load, topLevel } from './commands/registry.ts';
import { commandHelp, rootHelp } from './help.ts';
import { SECTIONS } from './help-sections.ts';

/** Returns the command names as a program would parse them: the indented lines below Vault's headings. */
function namesIn(help: string): readonly string[] {
  const lists = help.match(/^(?:Sub|Common |Other )commands:\n(?:(?: .*)?\n)*/gm) ?? [];
  return lists.join('').match(/(?<=^ {4})[a-z-]+(?= {2})/gm) ?? [];
}

async function visible(names: readonly string[]): Promise<readonly string[]> {
  return (await Promise.all(names.map(load))).flatMap(({ name, hidden }) => (hidden ? [] : name)).sort();
}

test('help lists every command exactly once, and groups each long list', async () => {
  assert.deepEqual(namesIn(await rootHelp('holdfast')).toSorted(), await visible(topLevel()));
  for (const name of commandNames()) {
    const listed = namesIn(await commandHelp(await load(name), 'holdfast'));
    assert.deepEqual(listed.map((one) => `${name} ${one}`).sort(), await visible(childrenOf(name)));
    assert.ok(listed.length <= 8 || name in SECTIONS, name);
  }
});
