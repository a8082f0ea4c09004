/** Bugs that come between a plugin's change in an external system and its write. */
import type { Mutant } from '../src/mutants/mutant.ts';

const LOSES = 'a rotated password is lost';
const CONCEALS = 'a rotated password is lost, and the mount is not named';

export const PLUGIN_MUTANTS: readonly Mutant[] = [
  {
    name: 'a-stop-waits-for-no-call',
    file: 'base/limits.ts',
    find: 'export const CALLS_DRAIN_MS_MAX = 30_000;',
    replace: 'export const CALLS_DRAIN_MS_MAX = 0;',
    breaks: `${LOSES} at a step-down, seal, shutdown or switchover`,
    profile: 'rotating-planned',
  },
  {
    name: 'a-write-of-a-plugin-is-refused',
    file: 'requests/kernel/plugins/hosting.ts',
    find: 'hasActed: () => true',
    replace: 'hasActed: () => false',
    breaks: `${LOSES} in synchronous mode, without a failover`,
    profile: 'rotating-synchronous',
  },
  {
    name: 'a-lapse-kills-a-call',
    file: 'requests/kernel/plugins/supervisor.ts',
    find: 'this.#close(binding, clock.monotonic() + CALLS_DRAIN_MS_MAX)',
    replace: 'life.end()',
    breaks: `${LOSES} when the write lease lapses`,
    profile: 'rotating-synchronous',
  },
  {
    name: 'periodic-work-needs-no-secondary',
    file: 'backends/plugins/periodic.ts',
    find: ' || !(await hostingOf(instance).admits(mount))',
    replace: '',
    breaks: `${LOSES} by a failover in synchronous mode`,
    profile: 'rotating-unprotected',
  },
  {
    name: 'an-aborted-call-is-not-recorded',
    file: 'requests/kernel/bulkheads/interruption-records.ts',
    find: "await record(env, tx, paths, 'a call did not finish');",
    replace: '',
    breaks: `${CONCEALS} after a planned stop`,
    profile: 'rotating-slowly',
  },
  {
    name: 'a-crash-names-no-mount',
    file: 'requests/kernel/bulkheads/interruption-records.ts',
    find: 'hasFailedOver || hasCrashed',
    replace: 'hasFailedOver',
    breaks: `${CONCEALS} after a crash`,
    profile: 'rotating',
  },
  {
    name: 'a-failover-names-no-mount',
    file: 'requests/kernel/bulkheads/interruption-records.ts',
    find: 'hasFailedOver || hasCrashed',
    replace: 'hasCrashed',
    breaks: `${CONCEALS} after a failover`,
    profile: 'rotating',
  },
];
