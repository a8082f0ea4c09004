/** The parsers of Vault's snapshots and storage. */
import { createHash } from 'node:crypto';
import { gzipSync } from 'node:zlib';
import { type Bytes, concat, EMPTY } from '../../../core/src/base/bytes.ts';
import { Refusal } from '../../../core/src/base/refusal.ts';
import { decompress } from '../../../core/src/convert/source/compression.ts';
import { Keyring, rootKeyIn } from '../../../core/src/convert/source/keyring.ts';
import { openSource } from '../../../core/src/convert/source/open.ts';
import { messageOf, PAIR, pairsOf, TIME, timeOf } from '../../../core/src/convert/source/protobuf.ts';
import { receiveSnapshot } from '../../../core/src/convert/source/snapshot.ts';
import { Unconvertible } from '../../../core/src/convert/source/storage.ts';
import { jsonOf, Stored } from '../../../core/src/convert/source/stored.ts';
import { SNAPPY_SAMPLE } from '../../../core/src/convert/source/testing/snappy-sample.ts';
import { memoryFile, TestVault } from '../../../core/src/convert/source/testing/vault.ts';
import type { ArchiveFile } from '../../../core/src/storage/archive/archive.ts';
import { encodeMessages, type Message, messagesIn } from '../../../core/src/storage/archive/message.ts';
import { TestKeyService } from '../../../core/src/storage/seal/testing/key-service.ts';
import { encode } from '../../../server/src/libraries/protobuf.ts';
import { valueInFile } from '../../../server/src/snapshot/file-storage.ts';
import { archiveFile } from '../../../server/src/snapshot/open.ts';
import { TAR_END, tarHeader, tarPadding } from '../../../server/src/snapshot/tar.ts';
import { systemEnv } from '../../../server/src/testing/system-env.ts';
import { latin1, repeated, seed, type Target } from './target.ts';

const LARGE_BYTES = 64 * 1024;
const env = systemEnv();
const KEY = env.entropy.bytes(32);
const MESSAGE = {
  name: [1, 'string'],
  time: [2, () => TIME],
  pairs: [3, () => PAIR, 'repeated'],
  flag: [4, 'bool'],
  other: [5, 'ignored'],
} as const;

const wrapper = new TestKeyService(env).wrapper();
const [shamir, team] = [new TestVault(env), new TestVault(env).put('namespaces/t/a', 'a')];
await shamir.addSealedNamespace('t', { path: 'team/' }, team);
const KEYS = { unsealKey: shamir.unsealKey, wrappers: [wrapper], namespaceKeys: [team.unsealKey] };
const STATES: Message[][] = [];
for (const vault of [shamir, new TestVault(env, { wrapper })])
  STATES.push(await Array.fromAsync(messagesIn((await vault.archive()).state)));
const ENTRIES = STATES.flatMap((state) => state.map((entry, at) => ({ state, entry, at })));

export const VAULT_TARGETS: readonly Target[] = [
  target({
    name: 'vault-archive',
    seeds: [tarOf(seed('state'))],
    dictionary: ['state.bin', 'meta.json', 'null', '9 size=5\n', '\0'.repeat(512)],
    async run(input) {
      const file = archiveFile(halves(gzipSync(input, { level: 0 })));
      return [await file.foreign?.(), await file.read((state) => Array.fromAsync(state))];
    },
    large: [tarOf(new Uint8Array(LARGE_BYTES)), concat(...Array(128).fill(tarHeader('a', 0, 0)))],
    cost: 10,
  }),
  target({
    name: 'vault-state',
    seeds: STATES.map(encodeMessages),
    dictionary: ['core/', 'namespaces/', '\n', '\x12', '\x18\x01'],
    run: readWhole,
    large: [encodeMessages([...(STATES[0] ?? []), { name: 'z', value: new Uint8Array(LARGE_BYTES) }])],
    cost: 5,
  }),
  target({
    // The first byte chooses the entry that the rest replaces, so that a mutation keeps the framing.
    name: 'vault-entry',
    seeds: ENTRIES.map(({ entry }, n) => concat(Uint8Array.of(n), entry.value)),
    dictionary: ['multiwrapvalue:1\0\0\0\0\x12', 'null', '1e9', '"type":', 's'],
    run(input) {
      const chosen = ENTRIES[(input[0] ?? 0) % ENTRIES.length];
      return (
        chosen &&
        readWhole(encodeMessages(chosen.state.with(chosen.at, { ...chosen.entry, value: input.subarray(1) })))
      );
    },
    large: [repeated('\x12\0', LARGE_BYTES, '\0multiwrapvalue:1\0\0\0\0')],
    cost: 10,
  }),
  target({
    name: 'vault-keyring',
    seeds: [`{"Keys":[{"Term":1,"Value":"${'A'.repeat(43)}="}],"RotationConfig":{}}`, '["AAAA"]'].map(seed),
    dictionary: ['null', '[]', '{}', '"Keys":'],
    run(input) {
      if (latin1(input).startsWith('[')) return rootKeyIn(Uint8Array.from(input));
      const nonce = KEY.subarray(0, 12);
      return Keyring.open(
        env.crypto,
        KEY,
        '',
        concat(seed('\0\0\0\x01\x01'), nonce, env.crypto.aeadKey(KEY).seal(nonce, input, EMPTY)),
      );
    },
    large: [repeated('{},', LARGE_BYTES, '{"Keys":[', '{}]}')],
    cost: 5,
  }),
  target({
    name: 'vault-packed',
    seeds: [concat(seed('S'), SNAPPY_SAMPLE), concat(seed('G'), gzipSync('{"entries":[]}'))],
    dictionary: ['sNaPpY', '\x01\x04\0\0'],
    run: (input) => decompress(env, input),
    large: [concat(seed('S'), ...Array(Math.ceil(LARGE_BYTES / SNAPPY_SAMPLE.length)).fill(SNAPPY_SAMPLE))],
  }),
  target({
    name: 'vault-protobuf',
    seeds: [
      encode(MESSAGE, {
        name: 'ü',
        time: { seconds: 2e9, nanos: 5 },
        pairs: [{ key: 'a', value: 'b' }],
        flag: true,
      }),
    ],
    dictionary: ['\x1a\0', '\x29', '\x2d', '__proto__'],
    run(input) {
      const { time, pairs } = messageOf(MESSAGE, input);
      return [new Date(timeOf(time) ?? 0).toISOString(), pairsOf(pairs)];
    },
    large: [repeated('\x1a\0', LARGE_BYTES)],
  }),
  target({
    name: 'vault-json',
    seeds: [
      seed('{"Value":"AAAA","t":"2026-01-01T00:00:00Z","o":[{"d":1,"l":["a"],"m":{"a":"b"}}],"z":{"a":0}}'),
    ],
    dictionary: ['null', '1e999', '{"a":', '"__proto__":'],
    run(input) {
      const value = valueInFile(latin1(input));
      const stored = new Stored(jsonOf(input));
      const inner = stored.objects('o').map((one) => [one.seconds('d'), one.texts('l'), one.pairs('m')]);
      return [value, inner, stored.bytes('Value'), stored.time('t'), stored.mustBeTaken()];
    },
    large: [
      repeated('AAAA', LARGE_BYTES, '{"Value":"', '"}'),
      seed(`${'{"a":'.repeat(12_000)}0${'}'.repeat(12_000)}`),
    ],
  }),
];

function target(own: Omit<Target, 'refuses' | 'inputBytesMax'>): Target {
  const refuses = (failure: unknown) =>
    failure instanceof Unconvertible || (failure instanceof Refusal && failure.status === 400);
  return { ...own, refuses, inputBytesMax: 16 * 1024 };
}

/** As file storage, so that no checksum stops a mutated state. */
async function readWhole(state: Bytes): Promise<unknown> {
  const file: ArchiveFile = {
    foreign: async () => ({ kind: 'files', bytes: state.length, index: 0, term: 0, takenAt: 0 }),
    read: async (take) => ({ taken: await take(halves(state)), sums: EMPTY, sealedSums: EMPTY }),
  };
  const source = await openSource(
    env,
    await receiveSnapshot({ env, edge: { scratchFile: memoryFile } }, file),
    KEYS,
  );
  return [await source.list(''), Array.from(source.scan(''), ({ value }) => value())];
}

async function* halves(bytes: Bytes): AsyncGenerator<Bytes> {
  yield* [bytes.subarray(0, bytes.length >> 1), bytes.subarray(bytes.length >> 1)];
}

function tarOf(state: Bytes): Bytes {
  const summed = { 'meta.json': seed('{"ID":"bolt-snapshot","Index":9,"Term":3}'), 'state.bin': state };
  const sums = Object.entries(summed).map(
    ([name, bytes]) => `${createHash('sha256').update(bytes).digest('hex')}  ${name}\n`,
  );
  const members = Object.entries({ ...summed, SHA256SUMS: seed(sums.join('')), 'SHA256SUMS.sealed': EMPTY });
  return concat(
    ...members.flatMap(([name, bytes]) => [
      tarHeader(name, bytes.length, 0),
      bytes,
      tarPadding(bytes.length),
    ]),
    TAR_END,
  );
}
