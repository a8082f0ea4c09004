import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readTrace } from './trace.ts';

const hex = (text: string) =>
  [...Buffer.from(text)].map((byte) => `\\x${byte.toString(16).padStart(2, '0')}`).join('');

test('a trace is read as the disk was used', () => {
  const lines = [
    `7 1.0 openat(AT_FDCWD, "${hex('/d/a.log')}", O_WRONLY|O_CREAT|O_TRUNC, 0644) = 5`,
    `7 2.0 write(5, "${hex('hello')}", 5) = 5`,
    `8 2.5 fdatasync(5 <unfinished ...>`,
    `7 2.6 write(5, "${hex('later')}", 5) = 5`,
    '8 3.0 <... fdatasync resumed>) = 0',
    `7 4.0 rename("${hex('/d/a.log')}", "${hex('/d/b.log')}") = 0`,
    `7 5.0 openat(AT_FDCWD, "${hex('/elsewhere/x')}", O_WRONLY|O_CREAT, 0644) = 6`,
    `7 6.0 write(6, "${hex('no')}", 2) = 2`,
    '7 7.0 fdatasync(6) = -1 EIO (Input/output error)',
  ];
  const { events } = readTrace([lines], '/d');
  assert.deepEqual(
    events.map((event) => (event.kind === 'sync' ? `sync ${event.file} begun ${event.begun}` : event.kind)),
    ['create', 'write', 'write', 'sync 0 begun 2', 'rename'],
  );
});

test('a descriptor that is opened again before its close has returned belongs to the new file', () => {
  const lines = [
    '8 1.0 close(5 <unfinished ...>',
    `7 2.0 openat(AT_FDCWD, "${hex('/d/index')}", O_WRONLY|O_CREAT, 0644) = 5`,
    '8 3.0 <... close resumed>) = 0',
    `7 4.0 write(5, "${hex('hello')}", 5) = 5`,
    '7 5.0 fsync(5) = 0',
  ];
  assert.deepEqual(
    readTrace([lines], '/d').events.map(({ kind }) => kind),
    ['create', 'write', 'sync'],
  );
});
