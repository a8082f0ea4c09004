/** Loads the client of the configured witness. It connects to nothing, so a server starts while its witness is down. */
import type { Log } from '@holdfast/core/base/env';
import type { WitnessConfig } from '../config/witness-stanza.ts';
import { type Session, Witness } from './witness.ts';

export async function openWitness(config: WitnessConfig, log: Log): Promise<Witness> {
  return new Witness(config, await sessionsOf(config, log));
}

async function sessionsOf(config: WitnessConfig, log: Log): Promise<() => Session> {
  switch (config.type) {
    case 'etcd':
      return (await import('./etcd.ts')).etcdSessions(config);
    case 'postgresql':
      return (await import('./postgresql.ts')).postgresqlSessions(config, config.requestTimeoutMs, log);
    case 's3':
      return (await import('./s3.ts')).s3Sessions(config.bucket);
  }
}
