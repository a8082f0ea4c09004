import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import {
  CORE_GROUPS,
  coreViolations,
  isTest,
  picture,
  ROOT,
  sourceOf,
  sourcesOf,
  violations,
  withPicture,
} from './layers.ts';

test('imports only point downwards', () => {
  assert.deepEqual(violations(), []);
});

test('an upward type import, a bypassed interface, a cycle within a layer and an unknown folder are each reported', () => {
  const check = (files: Record<string, string>) =>
    coreViolations(
      Object.entries(files).map(([path, text]) => sourceOf(`core/src/replication/${path}`, text)),
    ).map((sentence) => sentence.replaceAll('core/src/replication/', ''));
  const uses = (target: string) => `import type { T } from '${target}';`;
  assert.deepEqual(
    check({ 'top.ts': uses('./dr/a.ts'), 'dr/a.ts': uses('../link/b.ts'), 'link/b.ts': '' }),
    [],
  );
  assert.deepEqual(check({ 'link/a.ts': uses('../sync/b.ts') }), [
    'link/a.ts: imports sync/b.ts, which is not below it',
  ]);
  assert.deepEqual(check({ 'operations/a.ts': uses('../top.ts') }), [
    'operations/a.ts: imports top.ts, which is not below it',
  ]);
  assert.deepEqual(
    check({ 'dr/a.ts': uses('./x/b.ts'), 'dr/x/b.ts': uses('./c.ts'), 'dr/x/c.ts': uses('../a.ts') }),
    ['import cycle: dr/a.ts -> dr/x/b.ts -> dr/x/c.ts -> dr/a.ts'],
  );
  assert.deepEqual(
    check({ 'dr/testing/a.ts': uses('../../../node/b.ts'), 'dr/a.test.ts': uses('../../node/b.ts') }),
    ['dr/testing/a.ts: imports core/src/node/b.ts, which is not below it'],
  );
  assert.deepEqual(
    check({
      'performance/a.ts': uses('../dr/protection.ts'),
      'performance/x/b.ts': uses('../../dr/rows.ts'),
      'operations/c.ts': uses('../dr/rows.ts'),
    }),
    ['performance/x/b.ts: imports dr/rows.ts past dr/protection.ts'],
  );
  assert.deepEqual(check({ 'other/a.ts': '' }), [
    'other/a.ts: a new folder of core needs a row in tools/layers.ts',
  ]);
});

test('link and sync do not mention the concepts of DR', () => {
  const concept = /\bDR\b|_DR\b|successor|fenc(?:e|ing)|promot|demot|write lease|strand|failover|switchover/i;
  const shared = sourcesOf('core').filter(
    ({ path }) => /\/replication\/(?:link|sync)\//.test(path) && !isTest(path),
  );
  assert.ok(shared.length > 0);
  const mentions = shared.flatMap(({ path }) => {
    const found = concept.exec(readFileSync(join(ROOT, path), 'utf8'));
    return found === null ? [] : [`${path}: ${found[0]}`];
  });
  assert.deepEqual(mentions, []);
});

test('ARCHITECTURE.md links the design page of every group', () => {
  const map = readFileSync(join(ROOT, 'ARCHITECTURE.md'), 'utf8');
  assert.deepEqual(
    Object.keys(CORE_GROUPS).filter((name) => !map.includes(`(core/src/${name}/DESIGN.md)`)),
    [],
  );
});

test('the picture replaces the one in the page, and nothing else', () => {
  const page = '# A\n\n## The picture\n\n```\nold\n```\n\nprose\n\n```\nother\n```\n';
  assert.equal(withPicture(page), page.replace('old', picture('plain')));
  assert.equal(withPicture('# A page without\n'), '# A page without\n');
});
