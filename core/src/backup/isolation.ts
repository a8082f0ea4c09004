/**
 * The environment of an isolated copy. Core performs no I/O by itself, so a server that gets these dependencies, and none of the
 * original's, reaches no cluster, database, audit device, backup, log or metric.
 */

import { AwsFailure } from '../base/aws.ts';
import { DatabaseFailure } from '../base/databases.ts';
import { DirectoryFailure } from '../base/directories.ts';
import type { Env, Log } from '../base/env.ts';
import type { Outside } from '../base/outside.ts';
import { Fault } from '../base/refusal.ts';
import type { OpenDevice } from '../model/audit/device.ts';
import type { Json } from '../model/logical/request.ts';
import type { UnwrapAtPrimary } from '../replication/link/enroll/unwrap.ts';
import type { ReplicationNetwork } from '../replication/link/network.ts';

export type Isolation = {
  readonly env: Env;
  readonly network: ReplicationNetwork;
  readonly unwrapAtPrimary: UnwrapAtPrimary;
  readonly outside: Outside;
  readonly openAuditDevice: OpenDevice;
  readonly openLocalRecord: undefined;
  readonly metrics: () => { readonly contentType: string; readonly text: string };
  readonly hostInfo: () => Promise<Json>;
};

const ignore = () => undefined;
const done = async () => undefined;
const SILENT: Log = { write: ignore, named: () => SILENT };

/** Creates the isolated environment. `blocked` is called for each outbound call that the copy attempts. */
export function isolationOf(
  { clock, entropy, timers, crypto, libraries, budget }: Env,
  blocked: () => void,
): Isolation {
  const refuse = async (): Promise<never> => {
    blocked();
    throw new Fault('this server is an isolated copy: outbound connections are disabled');
  };
  const metrics = { increment: ignore, gauge: ignore, sample: ignore, withdraw: ignore };
  return {
    env: { clock, entropy, timers, crypto, libraries, log: SILENT, metrics, budget, jobs: new Set() },
    network: { connect: refuse, listen: async () => ({ close: done }) },
    unwrapAtPrimary: refuse,
    outside: {
      aws: {
        call: () => refuse().catch(({ message }) => Promise.reject(new AwsFailure('refused', message))),
      },
      podFiles: async () => ({ caPem: undefined, token: undefined }),
      http: refuse,
      directories: {
        session: () =>
          refuse().catch(({ message }) => Promise.reject(new DirectoryFailure('unreached', message))),
        keyPairProblem: done,
      },
      databases: {
        session: () =>
          refuse().catch(({ message }) => Promise.reject(new DatabaseFailure('unreached', message))),
      },
    },
    openAuditDevice: async () => ({ write: done, reopen: done, close: done }),
    openLocalRecord: undefined,
    metrics: () => ({ contentType: 'text/plain', text: '' }),
    hostInfo: async () => ({}),
  };
}
