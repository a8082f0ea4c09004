/**
 * Sends a request worker's audit lines to the audit devices of the writer, the main thread. Lines that are queued for the same
 * channel message share one call and one write per device.
 */

import { Fault } from '../../base/refusal.ts';
import type { Relayed } from '../../model/audit/broker.ts';
import { NoShareLeft } from '../../model/audit/device.ts';
import type { ToWriter } from './calls.ts';

type Batch = { readonly lines: string[]; readonly isTaken: Promise<Relayed> };

export class AuditRelay {
  readonly #writer: ToWriter;
  readonly #deviceGone: () => void;
  /** The lines by device. They are in the channel's next message, whose number is `#message`. */
  readonly #batches = new Map<string, Batch>();
  #message = 0;

  /** `deviceGone` is called before a line reports that its device was disabled. */
  constructor(writer: ToWriter, deviceGone: () => void) {
    this.#writer = writer;
    this.#deviceGone = deviceGone;
  }

  /** Writes a line. Returns false if the device is no longer in the table, and rejects if it fails. */
  async write(deviceUuid: string, line: string): Promise<boolean> {
    if (this.#message !== this.#writer.nextMessage) this.#batches.clear();
    this.#message = this.#writer.nextMessage;
    const batch = this.#batches.get(deviceUuid) ?? this.#begin(deviceUuid);
    const at = batch.lines.push(line) - 1;
    const accepted = await batch.isTaken;
    if (typeof accepted === 'boolean') return accepted;
    if (accepted[at] === 'no-share-left') throw new NoShareLeft('no share of the audit device is left');
    if (accepted[at] !== 'written') throw new Fault('the audit device did not take the entry');
    return true;
  }

  #begin(deviceUuid: string): Batch {
    const lines: string[] = [];
    const isTaken = this.#writer.call('audit', deviceUuid, lines).then((accepted) => {
      if (!accepted) this.#deviceGone();
      return accepted;
    });
    const batch = { lines, isTaken };
    this.#batches.set(deviceUuid, batch);
    return batch;
  }
}
