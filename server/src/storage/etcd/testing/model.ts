/** A model of etcd's key-value store: revisions, transactions, compaction and limits. For fast tests and the simulation. */
import type { Bytes } from '@holdfast/core/base/bytes';
import { SortedMap } from '@holdfast/core/storage/engine/sorted-map';
import { encode } from '../../../libraries/protobuf.ts';
import {
  type Compare,
  type KeyValue,
  METHODS,
  type Method,
  type Operation,
  type Request,
  type Response,
} from '../api.ts';
import type { Channel } from '../grpc.ts';
import type { Endpoint } from '../link.ts';
import { statusProblem } from '../problem.ts';
import { DEFAULT_LIMITS } from '../staging.ts';

/** gRPC status codes. */
const INVALID = 3;
const EXHAUSTED = 8;
const OUT_OF_RANGE = 11;

type Version = { readonly revision: number; readonly value: Bytes | undefined };
export type Change = { readonly key: Buffer; readonly value: Bytes | undefined };

export class EtcdModel {
  revision = 1;
  term = 1;
  compacted = 0;
  /** As in etcd, the transaction that crosses the quota is applied and refused, and raises the alarm. */
  space: 'free' | 'exhausted' | 'alarm' = 'free';
  /** The number of keys that range reads have walked over, which is their cost in etcd. */
  walked = 0;
  applied: (changes: readonly Change[]) => void = () => undefined;
  /** By key in Latin-1, which sorts as its bytes do. */
  readonly #versions = new SortedMap<Version[]>();

  /** `at` is the revision of a member that is behind. Throws EtcdProblem. */
  answer<M extends Method>(method: M, request: Request<M>, at: number = this.revision): Response<M> {
    if (method === 'range') return this.range(request as Request<'range'>, at) as Response<M>;
    if (method === 'txn') return this.txn(request as Request<'txn'>, at) as Response<M>;
    throw new Error(`the model of etcd has no ${method}`);
  }

  range(request: Request<'range'>, at: number = this.revision): Response<'range'> {
    const revision = request.revision || at;
    if (revision > at)
      throw statusProblem(OUT_OF_RANGE, 'etcdserver: mvcc: required revision is a future revision');
    if (request.revision && revision < this.compacted) {
      throw statusProblem(OUT_OF_RANGE, 'etcdserver: mvcc: required revision has been compacted');
    }
    const found = this.#find(request, revision);
    const kvs = found
      .slice(0, request.countOnly ? 0 : request.limit || undefined)
      .map((each) => (request.keysOnly ? { ...each, value: Buffer.alloc(0) } : each));
    return { header: this.#header(at), kvs, more: kvs.length < found.length, count: found.length };
  }

  txn(request: Request<'txn'>, at: number = this.revision): Response<'txn'> {
    const changes: Change[] = [];
    if (isReadOnly(request)) return this.#run(request, changes, at);
    checkLimits(request);
    const needsSpace = hasPut(request) && this.space !== 'free';
    const noSpace = () => statusProblem(EXHAUSTED, 'etcdserver: mvcc: database space exceeded');
    if (needsSpace && this.space === 'alarm') throw noSpace();
    this.#checkDuplicates(request);
    const response = this.#run(request, changes, this.revision + 1);
    if (changes.length > 0) {
      this.revision += 1;
      this.applied(changes);
    }
    if (!needsSpace) return { ...response, header: this.#header(this.revision) };
    this.space = 'alarm';
    throw noSpace();
  }

  #run(request: Request<'txn'>, changes: Change[], revision: number): Response<'txn'> {
    const succeeded = (request.compare ?? []).every((compare) => this.#holds(compare, revision));
    const set = (key: Bytes, value: Bytes | undefined) => {
      const versions = this.#versions.get(latin(key)) ?? [];
      versions.push({ revision, value });
      this.#versions.set(latin(key), versions);
      changes.push({ key: Buffer.from(key), value });
    };
    const responses = ((succeeded ? request.success : request.failure) ?? []).map((operation) => {
      const { range, put, delete: deleted, txn } = operation;
      if (put?.key !== undefined) set(put.key, Buffer.from(put.value ?? []));
      if (deleted !== undefined) for (const { key } of this.#find(deleted, revision)) set(key, undefined);
      if (txn !== undefined) this.#run(txn, changes, revision);
      return { range: range && this.range(range, revision) };
    });
    return { header: this.#header(revision), succeeded, responses };
  }

  #checkDuplicates(request: Request<'txn'>): void {
    const keys = flat(request.success).flatMap(({ put }) => (put?.key === undefined ? [] : [latin(put.key)]));
    if (new Set(keys).size < keys.length)
      throw statusProblem(INVALID, 'etcdserver: duplicate key given in txn request');
  }

  #holds({ key, modRevision, value }: Compare, revision: number): boolean {
    const [found] = this.#find({ key }, revision);
    if (value === undefined) return (found?.modRevision ?? 0) === modRevision;
    return found !== undefined && Buffer.compare(found.value, value) === 0;
  }

  #find({ key, rangeEnd }: Request<'range'>, revision: number): readonly KeyValue[] {
    const from = latin(key ?? Buffer.alloc(0));
    const found: KeyValue[] = [];
    for (const [name, versions] of this.#versions.entries(
      from,
      rangeEnd?.length ? latin(rangeEnd) : `${from}\0`,
    )) {
      this.walked += 1;
      const version = versions.findLast((each) => each.revision <= revision);
      if (version?.value === undefined) continue;
      found.push({ key: Buffer.from(name, 'latin1'), modRevision: version.revision, value: version.value });
    }
    return found;
  }

  #header(revision: number): Response<'range'>['header'] {
    return { clusterId: '1', memberId: '1', revision, term: this.term };
  }
}

export function isReadOnly({ success = [], failure = [] }: Request<'txn'>): boolean {
  return [...success, ...failure].every(({ range }) => range !== undefined);
}

/** An endpoint whose calls `answer` serves. */
export function endpointTo(
  name: string,
  answer: (method: Method, request: Request<Method>, needsLeader: boolean) => Promise<unknown>,
): Endpoint {
  const channel: Channel = {
    isOpen: true,
    send: <M extends Method>(method: M, request: Request<M>, { hasleader }: { hasleader?: string }) => ({
      response: answer(method, request, hasleader !== undefined) as Promise<Response<M>>,
      cancel: () => undefined,
    }),
    close: () => undefined,
  };
  return { name, openChannel: async () => channel };
}

function checkLimits(request: Request<'txn'>): void {
  if (encode(METHODS.txn.request, request).length > DEFAULT_LIMITS.bytesMax) {
    throw statusProblem(INVALID, 'etcdserver: request is too large');
  }
  if (operationsOf(request) > DEFAULT_LIMITS.operationsMax) {
    throw statusProblem(INVALID, 'etcdserver: too many operations in txn request');
  }
}

function operationsOf({ success = [] }: Request<'txn'>): number {
  return (
    success.length + Math.max(0, ...success.map(({ txn }) => (txn === undefined ? 0 : operationsOf(txn))))
  );
}

function hasPut(request: Request<'txn'>): boolean {
  return flat(request.success).some(({ put }) => put !== undefined);
}

function flat(operations: readonly Operation[] = []): readonly Operation[] {
  return operations.flatMap((operation) =>
    operation.txn === undefined ? [operation] : flat(operation.txn.success),
  );
}

function latin(key: Bytes): string {
  return Buffer.from(key).toString('latin1');
}
