/** Runs an external secrets engine or auth method as a plugin process, and calls it over gRPC. */
import { randomUUID } from 'node:crypto';
import type { Signal } from '@holdfast/core/base/env';
import { paceOf, runPaced } from '@holdfast/core/base/pace';
import {
  type BackendProcess,
  type PluginBackend,
  PluginFailure,
  type PluginLaunch,
  type PluginRequest,
} from '@holdfast/core/base/plugins';
import { createScope } from '@holdfast/core/base/scope';
import { Broker } from './broker.ts';
import { callbacksOf } from './callbacks.ts';
import type { Caller } from './connection.ts';
import type { HostDeps } from './on-demand.ts';
import { startPlugin } from './start.ts';
import { BACKEND, PATHS, readError, readReply, writeRequest } from './wire/logical.ts';
import { VERSION } from './wire/process.ts';
import { readMessage, writeLabels } from './wire/values.ts';

const TYPES = ['unknown', 'secret', 'auth'] as const;

/** Starts the plugin, which runs until `until` is aborted. The result's `setup` creates one mount's backend in that process. */
export async function startBackend(
  deps: HostDeps,
  launch: PluginLaunch,
  until: Signal,
): Promise<BackendProcess> {
  const { env, apiLevel } = deps;
  const plugin = await startPlugin(deps, 'backend', launch, until);
  const broker = new Broker(env, plugin);
  const sent = (request: PluginRequest) => {
    broker.noteRequest();
    return runPaced(writeRequest(request), paceOf(env));
  };
  const setup: BackendProcess['setup'] = async ({ uuid, config, host }, signal) => {
    const call = plugin.connection.caller(randomUUID());
    const mounted = createScope(plugin.alive);
    try {
      const brokerId = await broker.serve(
        callbacksOf(host, apiLevel, () => paceOf(env)),
        mounted.signal,
      );
      const { text } = await call(BACKEND.setup, { brokerId, uuid, config: writeLabels(config) }, signal);
      if (text !== '') throw new PluginFailure('refused', text);
      return {
        ...(await describe(call, signal)),
        initialize: async (signal) => readError((await call(BACKEND.initialize, {}, signal)).error),
        async handle(request, signal) {
          const reply = await call(BACKEND.handle, { request: await sent(request) }, signal);
          return await runPaced(readReply(reply), paceOf(env));
        },
        async exists(request, signal) {
          const reply = await call(BACKEND.exists, { request: await sent(request) }, signal);
          return { ...reply, error: readError(reply.error) };
        },
        invalidate: async (key, signal) => void (await call(BACKEND.invalidate, { text: key }, signal)),
        cleanup: async (signal) => void (await call(BACKEND.cleanup, {}, signal).finally(mounted.end)),
      };
    } catch (failure) {
      await mounted.end();
      throw failure;
    }
  };
  return { ...plugin.running, setup };
}

async function describe(
  call: Caller,
  signal: Signal,
): Promise<Pick<PluginBackend, 'type' | 'version' | 'paths'>> {
  const [{ type }, { text: version }, { paths = readMessage(PATHS, Buffer.alloc(0)) }] = await Promise.all([
    call(BACKEND.type, {}, signal),
    call(VERSION, {}, signal),
    call(BACKEND.paths, {}, signal),
  ]);
  return { type: TYPES[type] ?? 'unknown', version, paths };
}
