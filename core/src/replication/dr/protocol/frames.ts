/** The DR protocol: its ALPN name, its versions and its frames by number (docs/formats/frames.md). */
import type { Bytes } from '../../../base/bytes.ts';
import * as bootstrap from '../../link/frames/bootstrap.ts';
import { type ChannelEnv, FrameChannel } from '../../link/frames/channel.ts';
import { FrameCodec } from '../../link/frames/codec.ts';
import type { Connection } from '../../link/network.ts';
import * as stranded from '../../skeleton/stranded/frames.ts';
import { FILE_FRAMES, type FileFrame } from '../../sync/file-frames.ts';
import { SYNC_FRAMES, type SyncFrame } from '../../sync/frames.ts';
import * as heartbeat from './heartbeat.ts';
import { type Hello, readHello, writeHello } from './hello.ts';
import { type RpcFrame, readRpc, writeRpc } from './rpc.ts';
import * as stream from './stream.ts';
import { type Refuse, readRefuse, readWelcome, type Welcome, writeRefuse, writeWelcome } from './welcome.ts';

/** Vault's name of the DR protocol on the cluster port. */
export const ALPN_DR = 'replication_dr_v1';

/** Versions N and N-1 interoperate. */
export const PROTOCOL_VERSION = 5;
export const PROTOCOL_VERSION_MIN = 1;
/** The first version in which a primary serves a scan-request. */
export const SCAN_VERSION = 2;
/** The first version in which a secondary serves a stranded-request. */
export const STRANDED_VERSION = 3;
/** The first version in which a primary serves a checkpoint-request. */
export const FILE_COPY_VERSION = 4;
/** The first version in which an ack may cover records that are durable but not yet applied. */
export const UNAPPLIED_ACK_VERSION = 4;
/** The first version in which a secondary serves a fetch-request. */
export const HEAL_VERSION = 5;

export type Frame =
  | Hello
  | Welcome
  | Refuse
  | RpcFrame
  | bootstrap.BootstrapRequest
  | bootstrap.BootstrapPackage
  | stream.Follow
  | stream.FollowAnswer
  | stream.Records
  | stream.Ack
  | stream.Sealed
  | heartbeat.Ping
  | heartbeat.Pong
  | heartbeat.Grant
  | stranded.StrandedRequest
  | stranded.StrandedAnswer
  | SyncFrame
  | FileFrame;

export type FrameKind = Frame['kind'];
export type FrameOf<K extends FrameKind> = Extract<Frame, { readonly kind: K }>;
export type Channel = FrameChannel<Frame>;

export const DR_CODEC: FrameCodec<Frame> = new FrameCodec<Frame>({
  hello: { number: 1, write: writeHello, read: readHello },
  welcome: { number: 2, write: writeWelcome, read: readWelcome },
  refuse: { number: 3, write: writeRefuse, read: readRefuse },
  'bootstrap-request': {
    number: 4,
    write: bootstrap.writeBootstrapRequest,
    read: bootstrap.readBootstrapRequest,
  },
  'bootstrap-package': {
    number: 5,
    write: bootstrap.writeBootstrapPackage,
    read: bootstrap.readBootstrapPackage,
  },
  follow: { number: 6, write: stream.writeFollow, read: stream.readFollow },
  'follow-answer': { number: 7, write: stream.writeFollowAnswer, read: stream.readFollowAnswer },
  records: { number: 8, write: stream.writeRecords, read: stream.readRecords },
  ack: { number: 9, write: stream.writeAck, read: stream.readAck },
  sealed: { number: 10, write: stream.writeSealed, read: stream.readSealed },
  ping: { number: 11, write: heartbeat.writePing, read: heartbeat.readPing },
  pong: { number: 12, write: heartbeat.writePong, read: heartbeat.readPong },
  // 13 to 24.
  ...SYNC_FRAMES,
  grant: { number: 25, write: heartbeat.writeGrant, read: heartbeat.readGrant },
  'stranded-request': {
    number: 26,
    write: stranded.writeStrandedRequest,
    read: stranded.readStrandedRequest,
  },
  'stranded-answer': { number: 27, write: stranded.writeStrandedAnswer, read: stranded.readStrandedAnswer },
  // 28 to 31.
  ...FILE_FRAMES,
  rpc: { number: 32, write: writeRpc, read: readRpc },
});

export function channelOver(connection: Connection, env: ChannelEnv): Channel {
  return new FrameChannel(connection, DR_CODEC, env);
}

export function encodeFrame(frame: Frame): Bytes {
  return DR_CODEC.encode(frame);
}

/** Throws MalformedFrame unless `bytes` are a DR frame. */
export function decodeFrame(bytes: Bytes): Frame {
  return DR_CODEC.decode(bytes);
}
