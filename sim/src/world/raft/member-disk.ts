/** The disk of one Raft member, with the real embedded store. A later power loss may discard what a killed process has not synced. */
import type { Env } from '@holdfast/core/base/env';
import type { VolumeDisk } from '@holdfast/core/storage/engine/testing/memory-volume';
import { FolderEngine } from '@holdfast/core/storage/ledger/folder/engine';
import { openMemberStore } from '@holdfast/core/storage/ledger/folder/member-store';
import type { MemberStore } from '@holdfast/core/storage/ledger/member/store';
import { commitTimeOf, type DiskKnobs } from '../disk.ts';
import { FaultyVolume, SEGMENT_BYTES } from '../faulty-volume.ts';
import type { Process } from '../process.ts';
import type { Random } from '../random.ts';

export class MemberDisk {
  readonly knobs: DiskKnobs;
  content: VolumeDisk;
  /** Set from the loss of the disk, or a flipped bit in `generation`, until a checker finds other and intact data. */
  damage: { readonly generation: number | undefined } | undefined;
  /** Called before each sync. */
  onSync: (() => void) | undefined;
  readonly #random: Random;
  readonly #segmentBytes: number;

  constructor(content: VolumeDisk, knobs: DiskKnobs, random: Random) {
    this.content = content.crashed();
    this.knobs = { ...knobs };
    this.#random = random;
    this.#segmentBytes = random.pick(SEGMENT_BYTES);
  }

  commitTime(): number {
    this.onSync?.();
    return commitTimeOf(this.knobs, this.#random);
  }

  async open(process: Process, env: Env): Promise<MemberStore> {
    const parts = { content: this.content, process, random: this.#random, segmentBytes: this.#segmentBytes };
    const volume = new FaultyVolume({ ...parts, disk: this });
    const engine = await FolderEngine.open(volume.root(), volume.volume, env);
    return openMemberStore(engine, await engine.acquire(), env);
  }

  /** The dead process keeps the old content, so nothing that it still does reaches the disk. */
  kill(): void {
    const before = this.content;
    this.content = before.crashed();
    for (const [path, file] of before.files) this.content.files.set(path, structuredClone(file));
    for (const [path, { disk, durable, unsynced }] of before.tables)
      this.content.tables.set(path, {
        disk: disk.clone(),
        durable: durable.clone(),
        unsynced: [...unsynced],
      });
  }

  losePower(): void {
    this.content = this.afterPowerLoss();
  }

  /** A copy that has lost all unsynced writes, or has lost, kept or torn each. */
  afterPowerLoss(): VolumeDisk {
    const losesAll = this.#random.chance(0.5);
    return this.content.crashed((count) => (losesAll ? 0 : this.#random.below(count)));
  }
}
