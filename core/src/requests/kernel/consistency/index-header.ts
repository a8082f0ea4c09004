/**
 * The value of `X-Vault-Index`: base64 of `v1:CLUSTER_ID:LOCAL_INDEX:REPLICATED_INDEX:HMAC` (docs/formats/forwarding.md).
 *
 * Clients compare the two numbers, and keep the greater value. So each number has its epochs in the high bits and the WAL index
 * in the low bits: a state from before a failover or a promotion is less than every state after it, however many WAL entries were
 * lost.
 */
import { equalConstantTime, fromBase64, text, toBase64, utf8 } from '../../../base/bytes.ts';
import type { SetPosition } from '../../../replication/performance/protocol/position.ts';

export const INDEX_HEADER = 'x-vault-index';

export type IndexState = { readonly clusterId: string; readonly local: bigint; readonly replicated: bigint };

/** HMAC-SHA-256 in hex. */
export type Mac = (text: string) => string;

/** The index and epoch bits add up to 64, the size that Go's client parses. */
const INDEX_BITS = 40n;
const EPOCH_BITS = 12n;

const STATE = /^(v1:([^:]+):(\d{1,20}):(\d{1,20})):([0-9a-f]{64})$/;

/** Encodes a position in this cluster's own WAL. */
export function localIndex(epoch: number, index: number): bigint {
  return (epochBits(epoch, 2n * EPOCH_BITS) << INDEX_BITS) | BigInt(index);
}

/** Encodes a position in the performance primary's WAL. */
export function replicatedIndex({ setEpoch, walEpoch, index }: SetPosition): bigint {
  const epochs = (epochBits(setEpoch, EPOCH_BITS) << EPOCH_BITS) | epochBits(walEpoch, EPOCH_BITS);
  return (epochs << INDEX_BITS) | BigInt(index);
}

/** Returns the epoch bits of an encoded index. */
export function epochsOf(number: bigint): bigint {
  return number >> INDEX_BITS;
}

/** Formats a header value, with its HMAC. */
export function writeIndex({ clusterId, local, replicated }: IndexState, mac: Mac): string {
  const state = `v1:${clusterId}:${local}:${replicated}`;
  return toBase64(utf8(`${state}:${mac(state)}`));
}

/** Parses a header value. Returns undefined if it is malformed, or was not written under this key. */
export function readIndex(value: string, mac: Mac): IndexState | undefined {
  const bytes = fromBase64(value);
  if (bytes === undefined || bytes.some((byte) => byte > 0x7f)) return undefined;
  const [, state, clusterId = '', local = '', replicated = '', given = ''] = STATE.exec(text(bytes)) ?? [];
  if (state === undefined || !equalConstantTime(utf8(given), utf8(mac(state)))) return undefined;
  return { clusterId, local: BigInt(local), replicated: BigInt(replicated) };
}

/** The first epoch adds nothing, so the numbers are plain WAL indexes until a failover. Epochs beyond the bits count as the last. */
function epochBits(counter: number, bits: bigint): bigint {
  return BigInt(Math.min(Math.max(counter - 1, 0), 2 ** Number(bits) - 1));
}
