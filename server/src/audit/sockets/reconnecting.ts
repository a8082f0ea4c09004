/** An audit device over a connection that may end. It reconnects once; if that fails, the audit broker makes further attempts. */
import { messageOf } from '@holdfast/api/values';
import { type AuditDevice, Unreachable } from '@holdfast/core/model/audit/device';
import type { Connect, Connection } from './connection.ts';

/** Replaced connections that may still be delivering to a stalled collector. */
const RETIRED_MAX = 4;

type State =
  | { readonly kind: 'connected'; readonly connection: Connection }
  /** The first attempt after a connection has ended. Lines wait for it. */
  | { readonly kind: 'connecting'; readonly attempt: Promise<void> }
  | { readonly kind: 'down'; readonly failure: Unreachable }
  | { readonly kind: 'closed' };

/** Connects and returns the device. `name` identifies the collector in errors. Rejects with Unreachable. */
export async function reconnectingDevice(name: string, connect: Connect): Promise<AuditDevice> {
  const named = () =>
    connect().catch((error: unknown) => {
      throw new Unreachable(`could not connect to ${name}: ${messageOf(error)}`, error);
    });
  return new ReconnectingDevice(named, await named());
}

class ReconnectingDevice implements AuditDevice {
  readonly #connect: Connect;
  #state: State;
  readonly #retired: Connection[] = [];

  constructor(connect: Connect, connection: Connection) {
    this.#connect = connect;
    this.#state = { kind: 'connected', connection };
  }

  /** A line whose connection ends while it is sent is resent once, so a collector may get it twice. */
  async write(line: string): Promise<void> {
    const connection = await this.#current();
    try {
      await connection.write(line);
    } catch (error) {
      if (!connection.isBroken) throw error;
      await (await this.#current()).write(line);
    }
  }

  /** Reconnects, because the collector's name may resolve to another address by now. */
  async reopen(): Promise<void> {
    if (this.#state.kind === 'connected') this.#replace(this.#state.connection);
    await this.#current();
  }

  async close(): Promise<void> {
    for (const connection of this.#retired.splice(0)) connection.close();
    if (this.#state.kind === 'connected') this.#state.connection.close();
    this.#state = { kind: 'closed' };
  }

  async #current(): Promise<Connection> {
    if (this.#state.kind === 'connected' && this.#state.connection.isBroken)
      this.#replace(this.#state.connection);
    if (this.#state.kind === 'connecting') await this.#state.attempt;
    const state = this.#state;
    if (state.kind === 'connected') return state.connection;
    throw state.kind === 'down' ? state.failure : new Unreachable('the audit device has no connection');
  }

  #replace(connection: Connection): void {
    if (connection.retire === undefined || connection.isBroken) connection.close();
    else {
      connection.retire();
      if (this.#retired.push(connection) > RETIRED_MAX) this.#retired.shift()?.close();
    }
    this.#state = { kind: 'connecting', attempt: this.#attempt() };
  }

  #attempt(): Promise<void> {
    return this.#connect().then(
      (connection) => {
        if (this.#state.kind === 'closed') connection.close();
        else this.#state = { kind: 'connected', connection };
      },
      (failure: Unreachable) => {
        if (this.#state.kind !== 'closed') this.#state = { kind: 'down', failure };
      },
    );
  }
}
