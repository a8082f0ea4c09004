import { DR_CODEC } from '@holdfast/core/replication/dr/protocol/frames';
import type { Hello } from '@holdfast/core/replication/dr/protocol/handshake';
import type { Epoch } from '@holdfast/core/storage/ledger/ledger';
import { succeeded } from '../world/api.ts';
import { EPOCHS_KEY } from '../world/history.ts';
import type { Invariant } from './checker.ts';

const HELLO = 1;
const REFUSE = 3;

type News = { readonly to: string; readonly epoch: string; answered: number | undefined };

export const R8: Invariant = {
  id: 'R8',
  sentence:
    'A primary that learns of a newer or forked epoch acknowledges nothing after it has replied; after a start or a process pause it checks first.',
  watch: (world) => {
    const news = new Map<number, News>();
    return {
      delivered(from, to, connection, frame) {
        if (frame[0] !== HELLO) return;
        const hello = helloIn(frame);
        if (hello === undefined || hello.purpose === 'bootstrap') return;
        const mine = world.history.standing(to);
        if (mine === undefined || !isNews(world.history.epochs(mine.head), hello)) return;
        world.note('checker', `${to} hears from ${from} of epoch ${hello.epochs.at(-1)?.counter}`);
        news.set(connection, { to, epoch: mine.head.epoch.id, answered: undefined });
      },
      sent(from, _to, connection, frame) {
        const heard = news.get(connection);
        if (heard?.to !== from) return;
        heard.answered ??= world.now;
        // An epoch announced by a revoked or unknown peer does not count: anyone could claim it.
        if (refusedAsStranger(frame)) news.delete(connection);
      },
      answered(machine, request, reply) {
        const operation = world.operations.of(request);
        if (operation === undefined || !succeeded(reply) || world.rolledBack.has(machine.name)) return;
        const epoch = world.history.standing(machine.name)?.head.epoch.id;
        for (const heard of news.values()) {
          if (heard.to !== machine.name || heard.epoch !== epoch || heard.answered === undefined) continue;
          if (heard.answered < operation.invoked) {
            world.violate('R8', `${machine.name} answered #${operation.number} after news of another epoch`);
          }
        }
      },
      committed({ disk, fresh }) {
        // Leaving the set is a command, and starts another epoch.
        const own = fresh.filter(
          ({ origin, record }) => origin === disk.name && !record.ops.some(({ key }) => key === EPOCHS_KEY),
        );
        if (own.length > 0 && world.machine(disk.name).vault?.core.replication.fenced() === true) {
          world.violate('R8', `${disk.name} wrote a record while its status said that it is fenced`);
        }
        // A machine that was rolled back has forgotten the epochs that it had learned of.
        if (world.rolledBack.has(disk.name)) return;
        for (const { to, epoch, answered } of news.values()) {
          const late =
            answered !== undefined &&
            to === disk.name &&
            fresh.find(({ record }) => record.epoch.id === epoch);
          if (late)
            world.violate(
              'R8',
              `${to} wrote record ${late.index} after it had answered news of another epoch`,
            );
        }
      },
    };
  },
};

function refusedAsStranger(frame: Uint8Array): boolean {
  if (frame[0] !== REFUSE) return false;
  const decoded = DR_CODEC.decode(frame);
  return decoded.kind === 'refuse' && decoded.code !== 'fenced';
}

function helloIn(frame: Uint8Array): Hello | undefined {
  try {
    const decoded = DR_CODEC.decode(frame);
    return decoded.kind === 'hello' ? decoded : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Whether a hello names an epoch of this lineage that this side does not know. False if the sender started that epoch itself and
 * is connecting to give it up.
 */
function isNews(mine: readonly Epoch[], hello: Hello): boolean {
  const last = hello.epochs.at(-1);
  if (last === undefined || mine[0]?.id !== hello.epochs[0]?.id) return false;
  if (mine.some(({ id }) => id === last.id)) return false;
  // A peer that announces a lower epoch learns of the higher one from the response, and is the one that stops.
  if (hello.purpose === 'announce' && last.counter < (mine.at(-1)?.counter ?? 0)) return false;
  return hello.purpose === 'announce' || last.clusterId !== hello.clusterId;
}
