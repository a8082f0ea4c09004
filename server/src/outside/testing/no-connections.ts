/** For tests of an address guard: even a broken guard must open no socket, also not to a proxy. */
import { Socket } from 'node:net';
import type { TestContext } from 'node:test';

export function withoutConnections(t: TestContext): void {
  t.mock.method(Socket.prototype, 'connect', () => {
    throw new Error('the guard let a connection through');
  });
}
