import assert from 'node:assert/strict';
import { test } from 'node:test';
import { familyOf } from './families.ts';

test('the proposed MySQL grant covers one database, or none', () => {
  const { creation } = familyOf('mysql-database-plugin');
  assert.match(creation('app_prod'), /GRANT SELECT ON `app\\_prod`\.\* TO/);
  assert.doesNotMatch(creation(''), /GRANT/);
});
