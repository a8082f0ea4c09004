/**
 * The gRPC methods that a plugin calls on the server for one mount: storage, system view and events. Each takes and returns
 * encoded protobuf. Any other method is answered as unimplemented.
 */
import type { Decoded, Schema } from '@holdfast/api/protobuf';
import { messageOf } from '@holdfast/api/values';
import { type Pace, runPaced, type Steps } from '@holdfast/core/base/pace';
import type { PluginHost } from '@holdfast/core/base/plugins';
import { type Encodable, encode } from '../libraries/protobuf.ts';
import { ENTITY, GROUP, writeEntity, writeGroup } from './wire/identity.ts';
import { WRAP_INFO, writeWrapInfo } from './wire/logical.ts';
import { readStruct, STRUCT } from './wire/struct.ts';
import { EMPTY, msOf, nanosOf, readDocument, readMessage, TEXT } from './wire/values.ts';

export type Callback = (request: Uint8Array) => Promise<Buffer>;
export type Callbacks = Readonly<Record<string, Callback>>;

/** Plugins compare an error with this text of the SDK. */
const NO_ROTATION = 'rotation manager capabilities not supported in Vault community edition';
const STEP_KEYS = 4096;

const FLAG = { value: [1, 'bool'] } as const;
const NUMBER = { value: [1, 'long'] } as const;
const DONE = { error: [1, 'string'] } as const;
const ERROR = { error: [2, 'string'] } as const;
const ENTRY = { key: [1, 'string'], value: [2, 'bytes'], sealWrap: [3, 'bool'] } as const;
const WITH_ENTRY = { entry: [1, () => ENTRY] } as const;
const KEYS = { keys: [1, 'string', 'repeated'], ...ERROR } as const;
const PAGE = { prefix: [1, 'string'], after: [2, 'string'], limit: [3, 'int'] } as const;
const TO_WRAP = { data: [1, 'bytes'], ttl: [2, 'long'] } as const;
const VERSION = { version: [1, 'string'], metadata: [3, 'string'] } as const;
const TEXT_AND_SECONDS = { text: [1, 'string'], seconds: [2, 'int'] } as const;
const EVENT = {
  id: [1, 'string'],
  metadata: [2, () => STRUCT],
  entityIds: [3, 'string', 'repeated'],
  note: [4, 'string'],
} as const;

/** Returns the callbacks by gRPC method path. Without a host, those that need a mount fail with "the plugin is not mounted". */
export function callbacksOf(given: PluginHost | undefined, apiLevel: string, pace: () => Pace): Callbacks {
  const host = () => given ?? refuse('the plugin is not mounted');
  const services = {
    Storage: storageOf(host, pace),
    SystemView: { ...factsOf(host, apiLevel), ...servicesOf(host, pace) },
    Events: {
      SendEvent: served({ type: [1, 'string'], event: [2, () => EVENT] }, EMPTY, async ({ type, event }) => {
        await host().event({ ...event, type, metadata: readStruct(event?.metadata) });
        return {};
      }),
    },
    Observations: { RecordObservation: emptyReply() },
  };
  return Object.fromEntries(
    Object.entries(services).flatMap(([service, methods]) =>
      Object.entries(methods).map(([method, callback]) => [`/pb.${service}/${method}`, callback]),
    ),
  );
}

function storageOf(host: () => PluginHost, pace: () => Pace): Callbacks {
  const listed = async (keys: Promise<readonly string[]>) => runPaced(encodeKeys(await keys), pace());
  return {
    Get: served(TEXT, { ...WITH_ENTRY, ...ERROR }, async ({ text: key }) => {
      const value = await host().storage.get(key);
      return { entry: value && { key, value } };
    }),
    Put: served(WITH_ENTRY, DONE, async ({ entry }) => {
      const { key, value, sealWrap } = entry ?? refuse('cannot write nil entry');
      // The value is a view of a larger buffer, which a cache would keep alive.
      await host().storage.put(key, new Uint8Array(value), sealWrap);
      return {};
    }),
    Delete: served(TEXT, DONE, async ({ text }) => {
      await host().storage.delete(text);
      return {};
    }),
    List: served(TEXT, KEYS, ({ text }) => listed(host().storage.list(text))),
    ListPage: served(PAGE, KEYS, ({ prefix, after, limit }) =>
      listed(host().storage.list(prefix, { after, limit: limit > 0 ? limit : Number.POSITIVE_INFINITY })),
    ),
    IsTransactional: emptyReply(),
  };
}

/** Encodes a list of keys in steps. Concatenating protobuf messages concatenates their lists. */
function* encodeKeys(keys: readonly string[]): Steps<Buffer> {
  const parts: Buffer[] = [];
  for (let at = 0; at < keys.length; at += STEP_KEYS) {
    parts.push(encode(KEYS, { keys: keys.slice(at, at + STEP_KEYS) }));
    yield;
  }
  return Buffer.concat(parts);
}

function factsOf(host: () => PluginHost, apiLevel: string): Callbacks {
  const [version, metadata] = apiLevel.split('+');
  const mount = () => host().mount();
  return {
    DefaultLeaseTTL: served(EMPTY, NUMBER, async () => ({
      value: nanosOf((await mount()).defaultLeaseTtlMs),
    })),
    MaxLeaseTTL: served(EMPTY, NUMBER, async () => ({ value: nanosOf((await mount()).maxLeaseTtlMs) })),
    ReplicationState: served(EMPTY, { value: [1, 'int'] }, async () => ({
      value: await host().replicationState(),
    })),
    Tainted: served(EMPTY, FLAG, async () => ({ value: (await mount()).isTainted })),
    LocalMount: served(EMPTY, FLAG, async () => ({ value: (await mount()).isLocal })),
    CachingDisabled: emptyReply(),
    MlockEnabled: emptyReply(),
    PluginEnv: served(EMPTY, { value: [1, () => VERSION] }, async () => ({ value: { version, metadata } })),
    ClusterInfo: served(EMPTY, { name: [1, 'string'], id: [2, 'string'] }, () => host().cluster()),
  };
}

function servicesOf(host: () => PluginHost, pace: () => Pace): Callbacks {
  const noRotation = async () => refuse(NO_ROTATION);
  return {
    EntityInfo: served(TEXT, { entity: [1, () => ENTITY], ...ERROR }, async ({ text }) => {
      const entity = await host().entity(text);
      return { entity: entity && writeEntity(entity) };
    }),
    GroupsForEntity: served(TEXT, { groups: [1, () => GROUP, 'repeated'], ...ERROR }, async ({ text }) => ({
      groups: (await host().groups(text)).map(writeGroup),
    })),
    ResponseWrapData: served(TO_WRAP, { info: [1, () => WRAP_INFO], ...ERROR }, async ({ data, ttl }) => {
      const document = await runPaced(readDocument(data), pace());
      return { info: writeWrapInfo(await host().wrap(document ?? {}, msOf(ttl))) };
    }),
    GeneratePasswordFromPolicy: served(TEXT, TEXT, async ({ text }) => ({
      text: await host().password(text),
    })),
    GenerateIdentityToken: served(TEXT_AND_SECONDS, TEXT_AND_SECONDS, async ({ text, seconds }) => {
      const { token, ttlMs } = await host().identityToken(text, Math.max(0, seconds) * 1000);
      return { text: token, seconds: Math.floor(ttlMs / 1000) };
    }),
    RegisterRotationJob: noRotation,
    RegisterRotationJobWithResponse: noRotation,
    // No job exists. An error would keep a configuration from Vault Enterprise from being read, or its schedule from being removed.
    GetRotationInformation: emptyReply(),
    DeregisterRotationJob: emptyReply(),
  };
}

/**
 * Builds a callback from its schemas and handler. A failure goes into the reply's `error` where it has one, because the SDK
 * passes only that text on unchanged.
 */
function served<const Q extends Schema, const A extends Schema>(
  request: Q,
  reply: A,
  answer: (input: Decoded<Q>) => Promise<NoInfer<Encodable<A>> | Buffer>,
): Callback {
  return async (bytes) => {
    const input = readMessage(request, bytes);
    try {
      const given = await answer(input);
      return Buffer.isBuffer(given) ? given : encode(reply, given);
    } catch (failure) {
      const field = reply['error'];
      if (field === undefined) throw failure;
      // An empty text would mean success.
      return encode({ error: [field[0], 'string'] }, { error: messageOf(failure) || 'internal error' });
    }
  };
}

/** A callback that returns an empty reply, in which every field is zero or false. */
function emptyReply(): Callback {
  const reply = Promise.resolve(Buffer.alloc(0));
  return () => reply;
}

function refuse(message: string): never {
  throw new Error(message);
}
