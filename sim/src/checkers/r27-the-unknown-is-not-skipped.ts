import type { Invariant } from './checker.ts';
import { frameIn } from './frames.ts';

const RECORDS = 8;
const ACK = 9;
/** The WAL entry format version of this release. */
const VERSION = 1;

export const R27: Invariant = {
  id: 'R27',
  sentence: 'A WAL entry or store in an unknown format stops the server, and is never skipped.',
  watch: (world) => {
    /** The index of the first WAL entry in an unknown format, by connection. */
    const strange = new Map<number, number>();
    return {
      delivered(_from, _to, connection, frame) {
        if (frame[0] !== RECORDS || strange.has(connection)) return;
        const decoded = frameIn(frame);
        if (decoded?.kind !== 'records') return;
        const unknown = decoded.records.find(({ bytes }) => bytes[0] !== VERSION);
        if (unknown !== undefined) strange.set(connection, unknown.index);
      },
      sent(from, _to, connection, frame) {
        const first = strange.get(connection);
        if (first === undefined || frame[0] !== ACK) return;
        const decoded = frameIn(frame);
        if (decoded?.kind === 'ack' && decoded.index >= first) {
          world.violate(
            'R27',
            `${from} acknowledged record ${decoded.index}, and ${first} was of an unknown form`,
          );
        }
      },
      booted(machine, problem) {
        if (problem === undefined && world.fromTheFuture.has(machine.name)) {
          world.violate('R27', `${machine.name} starts over a store of a format that does not exist yet`);
        }
      },
    };
  },
};
