/** The job that advances tidy runs, and starts the automatic ones. */

import { AUTO_TIDY_SETTINGS } from '@holdfast/api/endpoints/pki-revocation';
import { utf8 } from '../../../base/bytes.ts';
import { isFarFuture } from '../../../base/steady-clock.ts';
import type { BackendJob } from '../../../model/logical/backend.ts';
import type { Context } from '../../../model/logical/context.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import type { JobContext } from '../../../model/logical/instance.ts';
import type { Json } from '../../../model/logical/request.ts';
import type { MountEntry } from '../../../model/mounts/mount.ts';
import { mountRequestPath } from '../../../model/mounts/mount.ts';
import { getJson } from '../../../storage/barrier/json-entry.ts';
import type { PkiStorage } from './catalog.ts';
import { keyCount } from './counts.ts';
import { configAt } from './settings.ts';
import { CERTIFICATE_PREFIX, REVOKED_PREFIX } from './stored.ts';
import { advanceRun, beginRun, getRun, type TidyRun } from './tidy-run.ts';

export const autoTidyConfig = configAt('config/auto-tidy', AUTO_TIDY_SETTINGS);

/** When automatic tidy was switched on, ms since 1970. */
export const ENABLED_TIME = 'tidy/enabled';

const POLL_INTERVAL_MS = 60_000;
/** The number of steps for one mount before the job moves on to the next. */
const STEPS_MAX = 64;
/** The minimum interval between automatic runs of one mount. */
const INTERVAL_MS_MIN = 1000;

export function wakeTidy({ view, mount, mounts }: Pick<Context, 'view' | 'mount' | 'mounts'>): void {
  view.afterCommit(() => mounts.wakeJobs(mount));
}

export const tidyJob: BackendJob = {
  name: 'tidy of certificates',
  intervalMs: POLL_INTERVAL_MS,
  runs: 'everywhere',
  step: tidyMount,
};

/** Advances or starts a mount's tidy run by a bounded number of steps. Returns the time until the mount has more work, ms. */
async function tidyMount({
  mount,
  instance,
  env,
  signal,
  activeSince,
  isWritable,
}: JobContext): Promise<number> {
  const { store } = instance;
  for (let steps = 0; steps < STEPS_MAX && !signal.aborted; steps++) {
    const outcome = await store.transact(async (tx) => {
      const storage = { view: await instance.view(tx), env };
      const run = await getRun(storage.view);
      const waitMs = (await dueTime(storage, run, mount, activeSince)) - env.clock.now();
      if (waitMs > 0) return waitMs;
      return run?.state === 'Running'
        ? advanceRun(storage, run, isWritable)
        : beginRun(storage, await autoTidyConfig.get(storage.view));
    });
    if (typeof outcome === 'number') return outcome;
    if (outcome.state !== 'Finished') continue;
    env.log.write('info', 'tidy of certificates finished', {
      mount: mountRequestPath(mount),
      checked: outcome.checked,
    });
    env.metrics.increment('vault.secrets.pki.tidy.success');
    await storedCounts(
      { env, instance, read: (work) => store.read(async (tx) => work(await instance.view(tx))) },
      mount,
      outcome.time,
    );
  }
  return 0;
}

async function dueTime(
  { view, env }: PkiStorage,
  run: TidyRun | undefined,
  mount: MountEntry,
  activeSince: number,
): Promise<number> {
  const past = (time = 0) => (isFarFuture(time, env.clock.now()) ? 0 : time);
  if (run?.state === 'Running')
    return run.settings.pause_duration > 0 ? past(run.time) + run.settings.pause_duration : 0;
  const config = await autoTidyConfig.get(view);
  if (!config.enabled) return Number.POSITIVE_INFINITY;
  const last = Math.max(past(run?.time), past(await getJson<number>(view, ENABLED_TIME)));
  const due = last + Math.max(config.interval_duration, INTERVAL_MS_MIN);
  if (last >= past(activeSince)) return due;
  // Each mount has its own offset in the window, so that they do not all start together.
  const share = (env.crypto.sha256(utf8(mount.uuid))[0] ?? 0) / 255;
  return Math.max(
    due,
    activeSince +
      (1 - share) * config.min_startup_backoff_duration +
      share * config.max_startup_backoff_duration,
  );
}

/** Returns the certificate counts, which are null unless the mount enables them. */
export async function storedCounts(
  external: Pick<ExternalContext, 'read' | 'env' | 'instance'>,
  mount: MountEntry,
  since = 0,
): Promise<Json> {
  const config = await external.read(autoTidyConfig.get);
  const count = async (prefix: string, metric: string): Promise<number | null> => {
    if (!config.maintain_stored_certificate_counts) return null;
    const total = await keyCount(external, prefix, since);
    if (config.publish_stored_certificate_count_metrics)
      external.env.metrics.gauge(metric, total, { mount_point: mountRequestPath(mount) });
    return total;
  };
  return {
    current_cert_store_count: await count(CERTIFICATE_PREFIX, 'vault.secrets.pki.total_certificates_stored'),
    current_revoked_cert_count: await count(
      REVOKED_PREFIX,
      'vault.secrets.pki.total_revoked_certificates_stored',
    ),
  };
}
