/**
 * A distant link between two groups of hosts. Their packets are routed through this process, which delays, drops and paces them, so
 * TCP behaves as it does on a real one. It needs no netem. The process must run on the clients' host.
 */
import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { existsSync, writeFileSync } from 'node:fs';
import { Daemon } from '../../tools/cluster/daemon.ts';
import { must } from '../../tools/need.ts';
import { CLIENTS } from './inside.ts';
import type { Lan } from './namespaces.ts';
import type { Random } from './random.ts';
import type { World } from './world.ts';

export const LINK = { roundTripMs: 100, lossShare: 0.01, bitsPerSecond: 10e6 } as const;
/** The routers' buffer. */
const QUEUE_MS = 200;
const DEVICE = 'wan';
const TABLE = '100';
const SOURCE_AT = 12;

type Packet = { readonly dueMs: number; readonly bytes: Buffer; readonly port: number };

export class Wan {
  /** The bytes of the IP packets that have crossed, in both directions. */
  bytes = 0;
  readonly #socket: Socket;
  readonly #random: Random;

  private constructor(socket: Socket, random: Random, near: ReadonlySet<string>) {
    this.#socket = socket;
    this.#random = random;
    const [there, back] = [this.#direction(), this.#direction()];
    socket.on('message', (bytes, { port }) => {
      const source = bytes.subarray(SOURCE_AT, SOURCE_AT + 4).join('.');
      (near.has(source) ? there : back)(bytes, port);
    });
  }

  /** Needs the program `socat`. */
  static async open(world: World, lan: Lan, near: readonly string[], far: readonly string[]): Promise<Wan> {
    const socket = createSocket({ type: 'udp4', recvBufferSize: 1 << 22 }).bind(0, '127.0.0.1');
    await once(socket, 'listening');
    socket.unref();
    const tunnel = `TUN,tun-name=${DEVICE},iff-no-pi,iff-up`;
    await new Daemon(world, ['socat', tunnel, `UDP:127.0.0.1:${socket.address().port}`]).start(
      async () =>
        existsSync(`/proc/sys/net/ipv4/conf/${DEVICE}`) &&
        must('ip', ['route', 'add', 'default', 'dev', DEVICE, 'table', TABLE]) === '',
    );
    must('ip', ['rule', 'add', 'iif', 'eth0', 'lookup', TABLE]);
    writeFileSync('/proc/sys/net/ipv4/ip_forward', '1');
    for (const device of ['all', 'eth0', DEVICE])
      writeFileSync(`/proc/sys/net/ipv4/conf/${device}/rp_filter`, '0');
    for (const one of near) for (const other of far) lan.detour(one, other, CLIENTS);
    return new Wan(socket, world.random.fork(), new Set(near.map((name) => lan.address(name))));
  }

  #direction(): (bytes: Buffer, port: number) => void {
    const queue: Packet[] = [];
    let freeMs = 0;
    const deliver = () => {
      for (let [next] = queue; next !== undefined; [next] = queue) {
        const waitMs = next.dueMs - performance.now();
        if (waitMs > 0) return void setTimeout(deliver, waitMs).unref();
        queue.shift();
        this.#socket.send(next.bytes, next.port, '127.0.0.1');
      }
    };
    return (bytes, port) => {
      const nowMs = performance.now();
      if (this.#random.chance(LINK.lossShare) || freeMs > nowMs + QUEUE_MS) return;
      freeMs = Math.max(freeMs, nowMs) + (8000 * bytes.length) / LINK.bitsPerSecond;
      this.bytes += bytes.length;
      if (queue.push({ dueMs: freeMs + LINK.roundTripMs / 2, bytes, port }) === 1) deliver();
    };
  }
}
