import assert from 'node:assert/strict';
import { Writable } from 'node:stream';
import { test } from 'node:test';
import { testEnv } from '@holdfast/core/base/testing/env';
import { createLog, gatedSink, type LogSink, streamSink } from './log.ts';
import { formatLogLine, type LogEntry, parseLogFormat, parseLogLevel, TEXT_LENGTH_MAX } from './log-line.ts';
import { REPEATS_LENGTH_MAX, REPEATS_REFILL_MS } from './log-repeats.ts';

const ENTRY: LogEntry = {
  time: Date.UTC(2024, 0, 2, 3, 4, 5, 6),
  level: 'info',
  module: 'core',
  message: 'vault is unsealed',
  fields: {},
};

function memorySink(): LogSink & { readonly lines: string[] } {
  const lines: string[] = [];
  const write = (line: string) => void lines.push(line);
  return { lines, write, mustWrite: async (line) => write(line) };
}

function openLog(level: LogEntry['level']) {
  const { clock } = testEnv();
  const sink = memorySink();
  return { clock, sink, log: createLog({ level, format: 'standard', clock, sinks: [sink] }) };
}

const withoutTime = (line: string) => line.slice(25);

test('standard lines look as Vault prints them', () => {
  for (const [entry, line] of [
    [{}, '2024-01-02T03:04:05.006Z [INFO]  core: vault is unsealed'],
    [{ level: 'trace' as const }, '2024-01-02T03:04:05.006Z [TRACE] core: vault is unsealed'],
    [{ level: 'debug' as const }, '2024-01-02T03:04:05.006Z [DEBUG] core: vault is unsealed'],
    [{ level: 'warn' as const }, '2024-01-02T03:04:05.006Z [WARN]  core: vault is unsealed'],
    [{ level: 'error' as const }, '2024-01-02T03:04:05.006Z [ERROR] core: vault is unsealed'],
    [{ module: '' }, '2024-01-02T03:04:05.006Z [INFO]  vault is unsealed'],
    [
      {
        fields: {
          count: 3,
          ok: true,
          path: 'secret/a',
          reason: 'not there',
          empty: '',
          quote: 'a"b\\c',
          eq: 'a=b',
        },
      },
      '2024-01-02T03:04:05.006Z [INFO]  core: vault is unsealed: count=3 ok=true path=secret/a reason="not there" empty="" quote="a\\"b\\\\c" eq="a=b"',
    ],
  ] as const) {
    assert.equal(formatLogLine('standard', { ...ENTRY, ...entry }), line);
  }
});

test('JSON lines have the fields of hclog', () => {
  const line = formatLogLine('json', { ...ENTRY, fields: { path: 'secret/a', count: 3 } });
  assert.deepEqual(JSON.parse(line), {
    '@level': 'info',
    '@message': 'vault is unsealed',
    '@module': 'core',
    '@timestamp': '2024-01-02T03:04:05.006000Z',
    path: 'secret/a',
    count: 3,
  });
  assert.equal(JSON.parse(formatLogLine('json', { ...ENTRY, module: '' }))['@module'], undefined);
});

test('nothing in a message or field can begin a second line or move the cursor', () => {
  for (const nasty of ['a\nb', 'a\r\nb', 'a\u0000b', 'a\u001b[31mb', 'a\u2028b', 'a\u0085b', 'a\tb']) {
    for (const format of ['standard', 'json'] as const) {
      const line = formatLogLine(format, { ...ENTRY, message: nasty, fields: { [nasty]: nasty } });
      // biome-ignore lint/suspicious/noControlCharactersInRegex: they are what must not be there
      assert.doesNotMatch(line, /[\u0000-\u001f]/, `${format} ${JSON.stringify(nasty)}`);
    }
    const line = formatLogLine('standard', { ...ENTRY, message: nasty, fields: { a: nasty } });
    assert.doesNotMatch(line, /[\u0080-\u009f\u2028\u2029]/);
  }
});

test('names of levels and formats are read with their aliases', () => {
  for (const [name, level] of [
    ['trace', 'trace'],
    ['DEBUG', 'debug'],
    [' info ', 'info'],
    ['notice', 'info'],
    ['', 'info'],
    ['warn', 'warn'],
    ['warning', 'warn'],
    ['err', 'error'],
    ['Error', 'error'],
    ['loud', undefined],
  ] as const) {
    assert.equal(parseLogLevel(name), level, name);
  }
  assert.deepEqual(['', 'standard', 'JSON', 'xml'].map(parseLogFormat), [
    'standard',
    'standard',
    'json',
    undefined,
  ]);
});

test('lines below the level are dropped, and the level can change while running', () => {
  const { sink, log } = openLog('warn');
  const core = log.named('core');
  core.write('info', 'one');
  core.write('warn', 'two');
  log.setLevel('trace');
  core.named('seal').write('trace', 'three');
  log.setLevel('error');
  core.write('warn', 'four');
  assert.equal(log.level(), 'error');
  assert.deepEqual(sink.lines.map(withoutTime), ['[WARN]  core: two', '[TRACE] core.seal: three']);
});

test('each subsystem has a level of its own when one is set, until all get another', () => {
  const { sink, log } = openLog('warn');
  const core = log.named('core');
  const link = log.named('replication').named('link');
  assert.deepEqual(log.levels(), { core: 'warn', replication: 'warn', 'replication.link': 'warn' });
  assert.equal(log.setLevelOf('core', 'debug'), true);
  assert.equal(log.setLevelOf('none', 'debug'), false);
  assert.deepEqual(log.levels(), { core: 'debug', replication: 'warn', 'replication.link': 'warn' });
  core.write('debug', 'one');
  link.write('debug', 'two');
  log.setLevel('error');
  core.write('warn', 'three');
  assert.deepEqual(log.levels(), { core: 'error', replication: 'error', 'replication.link': 'error' });
  assert.deepEqual(sink.lines.map(withoutTime), ['[DEBUG] core: one']);
});

test('a mandatory line needs one sink, regardless of the level and the gate', async () => {
  const { clock } = testEnv();
  const sink = memorySink();
  const full: LogSink = { write: () => undefined, mustWrite: () => Promise.reject(new Error('disk full')) };
  const log = (...sinks: LogSink[]) => createLog({ level: 'error', format: 'standard', clock, sinks });
  await log(full, gatedSink(sink)).mustWrite('audit', 'info', 'one', { path: 'sys/seal' });
  assert.deepEqual(sink.lines.map(withoutTime), ['[INFO]  audit: one: path=sys/seal']);
  await assert.rejects(log(full).mustWrite('audit', 'info', 'two'));
});

test('a gate buffers a bounded number of lines until it opens', () => {
  const behind = memorySink();
  const gate = gatedSink(behind);
  gate.write('a');
  gate.write('b');
  assert.deepEqual(behind.lines, []);
  gate.open();
  gate.write('c');
  assert.deepEqual(behind.lines, ['a', 'b', 'c']);

  const full = memorySink();
  const other = gatedSink(full);
  for (let i = 0; i < 1001; i++) other.write(`${i}`);
  assert.equal(full.lines.length, 1001);
});

test('lines that are not read are eventually dropped, and counted', async () => {
  const taken: string[] = [];
  let resume = (): void => undefined;
  const slow = new Writable({
    decodeStrings: false,
    write(line, _encoding, done) {
      taken.push(String(line).slice(0, 40));
      if (taken.length === 1) resume = done;
      else done();
    },
  });
  const sink = streamSink(slow);
  for (let i = 0; i < 30; i++) sink.write('x'.repeat(1024 * 1024));
  resume();
  await new Promise((resolve) => setImmediate(resolve));
  sink.write('last');
  await new Promise((resolve) => setImmediate(resolve));
  assert.ok(taken.length < 25);
  assert.match(taken.at(-2) ?? '', /^\.\.\. \d+ lines dropped/);
  assert.equal(taken.at(-1), 'last\n');
});

test('lines can be watched at a level and in a form of their own', () => {
  const { sink, log } = openLog('warn');
  const seen: Record<'standard' | 'json', string[]> = { standard: [], json: [] };
  const core = log.named('core');
  const unwatch = log.watch('debug', 'standard', (line) => void seen.standard.push(line));
  log.watch('error', 'json', (line) => void seen.json.push(line));
  core.write('trace', 'one');
  core.write('debug', 'two');
  core.write('error', 'three');
  unwatch();
  core.write('error', 'four');
  assert.deepEqual(seen.standard.map(withoutTime), ['[DEBUG] core: two', '[ERROR] core: three']);
  assert.deepEqual(
    seen.json.map((line) => JSON.parse(line)['@message']),
    ['three', 'four'],
  );
  assert.equal(sink.lines.length, 2);
});

test('a long message or field is cut off', () => {
  const long = 'x'.repeat(1_000_000);
  for (const format of ['standard', 'json'] as const) {
    const line = formatLogLine(format, { ...ENTRY, message: long, fields: { path: long, after: 'kept' } });
    assert.ok(line.length < 2 * TEXT_LENGTH_MAX + 200);
    assert.match(line, /x\[truncated\].*x\[truncated\].*kept/);
  }
});

test('a warning that repeats is throttled, says so, and hides no other', async () => {
  const { clock, sink, log } = openLog('info');
  for (let i = 0; i < 50_000; i++) log.write('warn', 'a login failed', { i });
  const { length } = sink.lines;
  assert.ok(sink.lines.join('').length < REPEATS_LENGTH_MAX + 200);
  assert.match(sink.lines.at(-1) ?? '', /throttled=true$/);
  log.write('error', 'the disk failed');
  await clock.advance(REPEATS_REFILL_MS);
  log.write('warn', 'a login failed');
  assert.deepEqual(
    sink.lines.slice(length).map((line) => line.slice(33)),
    ['the disk failed', `a login failed: omitted=${50_000 - length}`],
  );
});
