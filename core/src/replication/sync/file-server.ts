/**
 * The primary's side of an initial sync that copies storage files. It serves a checkpoint (a consistent set of those files) in
 * pieces. A connection gets one checkpoint, and only one piece is in memory at a time (invariant R20). A checkpoint outlives its
 * connection, so that the secondary can resume. It keeps replaced files on the disk, so a secondary has at most one, and an idle
 * one is released.
 */
import { messageOf } from '@holdfast/api/values';
import { toHex } from '../../base/bytes.ts';
import type { Env, Log, Signal } from '../../base/env.ts';
import { Mutex } from '../../base/mutex.ts';
import { Fault } from '../../base/refusal.ts';
import type { Scope } from '../../base/scope.ts';
import { bytesOf, type Checkpoint, type ResumableExport } from '../../storage/ledger/copy/by-files.ts';
import type { Ledger } from '../../storage/ledger/ledger.ts';
import { MalformedFrame } from '../link/frames/wire.ts';
import type { CheckpointRequest, FileResponse, PieceRequest } from './file-frames.ts';

/** A copy survives an outage of the link for this long. */
const IDLE_MS_MAX = 300_000;
const POLL_MS = 1000;

/** `reader` is the connection that may read it, and `lastRequest` is monotonic. */
type HeldCheckpoint = {
  readonly name: string;
  readonly files: Checkpoint & ResumableExport;
  /** A piece of the former connection may still be being read. */
  readonly turn: Mutex;
  reader: object;
  lastRequest: number;
};

export type FileConnection = {
  /** The WAL index of the checkpoint that `request` resumes, if that is still held. */
  heldAt(request: CheckpointRequest): number | undefined;
  /**
   * Takes or resumes a checkpoint. It may wait for a rewrite of the index pages, and so take longer than a connection may be
   * silent.
   */
  checkpoint(request: CheckpointRequest): Promise<FileResponse>;
  /** Reads the next piece. Throws Fault when a file cannot be read. */
  piece(request: PieceRequest): Promise<FileResponse>;
  /** Releases the checkpoint that the secondary no longer needs. Never rejects. */
  release(): Promise<void>;
};

export class FileServer {
  readonly #env: Env;
  readonly #log: Log;
  readonly #ledger: Pick<Ledger, 'fileCopies' | 'hasFreeSpace'>;
  readonly #scope: Scope;
  /** By the ID of the secondary. */
  readonly #held = new Map<string, HeldCheckpoint>();

  /** The end of `scope` releases every checkpoint. */
  constructor(env: Env, ledger: Pick<Ledger, 'fileCopies' | 'hasFreeSpace'>, scope: Scope) {
    this.#env = env;
    this.#log = env.log.named('replication');
    this.#ledger = ledger;
    this.#scope = scope;
  }

  /** Returns the request handlers for one connection of `secondary`. */
  connect(secondary: string): FileConnection {
    const reader = { hasAsked: false, isReleased: false };
    const resumedBy = ({ resume }: CheckpointRequest) => {
      const held = this.#held.get(secondary);
      return held?.name === resume?.name ? held : undefined;
    };
    return {
      heldAt: (request) => resumedBy(request)?.files.head.index,
      checkpoint: async (request) => {
        if (reader.hasAsked) throw new MalformedFrame('requested a second checkpoint');
        reader.hasAsked = true;
        const held =
          (await this.#resume(resumedBy(request), reader, request.resume?.offset ?? 0)) ??
          (await this.#export(secondary, reader, request.format));
        if (reader.isReleased) await this.#release(secondary, held);
        return { kind: 'checkpoint-answer', id: request.id, checkpoint: held?.files, name: held?.name };
      },
      piece: async ({ id, bytes }) => {
        if (!reader.hasAsked) throw new MalformedFrame('requested a piece without a checkpoint');
        return { kind: 'piece-answer', id, piece: await this.#read(secondary, reader, bytes) };
      },
      release: () => {
        reader.isReleased = true;
        return this.#release(secondary, this.#held.get(secondary));
      },
    };
  }

  async #resume(
    held: HeldCheckpoint | undefined,
    reader: object,
    offset: number,
  ): Promise<HeldCheckpoint | undefined> {
    if (held === undefined) return undefined;
    Object.assign(held, { reader, lastRequest: this.#env.clock.monotonic() });
    return (await held.turn.run(() => held.files.rewind(offset))) ? held : undefined;
  }

  async #read(secondary: string, reader: object, bytes: number): Promise<Uint8Array> {
    const held = this.#held.get(secondary);
    if (held?.reader !== reader) throw new Fault('the checkpoint has been released');
    held.lastRequest = this.#env.clock.monotonic();
    try {
      const piece = await held.turn.run(() => held.files.next(bytes));
      if (piece.length === 0) await this.#release(secondary, held);
      return piece;
    } catch (error) {
      await this.#release(secondary, held);
      throw error;
    }
  }

  async #export(secondary: string, reader: object, format: number): Promise<HeldCheckpoint | undefined> {
    await this.#release(secondary, this.#held.get(secondary));
    const copies = this.#ledger.fileCopies();
    if (copies?.format !== format) return undefined;
    const files = await copies.export().catch((error: unknown) => {
      this.#log.write('warn', 'could not take a checkpoint; the secondary uses the logical copy', {
        secondary,
        error: messageOf(error),
      });
    });
    if (files === undefined) return undefined;
    this.#log.write('info', 'sending a checkpoint to a secondary', {
      secondary,
      index: files.head.index,
      bytes: bytesOf(files),
    });
    const { clock, entropy } = this.#env;
    const held = {
      name: toHex(entropy.bytes(8)),
      files,
      turn: new Mutex(),
      reader,
      lastRequest: clock.monotonic(),
    };
    const overtaken = this.#held.get(secondary);
    this.#held.set(secondary, held);
    await this.#release(secondary, overtaken);
    if (this.#scope.signal.aborted) await this.#release(secondary, held);
    else
      this.#scope.run(
        (signal) =>
          this.#waitWhileInUse(secondary, held, signal).finally(() => this.#release(secondary, held)),
        (error) => this.#log.write('warn', 'could not keep a checkpoint', { error: messageOf(error) }),
      );
    return held;
  }

  async #waitWhileInUse(secondary: string, held: HeldCheckpoint, signal: Signal): Promise<void> {
    const { clock, timers } = this.#env;
    do await timers.sleep(POLL_MS, signal);
    while (
      this.#held.get(secondary) === held &&
      clock.monotonic() - held.lastRequest < IDLE_MS_MAX &&
      (await this.#ledger.hasFreeSpace())
    );
  }

  /** Idempotent. */
  async #release(secondary: string, held: HeldCheckpoint | undefined): Promise<void> {
    if (this.#held.get(secondary) === held) this.#held.delete(secondary);
    await held?.turn
      .run(() => held.files.release())
      .catch((error: unknown) => {
        this.#log.write('warn', 'could not delete a checkpoint; the next start retries', {
          error: messageOf(error),
        });
      });
  }
}
