/**
 * Runs an external database plugin as a process, and calls it over gRPC. Each `open` creates one instance in it, for one database
 * connection.
 */
import { randomUUID } from 'node:crypto';
import type { Signal } from '@holdfast/core/base/env';
import type { DatabaseProcess, PluginDatabase, PluginLaunch } from '@holdfast/core/base/plugins';
import type { Caller } from './connection.ts';
import type { HostDeps } from './on-demand.ts';
import { startPlugin } from './start.ts';
import { DATABASE, writeChange, writeUser } from './wire/database.ts';
import { VERSION } from './wire/process.ts';
import { readStruct, writeStruct } from './wire/struct.ts';

export async function startDatabase(
  deps: HostDeps,
  launch: PluginLaunch,
  until: Signal,
): Promise<DatabaseProcess> {
  const { running, connection } = await startPlugin(deps, 'database', launch, until);
  return { ...running, open: () => databaseOf(connection.caller(randomUUID())) };
}

function databaseOf(call: Caller): PluginDatabase {
  return {
    async initialize(config, verifies, signal) {
      const reply = await call(DATABASE.initialize, { config: writeStruct(config), verifies }, signal);
      return readStruct(reply.config);
    },
    newUser: async (user, signal) => (await call(DATABASE.newUser, writeUser(user), signal)).text,
    async updateUser(change, signal) {
      await call(DATABASE.updateUser, writeChange(change), signal);
    },
    async deleteUser(username, texts, signal) {
      await call(DATABASE.deleteUser, { username, statements: { texts } }, signal);
    },
    type: async (signal) => (await call(DATABASE.type, {}, signal)).text,
    version: async (signal) => (await call(VERSION, {}, signal)).text,
    close: async (signal) => void (await call(DATABASE.close, {}, signal)),
  };
}
