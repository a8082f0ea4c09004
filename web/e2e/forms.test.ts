import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FORMS, filesWithFields } from './forms.ts';
import { SCREENS } from './screens.ts';

test('every file with fields is listed with the screens on which they are typed into', () => {
  const files = filesWithFields();
  assert.ok(files.length > 30, `${files.length} files were found`);
  assert.deepEqual(
    Object.keys(FORMS).sort(),
    files,
    'a new form needs a line in forms.ts (and a screen in screens.ts)',
  );
  const screens = new Set(SCREENS.map((screen) => screen.name));
  for (const [file, { screens: named }] of Object.entries(FORMS)) {
    for (const name of named) assert.ok(screens.has(name), `${file}: there is no screen ${name}`);
  }
});
