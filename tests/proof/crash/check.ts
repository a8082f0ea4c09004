/** Boots a disk image, and reports which guarantees it violates. */

import { isDeepStrictEqual } from 'node:util';
import { messageOf } from '@holdfast/api/values';
import { shownRoot } from '../../../core/src/replication/sync/shown-root.ts';
import { decodeRecord } from '../../../core/src/storage/ledger/wal/record.ts';
import { type Booted, bootImage } from './boot.ts';
import type { Image } from './disk.ts';
import type { Acknowledged, Identity, Mode, Recording } from './recording.ts';

/** How many of the newest acknowledged writes are read from every image, besides a sample of all. */
const NEWEST_CHECKED = 12;
const SAMPLE_CHECKED = 12;
const LOG_BYTES_READ = 64 * 1024 * 1024;

/** The last acknowledged value of each path before `time`, newest first. */
function expected(writes: readonly Acknowledged[], time: number): readonly Acknowledged[] {
  const last = new Map<string, Acknowledged>();
  for (const write of writes) {
    if (write.time >= time) break;
    last.delete(write.path);
    last.set(write.path, write);
  }
  return [...last.values()].reverse();
}

/** Values of `path` that may be there at `time`: the last acknowledged one, or one written later. */
function allowed(writes: readonly Acknowledged[], write: Acknowledged): ReadonlySet<string> {
  const from = writes.indexOf(write);
  return new Set(writes.slice(from).flatMap((later) => (later.path === write.path ? [later.value] : [])));
}

function modesAllowed(recording: Recording, time: number): ReadonlySet<string> {
  let modes = new Set<Mode>(['disabled']);
  for (const { passing, asked, settled } of recording.roles) {
    if (asked >= time) break;
    if (settled < time) modes = new Set(passing.slice(-1));
    else for (const mode of passing) modes.add(mode);
  }
  return modes;
}

type Complain = (text: string) => void;

/** The identity whose key opens the image; undefined when none does. */
async function unseal(recording: Recording, booted: Booted): Promise<Identity | undefined> {
  for (const identity of [recording.own, recording.followed]) {
    if (identity === undefined) continue;
    for (const key of identity.keys) {
      const answer = await booted.ask(undefined, 'update', 'sys/unseal', { key });
      if (answer.status === 200 && answer.json.sealed === false) return identity;
    }
  }
  return undefined;
}

async function checkLog(booted: Booted, complain: Complain): Promise<void> {
  const { ledger } = booted.core.barrier;
  const head = ledger.head();
  const verdict = await ledger.verify();
  if (verdict.root !== head.root || verdict.corrupted.length > 0)
    complain('R5: the root is not that of the data');
  let previous: string | undefined;
  for (let index = ledger.oldest(); index <= head.index;) {
    const records = await ledger.read(index, LOG_BYTES_READ);
    if (records.length === 0) {
      complain(`R4: record ${index} is missing`);
      return;
    }
    for (const sealed of records) {
      const entry = decodeRecord(sealed.bytes);
      if (entry.index !== index) complain(`R4: record ${entry.index} stands at ${index}`);
      if (previous !== undefined && entry.previousHash !== previous)
        complain(`R4: the chain breaks at ${index}`);
      previous = sealed.hash;
      index += 1;
    }
  }
  if (previous !== undefined && previous !== head.hash) complain('R4: the head is not the last record');
}

/** Checks that a secondary's data is a prefix of the primary's history, and contains everything that its status ever reported. */
function checkFollowed(recording: Recording, booted: Booted, time: number, complain: Complain): void {
  const head = booted.core.barrier.ledger.head();
  const told = recording.heads.findLast((seen) => seen.time < time);
  if (told !== undefined && head.index < told.index)
    complain(`R3: the head is ${head.index}, and the status said ${told.index} before`);
  const root = recording.roots.get(head.index);
  if (root !== undefined && booted.core.replication.drMode() === 'secondary' && root !== shownRoot(head.root))
    complain(`R3: the root at ${head.index} is not that of the primary`);
}

/** Without its peer, the image has its former state or one of the new primary. `checkLog` compares the data with that root. */
function checkRejoin({ rejoin, roots }: Recording, { core }: Booted, complain: Complain): void {
  const { ledger } = core.barrier;
  if (rejoin === undefined) return;
  const { index } = ledger.head();
  const root = shownRoot(ledger.head().root);
  const isNew = index >= rejoin.firstIndex && (roots.get(index) ?? root) === root;
  if (ledger.repairing() || (root !== rejoin.formerRoot && !isNew))
    complain(`R57: the data at ${index} is no state that a primary had`);
}

async function checkWrites(
  booted: Booted,
  identity: Identity,
  time: number,
  complain: Complain,
): Promise<void> {
  const wanted = expected(identity.writes, time);
  const step = Math.max(1, Math.floor(wanted.length / SAMPLE_CHECKED));
  for (const [i, write] of wanted.entries()) {
    if (i >= NEWEST_CHECKED && i % step !== 0) continue;
    const answer = await booted.ask(identity.rootToken, 'read', `secret/data/${write.path}`);
    const value = answer.json.data?.data?.value;
    if (!allowed(identity.writes, write).has(value)) {
      complain(
        `R1: ${write.path} acknowledged as ${write.value.slice(0, 8)} reads ${answer.status} ${String(value).slice(0, 8)}`,
      );
    }
    const version = answer.json.data?.metadata?.version;
    const metadata = await booted.ask(identity.rootToken, 'read', `secret/metadata/${write.path}`);
    if (metadata.json.data?.current_version !== version) complain(`R2: ${write.path} has half of a write`);
  }
}

async function check(recording: Recording, image: Image, booted: Booted, complain: Complain): Promise<void> {
  const { core } = booted;
  if (core.nodeState() === 'uninitialized') {
    if (image.time > recording.initialized) complain('R1: the acknowledged init is gone');
    return;
  }
  const identity = await unseal(recording, booted);
  if (identity === undefined) {
    complain('it does not unseal');
    return;
  }
  await checkLog(booted, complain);
  checkRejoin(recording, booted, complain);
  const { converted } = recording;
  const { ledger } = core.barrier;
  if (converted && !isDeepStrictEqual([ledger.head(), ledger.oldest()], [converted.head, converted.oldest]))
    complain('R27: the head or the WAL is not that of the release');
  const mode = core.replication.drMode();
  const modes = modesAllowed(recording, image.time);
  if (!modes.has(mode)) complain(`R9: mode ${mode} where ${[...modes].join(' or ')} may be`);
  const follows = identity === recording.followed;
  if (recording.followed !== undefined && follows !== (mode === 'secondary' || mode === 'primary'))
    complain(`R14: mode ${mode} with the data of ${follows ? 'the primary' : 'its own'}`);
  if (follows) checkFollowed(recording, booted, image.time, complain);
  if (mode === 'disabled' || mode === 'primary') await checkWrites(booted, identity, image.time, complain);
}

/** Returns the complaints about one image, one sentence each, or none if every guarantee holds. `folder` is emptied and used. */
export async function checkImage(
  recording: Recording,
  image: Image,
  folder: string,
): Promise<readonly string[]> {
  const problems: string[] = [];
  const complain: Complain = (text) => problems.push(text);
  try {
    const booted = await bootImage(recording, image, folder, complain);
    try {
      await check(recording, image, booted, complain);
    } finally {
      await booted.close();
    }
  } catch (failure) {
    complain(`it does not run: ${messageOf(failure)}`);
  }
  return problems;
}
