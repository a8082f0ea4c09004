import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import {
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statfsSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { Log } from '@holdfast/core/base/env';
import { eventually } from '../../../tools/cluster/eventually.ts';
import { needRoot } from '../../../tools/need.ts';
import { parseConfig } from '../config/load.ts';
import type { SizeLimit } from '../config/size-limit.ts';
import { enoughBytes } from '../raft/member/disk-space.ts';
import { requireJournalSpace } from './journal.ts';
import { auditDevices } from './open-device.ts';
import { discardDevice } from './streams.ts';

const MIB = 1024 * 1024;
const SILENT: Log = { write: () => undefined, named: () => SILENT };

function disk(t: TestContext, mebibytes: number): string {
  needRoot('the test mounts a small file system');
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-audit-'));
  execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${mebibytes}m`, 'audit', folder]);
  t.after(() => {
    execFileSync('umount', ['--lazy', folder]);
    rmSync(folder, { recursive: true });
  });
  return folder;
}

async function deviceIn(t: TestContext, folder: string, limit: SizeLimit, dataFolder?: string) {
  const rotation = { limit, dataFolder, log: SILENT };
  const device = await auditDevices({ forbidden: [], rotation })('file', {
    file_path: join(folder, 'audit.log'),
  });
  t.after(() => device.close());
  let count = 0;
  const write = async (lines: number) => {
    for (let line = 0; line < lines; line++) await device.write(`${count++} `.padEnd(9999, 'x'));
  };
  const names = () =>
    readdirSync(folder)
      .filter((name) => name.startsWith('audit.log'))
      .sort();
  return {
    write,
    names,
    close: () => device.close(),
    // A file may be deleted in the background after it was listed.
    bytes: () =>
      names().reduce(
        (sum, name) => sum + (statSync(join(folder, name), { throwIfNoEntry: false })?.size ?? 0),
        0,
      ),
  };
}

const freeBytes = (folder: string) => statfsSync(folder).bavail * statfsSync(folder).bsize;

test('the files stay within the limit, and hold the newest lines whole and in order', async (t) => {
  const folder = disk(t, 8);
  writeFileSync(join(folder, 'audit.log.2.gz'), Buffer.alloc(MIB / 2));
  utimesSync(join(folder, 'audit.log.2.gz'), 1, 1);
  writeFileSync(join(folder, 'other.log.1'), 'kept');
  const { write, names, bytes, close } = await deviceIn(t, folder, { percent: 25 });
  for (let round = 0; round < 50; round++) {
    await write(10);
    assert.ok(bytes() <= 2 * MIB, `${bytes()} bytes`);
  }
  await close();
  const [current = '', ...rotated] = names();
  const lines = [...rotated, current].flatMap((name) =>
    readFileSync(join(folder, name), 'utf8').trimEnd().split('\n'),
  );
  assert.ok(lines.length > 170, `${lines.length} lines`);
  assert.deepEqual(
    lines,
    lines.map((_, at) => `${500 - lines.length + at} `.padEnd(9999, 'x')),
  );
  assert.equal(readFileSync(join(folder, 'other.log.1'), 'utf8'), 'kept');
});

test('beside the data it leaves space for writes: it deletes early, then fails, and recovers', async (t) => {
  const folder = disk(t, 140);
  const { write, names } = await deviceIn(t, folder, { bytes: 64 * MIB }, folder);
  await write(3000);
  assert.ok(freeBytes(folder) > enoughBytes(140 * MIB));
  // The deletion of the oldest file may be under way.
  const [, oldest, ...before] = names();
  writeFileSync(join(folder, 'data'), Buffer.alloc(40 * MIB));
  await eventually(
    () => write(1).then(() => '', String),
    (error) => /no space left on device/.test(error),
  );
  assert.deepEqual(
    names()
      .slice(1)
      .filter((name) => name !== oldest),
    before,
    'no file is deleted in vain',
  );
  rmSync(join(folder, 'data'));
  await write(1);
});

test('the entries of a quiet tenant outlast floods, restarts and the long lines of earlier releases', async (t) => {
  const folder = disk(t, 32);
  const entry = (tenant: string, length: number) =>
    `{"auth":{"granting_policies":[]},"request":{"namespace":{"id":"a","path":"${tenant}/"},"path":"${'x'.repeat(length)}"}}`;
  const quiet = [entry('bank', 1)];
  writeFileSync(join(folder, 'audit.log.1'), `${entry('shop', 9 * MIB)}\n${quiet[0]}\n`);
  for (let start = 0; start < 3; start++) {
    const rotation = { limit: { bytes: MIB }, dataFolder: undefined, log: SILENT };
    const device = await auditDevices({ forbidden: [], rotation })('file', {
      file_path: join(folder, 'audit.log'),
    });
    for (let line = 0; line < 300; line++) {
      await device.write(entry(['shop', 'blog', 'wiki'][line % 3] ?? '', 9000));
      if (line % 5 !== 0) continue;
      quiet.push(entry('bank', quiet.length + 1));
      await device.write(quiet.at(-1) ?? '');
    }
    await device.close();
  }
  const [current = '', ...rotated] = readdirSync(folder).sort();
  const lines = [...rotated, current].flatMap((name) =>
    readFileSync(join(folder, name), 'utf8').trimEnd().split('\n'),
  );
  assert.deepEqual(
    lines.filter((line) => JSON.parse(line).request.namespace.path === 'bank/'),
    quiet,
  );
  assert.ok(lines.join().length <= MIB && rotated.length < 24, `${rotated.length} files`);
});

test('a file that was moved away, or covered by a late mount, is opened again without a signal', async (t) => {
  const folder = disk(t, 8);
  const { write, names } = await deviceIn(t, folder, { bytes: 4 * MIB });
  await write(1);
  renameSync(join(folder, 'audit.log'), join(folder, 'moved'));
  await eventually(
    () => write(1).then(names),
    ({ length }) => length > 0,
  );
  assert.deepEqual(names(), ['audit.log']);
});

test('the journal takes no line while its disk is full', async (t) => {
  const folder = disk(t, 20);
  const device = requireJournalSpace(discardDevice(), folder);
  t.after(() => device.close());
  const outcome = () => device.write('line').then(() => 'written', String);
  assert.equal(await outcome(), 'written');
  writeFileSync(join(folder, 'filler'), Buffer.alloc(10 * MIB));
  await eventually(outcome, (text) => text.includes('no space left'));
  rmSync(join(folder, 'filler'));
  await eventually(outcome, (text) => text === 'written');
});

test('the limit is a size or a percentage, and the variable overrides it', () => {
  const parse = (value: string, variable: string) => {
    const text = `storage "inmem" {}\nlistener "tcp" { tls_disable = true }\naudit_log_max_size = ${value}`;
    return parseConfig([{ file: 'a.hcl', text }], { VAULT_AUDIT_LOG_MAX_SIZE: variable });
  };
  const limit = (value: string, variable = '') => parse(value, variable).auditLimit;
  assert.match(parse('"2GiB"', '80%').warnings.join(), /no effect: VAULT_AUDIT_LOG_MAX_SIZE overrides it/);
  assert.deepEqual(
    [limit('"2GiB"'), limit('2097152'), limit('"25 %"'), limit('0'), limit('"2GiB"', '80%')],
    [{ bytes: 2048 * MIB }, { bytes: 2 * MIB }, { percent: 25 }, undefined, { percent: 80 }],
  );
  for (const value of ['5', '"100%"', '"0%"', '"-1GB"', '"large"'])
    assert.throws(() => limit(value), /a\.hcl:3:\d+: "audit_log_max_size" must be/);
  assert.throws(() => limit('0', 'all'), /VAULT_AUDIT_LOG_MAX_SIZE must be/);
});
