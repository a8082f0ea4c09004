/** Audit devices without a file of their own: standard streams, named pipes, and `discard`. */
import { constants, open } from 'node:fs';
import { Socket } from 'node:net';
import type { Writable } from 'node:stream';
import { promisify } from 'node:util';
import { Fault } from '@holdfast/core/base/refusal';
import { type AuditDevice, Congested } from '@holdfast/core/model/audit/device';
import { Backlog } from './backlog.ts';

/** How long a reader may take for one line before it counts as stalled, ms. */
const READER_MS_MAX = 1000;

/**
 * Writes lines to a stream. While its reader is stalled, lines are refused immediately, so that no request waits for it. Lines
 * that the stream has already accepted arrive complete when the reader resumes.
 */
class StreamDevice implements AuditDevice {
  readonly takesBlocks = true;
  readonly place: string;
  readonly #stream: Writable;
  readonly #close: () => void;
  readonly #readerMsMax: number;
  readonly #backlog = new Backlog();
  #isStalled = false;

  constructor(stream: Writable, place: string, readerMsMax: number, close: () => void = () => undefined) {
    this.#stream = stream;
    this.place = place;
    this.#readerMsMax = readerMsMax;
    this.#close = close;
  }

  write(line: string): Promise<void> {
    if (this.#isStalled || !this.#backlog.add(line)) {
      return Promise.reject(new (this.#isStalled ? Fault : Congested)(`nobody reads ${this.place}`));
    }
    return new Promise((resolve, reject) => {
      const late = setTimeout(() => {
        this.#isStalled = true;
        reject(new Fault(`nobody reads ${this.place}`));
      }, this.#readerMsMax);
      this.#stream.write(`${line}\n`, (error) => {
        clearTimeout(late);
        this.#backlog.remove(line);
        this.#isStalled = false;
        if (error) reject(error);
        else resolve();
      });
    });
  }

  async reopen(): Promise<void> {
    // Nothing to reopen: the reader controls the other end.
  }

  async close(): Promise<void> {
    this.#close();
  }
}

/**
 * A device that writes to `stream`. `place` names the destination, and a reader that takes longer than `readerMsMax` for a line
 * counts as stalled. The caller closes the stream.
 */
export function streamDevice(stream: Writable, place: string, readerMsMax: number): AuditDevice {
  return new StreamDevice(stream, place, readerMsMax);
}

/** A device that writes to a standard stream of the process. */
export function standardDevice(name: 'stdout' | 'stderr', readerMsMax: number = READER_MS_MAX): AuditDevice {
  return streamDevice(process[name], name, readerMsMax);
}

/**
 * A device that writes to the named pipe at `path`. The kernel buffers 64 KiB for a reader that starts later or is restarted. The
 * pipe is opened for reading too, because opening it only for writing would block while it has no reader.
 */
export async function pipeDevice(path: string, readerMsMax: number = READER_MS_MAX): Promise<AuditDevice> {
  const { O_RDWR, O_NONBLOCK, O_NOFOLLOW } = constants;
  const fd = await promisify(open)(path, O_RDWR | O_NONBLOCK | O_NOFOLLOW);
  const stream = new Socket({ fd, readable: false, writable: true });
  stream.unref();
  // Each write's callback gets the error too.
  stream.on('error', () => undefined);
  return new StreamDevice(stream, path, readerMsMax, () => stream.destroy());
}

/** A device that drops every line, for tests of clients. It is listed as `discard`. */
export function discardDevice(): AuditDevice {
  return { write: async () => undefined, reopen: async () => undefined, close: async () => undefined };
}
