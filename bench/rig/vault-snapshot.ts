/**
 * A large snapshot in Vault's format, cached between runs: the entries of a new OpenBao server, and generated KV v2 secrets in the
 * layout of that engine. Through the API, a million would take hours.
 */
import { createHmac, hkdfSync } from 'node:crypto';
import { createWriteStream, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { type Bytes, EMPTY, text, toHex, utf8 } from '@holdfast/core/base/bytes';
import {
  KV_SALT,
  metadataEntry,
  versionEntry,
  versionName,
} from '@holdfast/core/convert/converters/engines/testing/kv';
import { openSource } from '@holdfast/core/convert/source/open';
import { receiveSnapshot } from '@holdfast/core/convert/source/snapshot';
import { memoryFile, TestVault } from '@holdfast/core/convert/source/testing/vault';
import { archiveFile } from '@holdfast/server/snapshot/open';
import { packSnapshot } from '@holdfast/server/snapshot/pack';
import { needOpenBao } from '../../tools/need.ts';
import type { Run } from '../measurement.ts';
import { writeAtomically } from '../results/file.ts';
import { env } from './env.ts';
import { secretName, VALUE } from './secrets.ts';
import { type Keys, type Peer, Server } from './server.ts';

export type VaultSnapshot = { readonly file: string; readonly keys: Keys };

const NAME_KEY = 'policy/metadata';
const BASE_62 = '0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ';

export function openBao(): Peer {
  return { name: 'OpenBao', program: needOpenBao(), native: true };
}

export async function vaultSnapshot(run: Run, secrets: number): Promise<VaultSnapshot> {
  const folder = join(run.data, `vault-snapshot-${secrets}`);
  const [file, keysFile] = [join(folder, 'vault.snap'), join(folder, 'keys.json')];
  if (!existsSync(keysFile)) {
    run.say(`writing a snapshot of ${secrets} secrets`);
    mkdirSync(folder, { recursive: true });
    writeAtomically(keysFile, JSON.stringify(await write(run, file, secrets)));
  }
  return { file, keys: JSON.parse(readFileSync(keysFile, 'utf8')) };
}

async function write(run: Run, file: string, secrets: number): Promise<Keys> {
  const { entries, token } = await newServer(run);
  const policy = entries.find(({ key }) => key.endsWith(NAME_KEY));
  if (policy === undefined) throw new Error('the KV mount has no key for its names');
  const root = policy.key.slice(0, -NAME_KEY.length);
  const vault = new TestVault(env, { shares: 1 });
  for (const entry of entries) if (entry.key !== 'core/keyring') vault.put(entry.key, entry.value());
  vault.put(`${root}salt`, KV_SALT);
  const nameKey = Buffer.from(JSON.parse(text(policy.value())).keys[1].key, 'base64');
  const packed = await packSnapshot(
    await vault.archive(kvEntries(root, nameKey, secrets)),
    run.scratch,
    'bolt-snapshot',
  );
  await pipeline(packed.bytes, createWriteStream(file));
  return { share: toHex(vault.unsealKey), token };
}

async function newServer(run: Run) {
  await using server = await Server.fresh(run, 'seed', { peer: openBao() });
  const { client, keys } = server;
  const saved = archiveFile(Readable.from([await client.call('GET', 'sys/storage/raft/snapshot')]));
  const snapshot = await receiveSnapshot({ env, edge: { scratchFile: memoryFile } }, saved);
  const source = await openSource(env, snapshot, { unsealKey: Buffer.from(keys.share, 'hex') });
  return { entries: [...source.scan('')], token: keys.token };
}

/** In key order. */
function* kvEntries(root: string, nameKey: Bytes, secrets: number): Generator<readonly [string, Bytes]> {
  const paths = Array.from({ length: secrets }, (_, n) => secretName(n, 'folders'));
  const context = `${root.split('/').at(-2)}/metadata`;
  const folders = Map.groupBy(paths, (path) => path.slice(0, path.indexOf('/')));
  for (const [storedFolder, folder] of storedNames(nameKey, context, [...folders.keys()])) {
    const names = folders.get(folder)?.map((path) => path.slice(folder.length + 1)) ?? [];
    for (const [stored, name] of storedNames(nameKey, `${context}/${folder}`, names))
      yield [`${root}metadata/${storedFolder}/${stored}`, metadataEntry(`${folder}/${name}`, 1)];
  }
  const version = versionEntry(JSON.stringify({ value: VALUE }));
  for (const name of paths.map((path) => versionName(env.crypto, path, 1)).sort())
    yield [root + name, version];
}

/** Sorted. The engine encrypts each segment convergently, under a key derived from its folder, and writes that in base 62. */
function storedNames(
  key: Bytes,
  folder: string,
  names: readonly string[],
): readonly (readonly [string, string])[] {
  const derived = new Uint8Array(hkdfSync('sha256', key, '', folder, 64));
  const cipher = env.crypto.aeadKey(derived.slice(0, 32));
  const stored = names.map((name) => {
    const nonce = createHmac('sha256', derived.subarray(32)).update(name).digest().subarray(0, 12);
    const sealed = Buffer.concat([nonce, cipher.seal(nonce, utf8(name), EMPTY)]);
    let digits = '';
    for (let rest = BigInt(`0x${toHex(utf8(`1:${sealed.toString('base64')}`))}`); rest > 0n; rest /= 62n)
      digits = BASE_62[Number(rest % 62n)] + digits;
    return [digits, name] as const;
  });
  return stored.sort(([a], [b]) => (a < b ? -1 : 1));
}
