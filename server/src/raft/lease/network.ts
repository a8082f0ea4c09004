/**
 * Transports the messages of the leader lease on dedicated tunnels, so that nothing here waits for etcd or for a disk. A tunnel
 * is a TLS connection to another node's cluster port. Nodes are identified by their pins (hashes of their public keys), and each
 * connection responds in the order of its requests.
 */
import type { TLSSocket } from 'node:tls';
import { text, utf8 } from '@holdfast/core/base/bytes';
import { Fault } from '@holdfast/core/base/refusal';
import type {
  LeaseMessage,
  LeaseNetwork,
  LeaseReply,
  RaftConfiguration,
} from '@holdfast/core/cluster/lease/quorum/ports';
import type { FrameSocket } from '../../cluster/frame-socket.ts';
import { votes } from '../member/registry.ts';
import type { Roster } from '../member/roster.ts';
import { statusConnection } from '../member/status.ts';
import type { Tunnels } from '../member/tunnels.ts';

/** A connection with this many unanswered requests, times `performance_multiplier`, is replaced: it may be half-open. */
const UNANSWERED_MAX = 10;

type Link = {
  readonly connection: Promise<FrameSocket>;
  readonly waiting: PromiseWithResolvers<LeaseReply>[];
};

export class TunnelNetwork implements LeaseNetwork {
  readonly self: string;
  readonly #roster: Roster;
  readonly #tunnels: Tunnels;
  readonly #unansweredMax: number;
  readonly #links = new Map<string, Link>();

  constructor(roster: Roster, tunnels: Tunnels, multiplier: number) {
    this.self = roster.pin;
    this.#roster = roster;
    this.#tunnels = tunnels;
    this.#unansweredMax = UNANSWERED_MAX * multiplier;
  }

  configuration(): RaftConfiguration {
    const { registry, peers } = this.#roster;
    return {
      generation: registry.generation,
      voters: registry.nodes.filter(votes).map(({ pin }) => pin),
      others: peers.map(({ pin }) => pin),
    };
  }

  ask(pin: string, request: LeaseMessage): Promise<LeaseReply> {
    const present = this.#links.get(pin);
    if (present !== undefined && present.waiting.length >= this.#unansweredMax) this.#drop(pin, present);
    const link = this.#links.get(pin) ?? this.#connect(pin);
    const answer = Promise.withResolvers<LeaseReply>();
    link.waiting.push(answer);
    link.connection.then((connection) => send(connection, request)).catch(() => this.#drop(pin, link));
    return answer.promise;
  }

  #connect(pin: string): Link {
    const link: Link = { connection: this.#tunnels.open(pin, 'lease').then(statusConnection), waiting: [] };
    const drop = () => this.#drop(pin, link);
    this.#links.set(pin, link);
    link.connection
      .then((connection) =>
        receive<LeaseReply>(connection, (answer) => link.waiting.shift()?.resolve(answer)),
      )
      .then(drop, drop);
    return link;
  }

  /**
   * Closes a connection and fails its requests. It logs nothing, because the status exchange already logs why a node cannot be
   * reached.
   */
  #drop(pin: string, link: Link): void {
    if (this.#links.get(pin) === link) this.#links.delete(pin);
    link.connection.then((connection) => connection.close()).catch(() => undefined);
    for (const { reject } of link.waiting.splice(0)) reject(new Fault('the node cannot be reached'));
  }
}

/** Serves the lease requests of a caller that the tunnels have admitted. */
export function serveLease(socket: TLSSocket, answer: (request: LeaseMessage) => LeaseReply): void {
  const connection = statusConnection(socket);
  const close = () => connection.close();
  receive<LeaseMessage>(connection, (request) => send(connection, answer(request))).then(close, close);
}

function send(connection: FrameSocket, message: LeaseMessage | LeaseReply): Promise<void> {
  return connection.send(utf8(JSON.stringify(message)));
}

async function receive<Message>(connection: FrameSocket, take: (message: Message) => unknown): Promise<void> {
  for (let frame = await connection.receive(); frame !== undefined; frame = await connection.receive())
    await take(JSON.parse(text(frame)));
}
