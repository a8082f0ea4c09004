import type { Fact } from '../world/history.ts';
import { writes } from '../world/operations.ts';
import type { Invariant } from './checker.ts';
import { frameIn } from './frames.ts';
import { lastWrite, watchHolders } from './key-facts.ts';

const [PING, PONG] = [11, 12];
const HEADER = /^(?:local|remote:(\d+)); mode=(async|semi-sync); since=/;

/**
 * Checks both claims against the disks: that of a response's header, and that of a heartbeat reply, which a secondary shows in its
 * status and in the report of a failover.
 */
export const R61: Invariant = {
  id: 'R61',
  sentence:
    'While replication to a secondary is semi-synchronous, its disk has every acknowledged write except logins, new tokens and renewals, which never wait.',
  watch(world) {
    if (world.scenario.safety?.durability !== undefined) return {};
    const { committed, besides, hasHeld } = watchHolders(world);
    /** By primary, the WAL entry with the highest index that it has acknowledged in its present history. */
    const acknowledged = new Map<string, Fact>();
    /** By connection and sequence number of a heartbeat, that entry when the heartbeat arrived. */
    const owed = new Map<string, Fact | undefined>();
    let hasLostDisk = false;
    const mayHaveLostDisk = () => hasLostDisk || world.rolledBack.size > 0 || world.damaged.size > 0;
    const lastAcknowledged = (name: string) => {
      const [fact, head] = [acknowledged.get(name), world.history.standing(name)?.head];
      return fact && head && world.history.holds(head, fact) ? fact : undefined;
    };
    return {
      committed,
      renewed() {
        hasLostDisk = true;
      },
      answered(machine, request, reply) {
        const operation = world.operations.of(request);
        if (reply.kind !== 'answered' || operation?.outcome !== 'acknowledged' || !writes(operation.kind))
          return;
        const [, claimed = 0, mode] = HEADER.exec(reply.durability ?? '') ?? [];
        const told = `#${operation.number} (${operation.kind}) was acknowledged as ${reply.durability}`;
        // The claim of a node that has stepped down meanwhile must hold too.
        const isPrimary = machine.vault?.core.replication.drMode() === 'primary';
        if (isPrimary && (mode === undefined) !== (operation.kind === 'token'))
          return world.violate('R61', told);
        if (mode === undefined) return;
        // A deletion that found nothing to delete vouches for the earlier one.
        const fact = operation.fact ?? lastWrite(world, machine, world.operations.keyOf(operation));
        if (fact === undefined) return;
        if (fact.index > (lastAcknowledged(machine.name)?.index ?? 0)) acknowledged.set(machine.name, fact);
        const holders = besides(machine, fact);
        if (holders < Math.max(Number(claimed), mode === 'semi-sync' ? 1 : 0) && !mayHaveLostDisk())
          world.violate('R61', `${told}; ${holders} have it`);
      },
      delivered(from, to, connection, bytes) {
        const frame = bytes[0] === PING || bytes[0] === PONG ? frameIn(bytes) : undefined;
        if (frame?.kind === 'ping') owed.set(`${connection} ${frame.sequence}`, lastAcknowledged(to));
        if (frame?.kind !== 'pong') return;
        const fact = owed.get(`${connection} ${frame.sequence}`);
        owed.delete(`${connection} ${frame.sequence}`);
        if (frame.durability?.mode !== 'semi-sync' || fact === undefined || mayHaveLostDisk()) return;
        if (!hasHeld(world.machine(to), fact))
          world.violate(
            'R61',
            `${from} calls ${to} semi-synchronous, which lacks the WAL entry ${fact.index}`,
          );
      },
    };
  },
};
