/** docs/guide.md says what the command line does; tests/proof/hosts/guide-by-curl.test.ts runs its other half. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { blocksOf, followGuide, looksLike, PAGE } from './docs-guide.ts';

test('the page shows the set-up and the manual failover, both ways', () => {
  const blocks = blocksOf(PAGE);
  for (const way of ['command line', 'cURL'] as const) {
    const script = blocks.flatMap((block) => (block.way === way ? [block.script] : [])).join('\n');
    for (const step of ['primary/enable', 'secondary/enable', 'demote', 'promote', 'update-primary']) {
      assert.ok(script.includes(step), `${way}: ${step}`);
    }
  }
  assert.ok(blocks.filter((block) => block.output !== undefined).length >= 12);
  assert.ok(looksLike('a … c\nd', 'a b c  \nd\n'));
  assert.ok(!looksLike('a … c', 'a b\nc'));
  assert.ok(looksLike('…\nb\n…', 'a\n\na\nb'));
  assert.ok(!looksLike('…\nb\n…', 'a\nbc'));
  assert.ok(!looksLike('', 'a'));
});

test('the guide does what it says, by command line', async (t) =>
  void (await followGuide(t, 'command line')));
