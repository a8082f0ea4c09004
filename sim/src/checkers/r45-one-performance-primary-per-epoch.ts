import { toHex } from '@holdfast/core/base/bytes';
import type { Frame } from '@holdfast/core/replication/performance/protocol/frames';
import {
  compareEpochs,
  type RoleRow,
  type SetEpoch,
  type StoredEpoch,
} from '@holdfast/core/replication/performance/rows';
import { isSetKey } from '@holdfast/core/storage/barrier/set-keys';
import type { Machine } from '../world/machine.ts';
import { type PerformanceSet, type Region, ROLE_KEY, SET_EPOCHS_KEY } from '../world/performance-set.ts';
import type { SetInvariant } from './checker.ts';

export const R45: SetInvariant = {
  id: 'R45',
  sentence:
    'In each performance epoch one primary, or its DR successor, writes shared data. A primary that has replied to news of a newer epoch writes none.',
  watch(set) {
    const { environment } = set;
    const writers = new Map<string, Region>();
    /** The epoch that the first frame of a connection has named, until the reply. */
    const news = new Map<number, SetEpoch>();
    /** The newest epoch of which each machine has learned. */
    const known = new Map<string, SetEpoch>();
    const violate = (text: string) => environment.violate('R45', text);
    return {
      performanceDelivered({ connection, frame }) {
        const epoch = epochIn(frame);
        if (epoch !== undefined) news.set(connection, epoch);
      },
      performanceSent({ from, connection, peerCertificate }) {
        const epoch = news.get(connection);
        if (epoch === undefined) return;
        news.delete(connection);
        const machine = set.machine(from);
        const before = known.get(from) ?? set.epochOn(machine) ?? epoch;
        if (compareEpochs(epoch, before) > 0 && hasEnrolled(set, machine, peerCertificate)) {
          known.set(from, epoch);
          environment.count('news of a newer performance epoch');
        }
      },
      committed({ disk, fresh, current, after }) {
        // A cluster that rejoins its DR primary gives up what it knew, with the rest of its own history.
        if (after.repairing || !current) known.delete(disk.name);
        const region = set.regionOf(disk);
        for (const fact of fresh) {
          const written = set.entries.sharedWrites(fact).find(({ key }) => isSetKey(key));
          const epoch = written && set.documentAt<readonly StoredEpoch[]>(fact, SET_EPOCHS_KEY)?.at(-1);
          if (written === undefined || epoch === undefined) continue;
          const writer = writers.get(epoch.id) ?? region;
          writers.set(epoch.id, writer);
          const mode = set.documentAt<RoleRow>(fact, ROLE_KEY)?.mode;
          const newer = known.get(disk.name) ?? epoch;
          const what = `${disk.name} wrote ${written.key}`;
          if (writer !== region) violate(`${what} in the epoch of ${writer.name}`);
          else if (mode !== 'primary') violate(`${what} as a ${mode}`);
          else if (compareEpochs(newer, epoch) > 0) violate(`${what} after news of epoch ${newer.counter}`);
        }
      },
    };
  },
};

function epochIn(frame: Frame): SetEpoch | undefined {
  if (frame.kind === 'announce') return frame.claim.epoch;
  return frame.kind === 'hello' ? frame.epoch : undefined;
}

/** Whether `machine` has enrolled this certificate. An epoch announced by a revoked or unknown cluster does not count. */
function hasEnrolled(set: PerformanceSet, machine: Machine, certificate: Uint8Array): boolean {
  const pin = machine.vault?.core.env.crypto.spkiFingerprint(certificate);
  return pin !== undefined && set.enrolledOn(machine).some((secondary) => secondary.pin === toHex(pin));
}
