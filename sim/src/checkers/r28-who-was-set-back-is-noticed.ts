import { succeeded } from '../world/api.ts';
import type { Invariant } from './checker.ts';
import { frameIn } from './frames.ts';

const HELLO = 1;
const REFUSE = 3;
const PING = 11;
/** Less than the silence after which another process may take the place of a secondary, ms. */
const BOTH_MS = 1500;

export const R28: Invariant = {
  id: 'R28',
  sentence:
    'A rolled-back primary stops as soon as a secondary shows newer data, and only one of two cloned secondaries is served.',
  watch: (world) => {
    /** Connections over which a primary learned of WAL entries of its own that it lacks, and its epoch at that time. */
    const heard = new Map<
      number,
      { readonly to: string; readonly epoch: string; answered: number | undefined }
    >();
    /** The client certificate of each connection, and when each certificate was last seen from each machine. */
    const names = new Map<number, { readonly name: string; readonly from: string }>();
    const lastPing = new Map<
      string,
      { readonly connection: number; readonly from: string; readonly time: number }
    >();
    return {
      opened(from, _to, connection, name) {
        names.set(connection, { name, from });
      },
      delivered(_from, to, connection, frame) {
        if (frame[0] === PING) {
          const shown = names.get(connection);
          if (shown === undefined) return;
          const key = `${to}/${shown.name}`;
          const last = lastPing.get(key);
          if (last !== undefined && last.from !== shown.from && world.now - last.time < BOTH_MS) {
            world.violate(
              'R28',
              `${to} serves ${last.from} and ${shown.from}, which are clones of one secondary`,
            );
          }
          lastPing.set(key, { connection, from: shown.from, time: world.now });
        }
        if (frame[0] !== HELLO || !world.rolledBack.has(to)) return;
        const hello = frameIn(frame);
        const mine = world.history.standing(to)?.head;
        if (hello?.kind !== 'hello' || mine === undefined || hello.purpose !== 'follow') return;
        const fact = world.history.records.get(hello.head.hash);
        const ahead = fact !== undefined && fact.origin === to && fact.index > mine.index;
        const same = hello.epochs.at(-1)?.id === mine.epoch.id;
        if (ahead && same) heard.set(connection, { to, epoch: mine.epoch.id, answered: undefined });
      },
      sent(from, _to, connection, frame) {
        const news = heard.get(connection);
        if (news?.to !== from) return;
        news.answered ??= world.now;
        const decoded = frame[0] === REFUSE ? frameIn(frame) : undefined;
        // A rolled-back primary has also forgotten that it knew this secondary.
        if (decoded?.kind === 'refuse' && decoded.code !== 'fenced') heard.delete(connection);
      },
      answered(machine, request, reply) {
        const operation = world.operations.of(request);
        if (operation === undefined || !succeeded(reply)) return;
        const epoch = world.history.standing(machine.name)?.head.epoch.id;
        for (const { to, epoch: then, answered } of heard.values()) {
          if (to !== machine.name || then !== epoch || answered === undefined) continue;
          if (answered < operation.invoked) {
            world.violate('R28', `${to} was set back, heard of it, and answered #${operation.number}`);
          }
        }
      },
    };
  },
};
