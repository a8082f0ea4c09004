/** All that a plugin sends: its handshake, its log, its replies and its callbacks. */
import type { Schema } from '../../../api/src/protobuf.ts';
import type { Log } from '../../../core/src/base/env.ts';
import { runSync, UNPACED } from '../../../core/src/base/pace.ts';
import { PluginFailure } from '../../../core/src/base/plugins.ts';
import { Fault } from '../../../core/src/base/refusal.ts';
import { encode } from '../../../server/src/libraries/protobuf.ts';
import { callbacksOf } from '../../../server/src/plugins/callbacks.ts';
import { readHandshake } from '../../../server/src/plugins/handshake.ts';
import { Output } from '../../../server/src/plugins/output.ts';
import { memoryHost } from '../../../server/src/plugins/testing/host.ts';
import { DATABASE } from '../../../server/src/plugins/wire/database.ts';
import { BACKEND, readReply } from '../../../server/src/plugins/wire/logical.ts';
import { HEALTH, MULTIPLEXING, STDIO } from '../../../server/src/plugins/wire/process.ts';
import { readStruct, STRUCT, writeStruct } from '../../../server/src/plugins/wire/struct.ts';
import { readMessage, writeTime } from '../../../server/src/plugins/wire/values.ts';
import { formatLogLine } from '../../../server/src/process/log-line.ts';
import { repeated, seed, type Target, utf8Text } from './target.ts';

const LARGE_BYTES = 256 * 1024;
const JSON_TEXT = seed('{"a":[1.0,9007199254740993,null,{"b":"c"}]}');
const DOCUMENT = encode(STRUCT, writeStruct({ a: [1.5, null, true, { b: 'c' }] }));
const LEASE = { ttl: 10n ** 18n, issuedAt: writeTime(1) };
const ALIAS = { name: 'a', metadata: [{ key: 'k', value: 'v' }] };
const REPLY = encode(BACKEND.handle.reply, {
  response: {
    data: JSON_TEXT,
    secret: { lease: LEASE, internal: JSON_TEXT },
    auth: { lease: LEASE, policies: ['p'], alias: ALIAS, groupAliases: [ALIAS], tokenType: 1, numUses: 1n },
    wrapInfo: { ttl: 1n, createdAt: writeTime(0) },
    headers: [{ name: 'A', values: { texts: ['b'] } }],
  },
  error: { kind: 3, message: 'no', code: 400 },
});

const READERS: readonly ((bytes: Uint8Array) => unknown)[] = [
  (bytes) => runSync(readReply(readMessage(BACKEND.handle.reply, bytes))),
  (bytes) => readStruct(readMessage(DATABASE.initialize.reply, bytes).config),
  ...[...Object.values(BACKEND), HEALTH, MULTIPLEXING, STDIO].map(
    ({ reply }) =>
      (bytes: Uint8Array) =>
        readMessage<Schema>(reply, bytes),
  ),
];

const stored = new Map<string, Uint8Array>();
const CALLBACKS = Object.values(callbacksOf(memoryHost(stored), '2.0.1', () => UNPACED));

const LOG: Log = {
  named: () => LOG,
  write(level, message, fields = {}) {
    const entry = { time: 0, module: 'plugin', level, message, fields };
    if (formatLogLine('standard', entry).includes('\n') || '@module' in fields)
      throw new Error('a forged line');
  },
};

/** The first byte of an input chooses the method. */
const of = (method: number, bytes: Uint8Array) => Buffer.concat([Uint8Array.of(method), bytes]);
const field = (tag: number, bytes: Uint8Array) => encode({ bytes: [tag, 'bytes'] }, { bytes });
const isMalformed = (failure: unknown) => failure instanceof RangeError && /protobuf/.test(failure.message);
const nested = Array.from({ length: 2000 }).reduce<Uint8Array>(
  (inner) => field(1, field(2, field(5, inner))),
  DOCUMENT,
);

export const PLUGIN_TARGETS: readonly Target[] = [
  {
    name: 'plugin-reply',
    seeds: READERS.map((_, at) => of(at, at === 1 ? field(1, DOCUMENT) : REPLY)),
    dictionary: ['__proto__', 'null', '1e400', '[', '\n\0'],
    run: (input) => READERS[(input[0] ?? 0) % READERS.length]?.(input.subarray(1)),
    refuses: (failure) => failure instanceof PluginFailure || isMalformed(failure),
    inputBytesMax: 4096,
    cost: 2,
    large: [
      of(0, field(1, field(2, repeated('b\0', LARGE_BYTES)))),
      of(0, field(1, field(3, repeated('[', LARGE_BYTES)))),
      of(0, field(1, field(3, repeated('a', LARGE_BYTES, '{"a":"', '"}')))),
      of(1, field(1, nested)),
    ],
  },
  {
    name: 'plugin-callback',
    seeds: CALLBACKS.flatMap((_, at) =>
      [field(1, JSON_TEXT), field(1, field(1, seed('key'))), field(2, field(2, DOCUMENT))].map((bytes) =>
        of(at, bytes),
      ),
    ),
    dictionary: ['__proto__', '\x10\x7f', '\x18\x01'],
    run(input) {
      stored.clear();
      return CALLBACKS[(input[0] ?? 0) % CALLBACKS.length]?.(input.subarray(1));
    },
    refuses: (failure) => isMalformed(failure) || String(failure).includes('rotation manager'),
    inputBytesMax: 4096,
    cost: 2,
    large: [of(1, field(1, field(2, repeated('a', LARGE_BYTES)))), of(0, repeated('\n\0', LARGE_BYTES))],
  },
  {
    name: 'plugin-handshake',
    seeds: ['1|5|unix|/run/p/plugin1|grpc|', '1|4|unix|/run/p/plugin1|grpc|MIIBCjAA|true'].map(seed),
    dictionary: ['|', '/..', 'tcp', 'netrpc'],
    run(input) {
      const { socket } = readHandshake(utf8Text(input), 'backend', ['/run/p']);
      if (!/^\/run\/p\/\w[^/]*$/.test(socket)) throw new Error('a socket outside of the folder');
    },
    refuses: (failure) => failure instanceof Fault,
    inputBytesMax: 4096,
    cost: 4,
    large: [repeated('|', LARGE_BYTES), repeated('A', LARGE_BYTES, '1|5|unix|/run/p/a|grpc|')],
  },
  {
    name: 'plugin-log',
    seeds: ['{"@level":"warn","@message":"a\\nb","@module":"m","n":[1]}\n', '[INFO] a\npanic: b\n'].map(seed),
    dictionary: ['\n', '"@level":', '"@message":', '"__proto__":', 'null', '{}'],
    run(input) {
      const write = new Output(LOG, { now: () => 0, monotonic: () => 0 }).writer();
      write(input.subarray(0, input.length >> 1));
      write(input.subarray(input.length >> 1));
    },
    refuses: () => false,
    inputBytesMax: 4096,
    cost: 4,
    large: ['\n', 'a', '{"}\n'].map((piece) => repeated(piece, LARGE_BYTES)),
  },
];
