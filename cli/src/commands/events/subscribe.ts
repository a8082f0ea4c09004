/** `events subscribe TYPE`: prints events as they happen. It never reconnects, which would hide a gap. */
import type { WebSocket } from 'ws';
import { exactly } from '../../arguments.ts';
import { sanitizePath } from '../../client/address.ts';
import { command } from '../../command.ts';
import { Failure, orFail } from '../../failure.ts';
import type { Terminal } from '../../terminal.ts';

/** The server pings every 30 s. */
const SILENCE_MS_MAX = 75_000;
/** 24 days, just below the longest delay that a Node.js timer supports. */
const TIMEOUT_MS_MAX = 24 * 24 * 3_600_000;

export const eventsSubscribe = command({
  name: 'events subscribe',
  synopsis: 'Subscribe to events',
  help: `
Usage: {program} events subscribe [options] TYPE

  Prints each event of the given type as one line of CloudEvents JSON. In TYPE,
  "*" is a wildcard. Exits with code 1 when the subscription is refused or the
  server ends it.

  The token needs "read" on sys/events/subscribe/TYPE. It receives only the
  events of paths on which it has "list", "subscribe" and a matching
  subscribe_event_types; otherwise the subscription stays silent. With
  -header=X-Holdfast-Catch-Up=latest, each existing KV secret has an event too.

      $ {program} events subscribe kv-v2/data-write
      $ {program} events subscribe -filter='data_path == secret/data/app' 'kv*'
`,
  flagsTitle: 'Subscribe Options',
  flags: {
    filter: {
      kind: 'string',
      usage:
        'Boolean expression that events must match. It can use event_type, operation, source_plugin_mount, data_path and namespace.',
    },
    namespaces: {
      kind: 'list',
      usage:
        'Child namespace to subscribe to as well, relative to the namespace of the request. "*" is a wildcard. Can be repeated.',
    },
    timeout: { kind: 'duration', usage: 'Exit with code 0 after this time. By default there is no limit.' },
  },
  async run(call) {
    const type = exactly(1, call.args);
    const { namespaces, timeout } = call.flags;
    if (timeout < 0 || timeout > TIMEOUT_MS_MAX)
      throw new Failure(1, '-timeout must be between 0 and 24 days');
    const filter = call.flags.filter.trim();
    const query = {
      json: 'true',
      namespaces: namespaces.map(sanitizePath),
      ...(filter !== '' && { filter }),
    };
    const client = await call.connect();
    const socket = await orFail(
      'Error subscribing to events',
      client.webSocket(`sys/events/subscribe/${type}`, query),
      1,
    );
    await print(socket, call.terminal, timeout);
  },
});

/** Prints each event from `socket`. Resolves after `timeoutMs`, unless that is 0. Throws Failure 1 when the subscription ends. */
function print(socket: WebSocket, terminal: Terminal, timeoutMs: number): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const fail = (why: string): void => reject(new Failure(1, `The subscription ended: ${why}`));
  const timeout = timeoutMs === 0 ? undefined : setTimeout(resolve, timeoutMs);
  const silence = setTimeout(fail, SILENCE_MS_MAX, 'the server does not respond');
  socket.on('ping', () => silence.refresh());
  socket.on('message', (message) => {
    terminal.write(String(message));
    silence.refresh();
  });
  socket.on('error', ({ message }) => fail(message));
  socket.on('close', (code, reason) =>
    fail(`${String(reason) || 'the connection was closed'} (close code ${code})`),
  );
  socket.resume();
  return promise.finally(() => {
    clearTimeout(timeout);
    clearTimeout(silence);
    socket.terminate();
  });
}
