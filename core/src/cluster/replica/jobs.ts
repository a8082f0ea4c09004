/** The background jobs of a replica. */
import type { Job, Jobs } from '../../base/jobs.ts';

const RETRY_MS_MIN = 100;
/** Failures within this time are expected: a start, an election or a step-down makes jobs fail briefly. */
const QUIET_MS = 10_000;

const JOBS = {
  follow: { name: 'apply the Raft log', pauseMs: 0, retryMsMax: 200 },
  sync: { name: 'sync the WAL', pauseMs: 500, retryMsMax: 1000 },
  trim: { name: 'trim the Raft log', pauseMs: 2000, retryMsMax: 5000 },
  copy: { name: 'copy the data from another Raft node', pauseMs: 0, retryMsMax: 15_000 },
  compact: { name: 'compact the storage', pauseMs: 0, retryMsMax: 60_000 },
  abort: { name: 'cancel the replacement of the data', pauseMs: 0, retryMsMax: 2000 },
  drop: { name: 'delete staged data', pauseMs: 0, retryMsMax: 60_000 },
  scrub: { name: 'check the stored data', pauseMs: 0, retryMsMax: 60_000 },
  own: { name: 'check the cluster-local entries', pauseMs: 0, retryMsMax: 60_000 },
} as const;

/** Starts a job, unless it is running or in its backoff. */
export function startJob(jobs: Jobs, kind: keyof typeof JOBS, run: Job['run']): void {
  const { name, pauseMs, retryMsMax } = JOBS[kind];
  const failure = ['warn', `could not ${name}; retrying`] as const;
  jobs.ifDue({ name, failure, quietMs: QUIET_MS, pauseMs, retryMs: [RETRY_MS_MIN, retryMsMax], run });
}
