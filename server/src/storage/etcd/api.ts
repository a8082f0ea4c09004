/** The calls and fields of etcd's v3 API that are used here. Field numbers are those of `rpc.proto` and `kv.proto`, 3.4 to 3.6. */
import type { Decoded, Schema } from '@holdfast/api/protobuf';
import type { Encodable } from '../../libraries/protobuf.ts';

const HEADER = { clusterId: [1, 'id'], memberId: [2, 'id'], revision: [3, 'int'], term: [4, 'int'] } as const;
const header = [1, () => HEADER] as const;
const ONLY_HEADER = { header } as const;

const KEY_VALUE = { key: [1, 'bytes'], modRevision: [3, 'int'], value: [5, 'bytes'] } as const;

const RANGE = {
  key: [1, 'bytes'],
  rangeEnd: [2, 'bytes'],
  limit: [3, 'int'],
  revision: [4, 'int'],
  serializable: [7, 'bool'],
  keysOnly: [8, 'bool'],
  countOnly: [9, 'bool'],
} as const;

const RANGE_RESPONSE = {
  header,
  kvs: [2, () => KEY_VALUE, 'repeated'],
  more: [3, 'bool'],
  /** Number of keys in the range, regardless of the limit. */
  count: [4, 'int'],
} as const;

const PUT = { key: [1, 'bytes'], value: [2, 'bytes'] } as const;
const DELETE = { key: [1, 'bytes'], rangeEnd: [2, 'bytes'] } as const;

/** Compares for equality. Built by `hasRevision` and `hasValue`. */
const COMPARE = {
  target: [2, 'int'],
  key: [3, 'bytes'],
  modRevision: [6, 'int'],
  value: [7, 'bytes'],
} as const;
const TARGETS = { modRevision: 2, value: 3 } as const;

const OPERATION = {
  range: [1, () => RANGE],
  put: [2, () => PUT],
  delete: [3, () => DELETE],
  txn: [4, () => TXN],
} as const;

type TxnSchema = {
  readonly compare: readonly [1, () => typeof COMPARE, 'repeated'];
  readonly success: readonly [2, () => typeof OPERATION, 'repeated'];
  readonly failure: readonly [3, () => typeof OPERATION, 'repeated'];
};

const TXN: TxnSchema = {
  compare: [1, () => COMPARE, 'repeated'],
  success: [2, () => OPERATION, 'repeated'],
  failure: [3, () => OPERATION, 'repeated'],
};

const RESULT = { range: [1, () => RANGE_RESPONSE] } as const;
const TXN_RESPONSE = { header, succeeded: [2, 'bool'], responses: [3, () => RESULT, 'repeated'] } as const;

const MEMBER = {
  id: [1, 'id'],
  /** Empty until the member has started. */
  name: [2, 'string'],
  peerUrls: [3, 'string', 'repeated'],
  clientUrls: [4, 'string', 'repeated'],
  isLearner: [5, 'bool'],
} as const;
const MEMBER_ID = { id: [1, 'id'] } as const;

const STATUS = {
  header,
  version: [2, 'string'],
  dbSize: [3, 'int'],
  /** The leader's ID, or '0' while there is none. */
  leader: [4, 'id'],
  raftIndex: [5, 'int'],
  raftTerm: [6, 'int'],
  raftAppliedIndex: [7, 'int'],
  errors: [8, 'string', 'repeated'],
  dbSizeInUse: [9, 'int'],
  isLearner: [10, 'bool'],
  /** Reported since 3.6. */
  dbSizeQuota: [12, 'int'],
} as const;

const ALARM = { memberId: [1, 'id'], alarm: [2, 'int'] } as const;
export const ALARM_ACTIONS = { get: 0, deactivate: 2 } as const;
export const ALARMS = { noSpace: 1, corrupt: 2 } as const;

export const METHODS = {
  range: { path: 'KV/Range', request: RANGE, response: RANGE_RESPONSE },
  txn: { path: 'KV/Txn', request: TXN, response: TXN_RESPONSE },
  compact: {
    path: 'KV/Compact',
    request: { revision: [1, 'int'], physical: [2, 'bool'] },
    response: ONLY_HEADER,
  },
  memberList: {
    path: 'Cluster/MemberList',
    request: {},
    response: { header, members: [2, () => MEMBER, 'repeated'] },
  },
  memberAdd: {
    path: 'Cluster/MemberAdd',
    request: { peerUrls: [1, 'string', 'repeated'], isLearner: [2, 'bool'] },
    response: { header, member: [2, () => MEMBER], members: [3, () => MEMBER, 'repeated'] },
  },
  memberPromote: { path: 'Cluster/MemberPromote', request: MEMBER_ID, response: ONLY_HEADER },
  memberRemove: { path: 'Cluster/MemberRemove', request: MEMBER_ID, response: ONLY_HEADER },
  status: { path: 'Maintenance/Status', request: {}, response: STATUS },
  moveLeader: { path: 'Maintenance/MoveLeader', request: MEMBER_ID, response: ONLY_HEADER },
  defragment: { path: 'Maintenance/Defragment', request: {}, response: ONLY_HEADER },
  alarm: {
    path: 'Maintenance/Alarm',
    request: { action: [1, 'int'], memberId: [2, 'id'], alarm: [3, 'int'] },
    response: { header, alarms: [2, () => ALARM, 'repeated'] },
  },
  authenticate: {
    path: 'Auth/Authenticate',
    request: { name: [1, 'string'], password: [2, 'string'] },
    response: { header, token: [2, 'string'] },
  },
} as const satisfies Record<string, { path: string; request: Schema; response: Schema }>;

export type Method = keyof typeof METHODS;
export type Request<M extends Method> = Encodable<(typeof METHODS)[M]['request']>;
export type Response<M extends Method> = Decoded<(typeof METHODS)[M]['response']>;

export type KeyValue = Decoded<typeof KEY_VALUE>;
export type Compare = Encodable<typeof COMPARE>;
export type Operation = Encodable<typeof OPERATION>;
export type EtcdMember = Decoded<typeof MEMBER>;
export type EtcdStatus = Decoded<typeof STATUS>;
export type EtcdAlarm = Decoded<typeof ALARM>;

/** A comparison that holds if `key` was last written at `modRevision`. 0 means that the key does not exist. */
export function hasRevision(key: Uint8Array, modRevision: number): Compare {
  return { target: TARGETS.modRevision, key, modRevision };
}

/** A comparison that holds if `key` exists with this value. */
export function hasValue(key: Uint8Array, value: Uint8Array): Compare {
  return { target: TARGETS.value, key, value };
}

/**
 * The range of all keys that begin with `prefix`, which is not empty. UTF-8 has no byte 0xff, so the last byte can be
 * incremented.
 */
export function withPrefix(prefix: string): { readonly key: Buffer; readonly rangeEnd: Buffer } {
  const rangeEnd = Buffer.from(prefix);
  rangeEnd.writeUInt8((rangeEnd.at(-1) as number) + 1, rangeEnd.length - 1);
  return { key: Buffer.from(prefix), rangeEnd };
}

/** The store's revision at the time of the response. */
export function revisionOf(response: Decoded<typeof ONLY_HEADER>): number {
  return response.header?.revision ?? 0;
}
