/** The frames with which a test plays a DR secondary. */
import { NO_HEAD } from '../dr/protocol/greeting.ts';
import type { Hello } from '../dr/protocol/handshake.ts';
import type { Ping } from '../dr/protocol/heartbeat.ts';
import { ABILITIES } from '../link/program.ts';

/** The hello of the secondary `m`, which has no data yet. */
export const EMPTY_HELLO: Hello = {
  kind: 'hello',
  version: 5,
  abilities: ABILITIES,
  software: '',
  purpose: 'follow',
  setId: '',
  clusterId: 'cluster-m',
  instanceId: 'i',
  secondaryId: 'm',
  epochs: [],
  head: NO_HEAD,
  time: 0,
  apiAddress: '',
  clusterAddresses: [],
};

/** The first heartbeat of a secondary that is syncing. */
export const FIRST_PING: Ping = {
  kind: 'ping',
  sequence: 1,
  time: 0,
  head: NO_HEAD,
  syncing: true,
  clockSkewMs: 0,
  roundTripMs: 0,
  canaryAgeMs: 0,
  strandedRecords: 0,
  apiAddress: '',
  clusterAddresses: [],
};
