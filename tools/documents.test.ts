import assert from 'node:assert/strict';
import { globSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { allPages, brokenLinks, earlierReleasesIn, settingsOf, staleTexts } from './documents.ts';
import { ROOT } from './layers.ts';

const read = (path: string) => readFileSync(join(ROOT, path), 'utf8');

test('every link in the documents has a target', () => {
  const of = (text: string) => brokenLinks([{ path: 'docs/x.md', text }]).length;
  assert.equal(of('[a](../README.md)'), 0);
  assert.equal(of('[a](../README.md#try-it)'), 0);
  assert.equal(of('[a](../README.md#nothing)'), 1);
  assert.equal(of('# One\n[a](#one) [b](#two)'), 1);
  assert.equal(of('[a](missing.md)'), 1);
  assert.equal(of('`[a](missing.md)`'), 0);
  assert.deepEqual(brokenLinks(allPages()), []);
});

test('the manual quotes no text that the sources lack', () => {
  assert.deepEqual(staleTexts('- `this was removed long ago` (503): Wait.', ''), [
    'this was removed long ago',
  ]);
  const sources = globSync(['{core,server}/src/**/*.ts', 'api/src/who-serves.ts'], { cwd: ROOT })
    .filter((path) => !/\.test\.ts$|\/testing\//.test(path))
    .map((path) => read(path).replace(/\\'/g, "'"))
    .join('\n');
  assert.deepEqual(staleTexts(read('docs/errors.md'), sources), []);
});

test('in the manual, only the upgrade page names an earlier release', () => {
  const sample = 'Since 0.1.0 and 0.1.x, but not 0.2.0, 0.1 s, 10.0.1.0 or `format 0.1.0`.';
  assert.deepEqual(earlierReleasesIn(sample, '## 0.2.0\n\n## 0.1.0\n'), ['0.1.0', '0.1.x']);
  const changelog = read('CHANGELOG.md');
  const found = allPages()
    .filter(({ path }) => /^(?:README|SECURITY|docs\/(?!upgrading))/.test(path))
    .flatMap(({ path, text }) => earlierReleasesIn(text, changelog).map((version) => `${path}: ${version}`));
  assert.deepEqual(found, [], 'describe the present here, and the earlier release in docs/upgrading.md');
});

test('the seven pages that every operator reads have at most 10,500 words', () => {
  const pages = ['concepts', 'install', 'deploy', 'monitoring', 'backup', 'failover', 'runbook'];
  const words = pages.flatMap((page) => read(`docs/${page}.md`).match(/\S+/g) ?? []).length;
  assert.ok(words <= 10_500, `${words} words: move details to a reference page`);
});

/** The repository's files, without those that .gitignore names. */
function ownFiles(): readonly string[] {
  const ignored = read('.gitignore').match(/\S+/g) ?? [];
  const exclude = ignored.map((line) =>
    (line.startsWith('/') ? line.slice(1) : `**/${line}`).replace(/\/$/, ''),
  );
  const paths = globSync(['**/*', '{.ci,.github}/**/*'], { cwd: ROOT, exclude });
  return paths.filter((path) => statSync(join(ROOT, path)).isFile());
}

test('nothing names the machine it was written on', () => {
  const home = new RegExp(['(?:^|[\\s"\'`(=])/(?:ho', 'me|Us', 'ers|wo', 'rk)/(?!vault\\b)'].join(''), 'm');
  assert.match('see /wo' + 'rk/x', home);
  const found = ownFiles().filter((path) => {
    const text = read(path);
    return !text.includes('\0') && home.test(text);
  });
  assert.deepEqual(found, []);
});

test('the lock file names no registry, so that every client takes its own', () => {
  const lock = JSON.parse(read('package-lock.json')) as {
    packages: Readonly<Record<string, { resolved?: string; link?: boolean }>>;
  };
  const hosts = Object.entries(lock.packages).filter(([, { resolved }]) => /^[a-z+]+:/.test(resolved ?? ''));
  assert.deepEqual(hosts, []);
  assert.match(read('.npmrc'), /^omit-lockfile-registry-resolved=true$/m);
  assert.doesNotMatch(read('.npmrc'), /registry=/);
});

test('every dependency has a row in the table of dependencies', () => {
  const page = read('docs/decisions/dependencies.md');
  const names = globSync('{.,*}/package.json', { cwd: ROOT }).flatMap((path) =>
    Object.entries(JSON.parse(read(path)) as Record<string, object>).flatMap(([key, named]) =>
      /^(?:d|devD)ependencies$/.test(key) ? Object.keys(named) : [],
    ),
  );
  assert.ok(names.includes('classic-level'));
  assert.deepEqual(
    names.filter((name) => !/^@(?:holdfast|types)\//.test(name) && !page.includes(`\`${name}\``)),
    [],
    'compare a new dependency with the best alternative in docs/decisions/dependencies.md',
  );
});

test('every setting of a server is in the page about them', () => {
  const source = "reader.bool('ui');\nconst IGNORED: Readonly<Record<string, string>> = {\n  old: 'x',\n};";
  assert.deepEqual(settingsOf(source), ['ui', 'old']);
  const page = read('docs/configuration.md');
  const families = [...page.matchAll(/`(\w+_)\*`/g)].map((found) => found[1] as string);
  const missing: string[] = [];
  let count = 0;
  for (const path of globSync('server/src/config/*.ts', { cwd: ROOT }).filter(
    (name) => !name.includes('.test.'),
  )) {
    // Metrics that are not there: the page says so of all of them.
    const summed = path.endsWith('/telemetry-stanza.ts');
    for (const name of settingsOf(read(path))) {
      count += 1;
      const known =
        new RegExp(`\\b${name}\\b`).test(page) || families.some((family) => name.startsWith(family));
      if (!known && !summed) missing.push(`${path}: ${name}`);
    }
  }
  assert.ok(count > 100, `${count} settings`);
  assert.deepEqual(missing, []);
});
