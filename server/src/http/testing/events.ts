/** A handler that grants every subscription, and a client that subscribes. */
import { once } from 'node:events';
import { EMPTY } from '@holdfast/core/base/bytes';
import type { Event, EventSink } from '@holdfast/core/model/events/event';
import type { Request } from '@holdfast/core/model/logical/request';
import type { HttpResult } from '@holdfast/core/requests/kernel/answer';
import { type ClientOptions, WebSocket } from 'ws';

export const EVENT: Event = {
  id: 'id',
  source: 'vault://node',
  time: 1500,
  type: 'kv-v2/data-write',
  namespace: '',
  metadata: { path: 'kv/data/é', modified: 'true' },
  plugin: { mountClass: 'secret', mountAccessor: 'kv_1', mountPath: 'kv/', plugin: 'kv', version: '2' },
};

export class Publisher {
  readonly sinks: Set<EventSink> = new Set();

  readonly handle = async ({ path, query }: Request): Promise<HttpResult> => {
    const open = (sink: EventSink) => {
      this.sinks.add(sink);
      return () => void this.sinks.delete(sink);
    };
    const subscription = { encoding: query['json'] ? 'json' : 'protobuf', open } as const;
    return { status: 200, headers: {}, body: EMPTY, ...(path.includes('sys/events/') && { subscription }) };
  };

  publish(event: Event = EVENT): void {
    for (const sink of this.sinks) sink.take(event);
  }

  async untilSubscribers(count: number): Promise<void> {
    while (this.sinks.size !== count) await new Promise((resolve) => setImmediate(resolve));
  }
}

export type Subscriber = {
  readonly socket: WebSocket;
  /** Binary ones in hexadecimal. */
  readonly messages: readonly string[];
  /** The code and the reason. */
  readonly closed: Promise<string>;
};

export async function subscriberAt(url: string, options?: ClientOptions): Promise<Subscriber> {
  const socket = new WebSocket(url, options);
  const messages: string[] = [];
  socket.on('message', (message: Buffer, isBinary) =>
    messages.push(message.toString(isBinary ? 'hex' : 'utf8')),
  );
  const closed = new Promise<string>((resolve) =>
    socket.on('close', (code, reason) => resolve(`${code} ${reason}`)),
  );
  await once(socket, 'open');
  return { socket, messages, closed };
}
