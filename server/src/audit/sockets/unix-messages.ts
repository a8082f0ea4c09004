/** Connections over Unix datagram and packet sockets. Each line is one message. Loaded on demand. */
import { closeSync, writeSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { Mutex } from '@holdfast/core/base/mutex';
import { Fault } from '@holdfast/core/base/refusal';
import { Congested } from '@holdfast/core/model/audit/device';
import { connectMessages, type MessageSocketType } from '../../process/datagrams.ts';
import { Backlog } from '../backlog.ts';
import type { Connection } from './connection.ts';

export function connectUnixMessages(type: MessageSocketType, address: string, timeoutMs: number): Connection {
  return new MessageConnection(connectMessages(type, address), address, timeoutMs);
}

class MessageConnection implements Connection {
  readonly #name: string;
  readonly #timeoutMs: number;
  readonly #mutex = new Mutex();
  #descriptor: number | undefined;
  readonly #backlog = new Backlog();
  /** Set after a line has timed out. Until one gets through, lines fail without waiting. */
  #isStalled = false;

  constructor(descriptor: number, name: string, timeoutMs: number) {
    this.#descriptor = descriptor;
    this.#name = name;
    this.#timeoutMs = timeoutMs;
  }

  get isBroken(): boolean {
    return this.#descriptor === undefined;
  }

  async write(line: string): Promise<void> {
    if (!this.#backlog.add(line)) throw new Congested(`nobody reads ${this.#name}`);
    const deadline = performance.now() + this.#timeoutMs;
    await this.#mutex
      .run(async () => {
        // The kernel queues as few as ten messages, and Node cannot poll this descriptor.
        while (!this.#trySend(`${line}\n`)) {
          this.#isStalled ||= performance.now() >= deadline;
          if (this.#isStalled) throw new Fault(`nobody reads ${this.#name}`);
          await pause(1);
        }
        this.#isStalled = false;
      })
      .finally(() => this.#backlog.remove(line));
  }

  close(): void {
    if (this.#descriptor !== undefined) closeSync(this.#descriptor);
    this.#descriptor = undefined;
  }

  /** False while the collector's queue is full. */
  #trySend(message: string): boolean {
    if (this.#descriptor === undefined) throw new Fault(`the connection to ${this.#name} has ended`);
    try {
      writeSync(this.#descriptor, message);
      return true;
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (code === 'EAGAIN') return false;
      if (code === 'EMSGSIZE') throw new Fault(`the entry is too long for one message to ${this.#name}`);
      this.close();
      throw error;
    }
  }
}
