/** Starts the plugin of each mount, and sends it the `rollback` operation, on which it does its periodic work and its cleanup. */
import type { Slot } from '../../base/memory.ts';
import { paceOf } from '../../base/pace.ts';
import { loggedCause } from '../../model/leases/revoke.ts';
import type { BackendJob } from '../../model/logical/backend.ts';
import type { ExternalContext } from '../../model/logical/external-call.ts';
import { PluginUnavailable } from '../../model/logical/supervision.ts';
import { mountRequestPath } from '../../model/mounts/mount.ts';
import type { Tx } from '../../storage/barrier/store.ts';
import { handle } from './call.ts';
import { responseIn } from './errors.ts';
import { currentMount } from './host.ts';
import { needsPrimary } from './secondary.ts';
import { hostingOf, initialize, inSession, mountFields } from './session.ts';

/** As in Vault. */
const ROLLBACK_INTERVAL_MS = 60_000;

/**
 * When a mount's next `rollback` is due, on the monotonic clock. It outlives the plugin session, so restarts do not postpone the
 * work.
 */
const DUE: Slot<{ at?: number; isRunning?: boolean }> = { create: () => ({}) };

export const periodicJob: BackendJob = {
  name: 'periodic work of plugins',
  intervalMs: 5000,
  runs: 'everywhere',
  needsPlugins: true,
  changesOutside: true,
  async step({ runExternal, env, mount, signal }) {
    await runExternal(runPeriodicWork).catch((failure: unknown) => {
      // The supervisor and the readiness checks report a plugin that does not start.
      if (failure instanceof PluginUnavailable || signal.aborted) return;
      const fields = { mount: mountRequestPath(mount), reason: loggedCause(failure) };
      env.log.named('plugins').write('warn', 'periodic work of a plugin failed; retrying', fields);
    });
  },
};

function runPeriodicWork(external: ExternalContext): Promise<void> {
  const { instance, env, signal } = external;
  return inSession(instance, signal, async (session, mount) => {
    const move = async (tx: Tx) =>
      !(await currentMount(tx, instance)).isDisabled && session.entries.moveLocal(tx, env);
    const pace = paceOf(env);
    while (!signal.aborted && (await instance.store.transact(move))) await pace();
    const [due, now] = [instance.memory(DUE), env.clock.monotonic()];
    due.at ??= now + ROLLBACK_INTERVAL_MS;
    // The plugin's writes during a call are never refused, so the call is postponed for as long as a client's write would be
    // refused.
    if (now < due.at || due.isRunning || !(await hostingOf(instance).admits(mount))) return;
    due.at = now + ROLLBACK_INTERVAL_MS;
    due.isRunning = true;
    try {
      if (!session.isInitialized) await initialize(instance, session, mount, session.until);
      const reply = await handle(
        session,
        { operation: 'rollback', path: '', ...mountFields(mount) },
        external,
      );
      if (reply.error?.kind !== 'unsupported-operation' && !needsPrimary(instance, reply)) responseIn(reply);
    } finally {
      due.isRunning = false;
    }
  });
}
