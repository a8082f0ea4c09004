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

/** Peers use the lower of their two versions. This is that of 0.5.0, the oldest release with which this one replicates. */
export const PROTOCOL_VERSION = 5;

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
