/** Counts the lines that wait for an audit device. Long lines may use only half of the memory, which leaves room for ordinary ones. */
import { AUDIT_LINES_WAITING_MAX } from '@holdfast/core/base/limits';
import { LONG_LINE_MIN } from '@holdfast/core/model/audit/device';

export const BACKLOG_LENGTH_MAX: number = 128 * 1024 * 1024;

export class Backlog {
  #lines = 0;
  #length = 0;

  /** Adds a line, or returns false if it does not fit. */
  add({ length }: string): boolean {
    const lengthMax = length < LONG_LINE_MIN ? BACKLOG_LENGTH_MAX : BACKLOG_LENGTH_MAX / 2;
    if (this.#lines >= AUDIT_LINES_WAITING_MAX || this.#length + length > lengthMax) return false;
    this.#lines += 1;
    this.#length += length;
    return true;
  }

  remove({ length }: string): void {
    this.#lines -= 1;
    this.#length -= length;
  }
}
