/** A page loads only the style sheets that its files import, so a class of another page's sheet works only by luck. */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { test } from 'node:test';

const SOURCE = join(import.meta.dirname, '..');
const read = (file: string): string => readFileSync(join(SOURCE, file), 'utf8');

test('a file imports the sheet that defines its classes', () => {
  const sheets = globSync('**/*.css', { cwd: SOURCE }).map((file) => ({
    name: basename(file),
    isGlobal: file.startsWith('styles/'),
    classes: new Set(read(file).match(/(?<=\.)[a-z][\w-]*/g)),
  }));
  const missing: string[] = [];
  for (const file of globSync('**/*.tsx', { cwd: SOURCE })) {
    const text = read(file);
    for (const name of new Set(
      text
        .match(/(?<=className=(?:"|\{`))[^"`$]+/g)
        ?.join(' ')
        .split(' '),
    )) {
      const defining = sheets.filter(({ classes }) => classes.has(name));
      if (
        defining.length > 0 &&
        !defining.some((sheet) => sheet.isGlobal || text.includes(`/${sheet.name}';`))
      )
        missing.push(`${file}: .${name} is in ${defining.map((sheet) => sheet.name).join(', ')}`);
    }
  }
  assert.deepEqual(missing, []);
});
