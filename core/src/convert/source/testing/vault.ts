/** Writes storage and snapshots as Vault does, from plaintext entries. */
import { encode } from '../../../../../server/src/libraries/protobuf.ts';
import type { ScratchFile } from '../../../backup/deps.ts';
import { assert } from '../../../base/assert.ts';
import { type Bytes, concat, EMPTY, toBase64, toHex, utf8 } from '../../../base/bytes.ts';
import type { AeadKey } from '../../../base/crypto.ts';
import type { Env } from '../../../base/env.ts';
import { createScope } from '../../../base/scope.ts';
import type { Archive, ArchiveFile } from '../../../storage/archive/archive.ts';
import { encodeMessages, type Message } from '../../../storage/archive/message.ts';
import { compareKeys } from '../../../storage/engine/key-order.ts';
import type { KeyWrapper } from '../../../storage/seal/key-wrapper.ts';
import { split } from '../../../storage/seal/shamir/split.ts';
import { BLOB } from '../blob.ts';
import { openSource } from '../open.ts';
import type { OpenSource } from '../open-source.ts';
import { receiveSnapshot } from '../snapshot.ts';

type Value = Bytes | string | object;
/** In key order. They are streamed, and encrypted under the first term: the same entry has the same ciphertext in each snapshot. */
type Bulk = Iterable<readonly [key: string, value: Value]>;
type Options = { readonly shares?: number; readonly threshold?: number; readonly wrapper?: KeyWrapper };

const PIECE_ENTRIES = 256;

export class TestVault {
  /** Under an auto seal, the recovery keys and what they combine to. */
  shares: readonly Bytes[] = [];
  unsealKey: Bytes = EMPTY;
  index = 1;
  rotationConfig: object | undefined;
  /** The entries as they are stored. They override those of the seal, and undefined removes one. */
  readonly raw = new Map<string, Bytes | undefined>();
  readonly #env: Env;
  readonly #terms: { readonly bytes: Bytes; readonly key: AeadKey }[] = [];
  #options: Options;

  constructor(env: Env, options: Options = {}) {
    this.#env = env;
    this.#options = options;
    this.rotate();
    this.rekey();
    this.put('sys/token/salt', toHex(env.entropy.bytes(18)));
  }

  put(key: string, value: Value, version: 1 | 2 = 2): this {
    this.raw.set(key, this.#encrypt(key, value, this.#terms.length, version));
    this.index += 1;
    return this;
  }

  delete(key: string): void {
    this.raw.set(key, undefined);
    this.index += 1;
  }

  rotate(): void {
    const bytes = this.#env.entropy.bytes(32);
    this.#terms.push({ bytes, key: this.#env.crypto.aeadKey(bytes) });
    this.index += 1;
  }

  rekey(options: Options = {}): void {
    this.#options = { ...this.#options, ...options };
    const { secret_shares, secret_threshold } = this.#config();
    this.unsealKey = this.#env.entropy.bytes(32);
    this.shares =
      secret_shares === 1
        ? [Uint8Array.from(this.unsealKey)]
        : split(this.#env.entropy, this.unsealKey, secret_shares, secret_threshold);
    this.index += 1;
  }

  /** Adds a namespace of OpenBao whose seal and entries are those of `inner`, which has written them below its prefix. */
  async addSealedNamespace(uuid: string, entry: object, inner: TestVault, parentPrefix = ''): Promise<void> {
    const prefix = `namespaces/${uuid}/`;
    for (const [key, value] of [...inner.#sealEntries(await inner.#sealer(), prefix), ...inner.raw])
      if (key.startsWith('namespaces/')) this.raw.set(key, value);
    this.put(`${prefix}core/seal-config`, inner.#config()).put(
      `${parentPrefix}core/namespaces/${uuid}`,
      entry,
    );
  }

  /** Returns an archive for `packSnapshot` with the ID `bolt-snapshot`. Later writes are not in it. */
  async archive(bulk: Bulk = []): Promise<Archive> {
    const seal = await this.#sealer();
    const own = [...new Map([...this.#sealEntries(seal, ''), ...this.raw])].sort(([a], [b]) =>
      compareKeys(b, a),
    );
    const summary = { index: this.index, term: 1 };
    return {
      state: { [Symbol.asyncIterator]: () => this.#state([...own], bulk) },
      summary: () => summary,
      seal,
    };
  }

  /** Returns the snapshot as a file, whose `bytes` leave out `bulk`. */
  async file(bulk: Bulk = []): Promise<ArchiveFile> {
    const { state, summary, seal } = await this.archive(bulk);
    const { index, term } = summary();
    const bytes = [...this.raw].reduce((sum, [key, value]) => sum + key.length + (value?.length ?? 0), 0);
    const [takenAt, sums] = [this.#env.clock.now(), [`${index}  meta.json\n`, `${index}  state.bin\n`]];
    return {
      foreign: async () => ({ kind: 'raft', bytes, index, term, takenAt }),
      read: async (take) => ({
        taken: await take(state),
        sums: utf8(sums.join('')),
        sealedSums: seal(utf8(sums.toReversed().join(''))),
      }),
    };
  }

  async open(): Promise<OpenSource> {
    const { wrapper } = this.#options;
    const snapshot = await receiveSnapshot(
      { env: this.#env, edge: { scratchFile: memoryFile } },
      await this.file(),
    );
    return openSource(this.#env, snapshot, { unsealKey: this.unsealKey, wrappers: wrapper && [wrapper] });
  }

  /** `own` is in descending order, and overrides `bulk`. */
  async *#state(own: (readonly [string, Bytes | undefined])[], bulk: Bulk): AsyncGenerator<Bytes> {
    const piece: Message[] = [];
    const takeOwn = () => {
      const [name = '', value] = own.pop() ?? [];
      if (value !== undefined) piece.push({ name, value });
      return name;
    };
    for (const [name, value] of bulk) {
      let taken = '';
      while (own.length > 0 && compareKeys(own.at(-1)?.[0] ?? '', name) <= 0) taken = takeOwn();
      if (taken !== name)
        piece.push({
          name,
          value: this.#encrypt(name, value, 1, 2, this.#env.crypto.sha256(utf8(name)).subarray(0, 12)),
        });
      if (piece.length >= PIECE_ENTRIES) yield encodeMessages(piece.splice(0));
    }
    while (own.length > 0) takeOwn();
    yield encodeMessages(piece);
  }

  #config() {
    const { shares = 3, threshold = Math.min(shares, 2) } = this.#options;
    return { type: 'shamir', secret_shares: shares, secret_threshold: threshold };
  }

  #sealEntries(seal: Archive['seal'], prefix: string): (readonly [string, Bytes])[] {
    const { crypto, entropy } = this.#env;
    const { wrapper } = this.#options;
    const [rootKey, nonce] = [entropy.bytes(32), entropy.bytes(12)];
    const Keys = this.#terms.map(({ bytes }, at) => ({ Term: at + 1, Version: 1, Value: toBase64(bytes) }));
    const keyring = crypto
      .aeadKey(rootKey)
      .seal(
        nonce,
        bytesOf({ MasterKey: toBase64(rootKey), Keys, RotationConfig: this.rotationConfig }),
        utf8(`${prefix}core/keyring`),
      );
    const entries = {
      'core/keyring': concat(Uint8Array.of(0, 0, 0, 1, 2), nonce, keyring),
      'core/hsm/barrier-unseal-keys': seal(bytesOf([toBase64(rootKey)])),
      'core/seal-config': bytesOf(
        wrapper ? { type: wrapper.type, secret_shares: 1, secret_threshold: 1 } : this.#config(),
      ),
      ...(wrapper && {
        'core/recovery-config': bytesOf(this.#config()),
        'core/recovery-key': seal(this.unsealKey),
      }),
    };
    return Object.entries(entries).map(([key, value]) => [prefix + key, value]);
  }

  /** An auto seal wraps a data key, as those of the clouds do. */
  async #sealer(): Promise<Archive['seal']> {
    const { crypto, entropy } = this.#env;
    const { wrapper } = this.#options;
    const key = wrapper ? entropy.bytes(32) : this.unsealKey;
    const wrapped = await wrapper?.wrap(key, createScope().signal);
    return (plaintext) => {
      const iv = entropy.bytes(12);
      const ciphertext = crypto.aeadKey(key).seal(iv, plaintext, EMPTY);
      if (wrapped === undefined) return encode(BLOB, { ciphertext: concat(iv, ciphertext) });
      return encode(BLOB, { ciphertext, iv, keyInfo: { keyId: wrapped.keyId, dataKey: wrapped.ciphertext } });
    };
  }

  #encrypt(
    name: string,
    value: Value,
    term: number,
    version: number,
    nonce = this.#env.entropy.bytes(12),
  ): Bytes {
    const sealed = this.#terms[term - 1]?.key.seal(nonce, bytesOf(value), version === 2 ? utf8(name) : EMPTY);
    return concat(Uint8Array.of(0, 0, term >> 8, term, version), nonce, sealed ?? EMPTY);
  }
}

/** Returns an in-memory file for `BackupEdge.scratchFile`. */
export async function memoryFile(): Promise<ScratchFile> {
  let content = EMPTY;
  return {
    async append(parts) {
      content = concat(content, ...parts);
    },
    read(offset, length) {
      assert(offset + length <= content.length, 'a discarded scratch file is not read');
      return content.slice(offset, offset + length);
    },
    async discard() {
      content = EMPTY;
    },
  };
}

function bytesOf(value: Value): Bytes {
  if (value instanceof Uint8Array) return value;
  return utf8(typeof value === 'string' ? value : JSON.stringify(value));
}
