/** The DR protocol: its ALPN name, its versions and its frames (docs/formats/frames.md). */
import { LANE_FRAMES } from '../../link/frames/bulk-lane.ts';
import { type ChannelEnv, FrameChannel } from '../../link/frames/channel.ts';
import { FrameCodec } from '../../link/frames/codec.ts';
import type { Of } from '../../link/frames/fields.ts';
import type { Connection } from '../../link/network.ts';
import { RENEWAL } from '../../skeleton/renewal/exchange.ts';
import { ROOT_KEY_FRAMES } from '../../skeleton/root-key/frames.ts';
import { strandedFrames } from '../../skeleton/stranded/frames.ts';
import { FILE_FRAMES } from '../../sync/file-frames.ts';
import { SYNC_FRAMES } from '../../sync/frames.ts';
import { HANDSHAKE_FRAMES } from './handshake.ts';
import { HEARTBEAT_FRAMES } from './heartbeat.ts';
import { STREAM_FRAMES } from './stream.ts';

/** Vault's name of the DR protocol on the cluster port. */
export const ALPN_DR = 'replication_dr_v1';

/** Peers use the lower of their two versions. Every release is at or above the minimum. */
export const PROTOCOL_VERSION = 5;
export const PROTOCOL_VERSION_MIN = 1;
/** The first version in which a primary serves a scan-request. */
export const SCAN_VERSION = 2;
/** The first version in which a secondary serves a stranded-request. */
export const STRANDED_VERSION = 3;
/** The first version in which a primary serves a checkpoint-request. */
export const FILE_COPY_VERSION = 4;
/** The first version in which an ack may cover WAL entries that are durable but not yet applied. */
export const UNAPPLIED_ACK_VERSION = 4;
/** The first version in which a secondary serves a fetch-request. */
export const REPAIR_FETCH_VERSION = 5;

const FRAMES = [
  ...HANDSHAKE_FRAMES,
  RENEWAL,
  ...STREAM_FRAMES,
  ...HEARTBEAT_FRAMES,
  ...SYNC_FRAMES,
  ...strandedFrames(26, 27),
  ...FILE_FRAMES,
  ...ROOT_KEY_FRAMES,
  ...LANE_FRAMES,
] as const;

export type Frame = Of<(typeof FRAMES)[number]>;
export type FrameKind = Frame['kind'];
export type FrameOf<K extends FrameKind> = Extract<Frame, { readonly kind: K }>;
export type Channel = FrameChannel<Frame>;

/** The frame kinds that can be large. Responses are matched by ID, so a small one may overtake them. */
export const BULK_KINDS: ReadonlySet<FrameKind> = new Set<FrameKind>([
  'records',
  'rotation',
  'fetch-request',
  'size-request',
  'nodes-answer',
  'entries-answer',
  'log-answer',
  'stranded-answer',
  'checkpoint-answer',
  'piece-answer',
]);

export const DR_CODEC = new FrameCodec<Frame>(FRAMES);

export function channelOver(connection: Connection, env: ChannelEnv): Channel {
  return new FrameChannel(connection, DR_CODEC, env);
}
