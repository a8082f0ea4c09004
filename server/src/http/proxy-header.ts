/**
 * The header of the PROXY protocol, versions 1 (text) and 2 (binary): a proxy that passes bytes on sends it before
 * them, and says in it who the client is. https://www.haproxy.org/download/3.0/doc/proxy-protocol.txt
 */
import { isIP, SocketAddress } from 'node:net';

export type Peer = { readonly address: string; readonly port: number };

export type ProxyHeader =
  /** There is no header: these bytes are from the client. */
  | { readonly kind: 'absent' }
  /** More bytes are needed to know. */
  | { readonly kind: 'partial' }
  /** `client` is undefined when the proxy speaks for itself, as in its health checks, or does not know. */
  | { readonly kind: 'present'; readonly length: number; readonly client: Peer | undefined }
  | { readonly kind: 'malformed' };

const ABSENT: ProxyHeader = { kind: 'absent' };
const PARTIAL: ProxyHeader = { kind: 'partial' };
const MALFORMED: ProxyHeader = { kind: 'malformed' };

const TEXT = Buffer.from('PROXY ', 'latin1');
/** The longest line of version 1, with its line end. */
const LINE_BYTES_MAX = 107;
const BINARY = Buffer.from('\r\n\r\n\0\r\nQUIT\n', 'latin1');
/** Signature, version and command, family, length. */
const BINARY_HEAD_BYTES = 16;
/** Addresses take 36 bytes, and a proxy's extra fields (TLS names, its own ID) a few hundred more. */
const BINARY_BODY_BYTES_MAX = 4096;

/** Parses the first bytes of a connection. */
export function readProxyHeader(bytes: Buffer): ProxyHeader {
  if (begins(bytes, TEXT)) return bytes.length < TEXT.length ? PARTIAL : readText(bytes);
  if (begins(bytes, BINARY)) return bytes.length < BINARY_HEAD_BYTES ? PARTIAL : readBinary(bytes);
  return ABSENT;
}

/** Whether `bytes` match `signature`, as far as they have arrived. */
function begins(bytes: Buffer, signature: Buffer): boolean {
  const length = Math.min(bytes.length, signature.length);
  return bytes.subarray(0, length).equals(signature.subarray(0, length));
}

function readText(bytes: Buffer): ProxyHeader {
  const end = bytes.subarray(0, LINE_BYTES_MAX).indexOf('\r\n');
  if (end < 0) return bytes.length < LINE_BYTES_MAX ? PARTIAL : MALFORMED;
  const words = bytes.toString('latin1', 0, end).split(' ');
  const [, family, address = '', , port = ''] = words;
  const length = end + 2;
  if (family === 'UNKNOWN') return { kind: 'present', length, client: undefined };
  const version = family === 'TCP4' ? 4 : family === 'TCP6' ? 6 : undefined;
  if (words.length !== 6 || isIP(address) !== version) return MALFORMED;
  if (!/^\d{1,5}$/.test(port) || Number(port) > 65_535) return MALFORMED;
  return { kind: 'present', length, client: { address, port: Number(port) } };
}

const COMMAND = { local: 0x20, proxy: 0x21 } as const;
const FAMILY = { tcp4: 0x11, tcp6: 0x21 } as const;

function readBinary(bytes: Buffer): ProxyHeader {
  const command = bytes.readUInt8(12);
  const family = bytes.readUInt8(13);
  const bodyLength = bytes.readUInt16BE(14);
  if (command !== COMMAND.local && command !== COMMAND.proxy) return MALFORMED;
  if (bodyLength > BINARY_BODY_BYTES_MAX) return MALFORMED;
  const length = BINARY_HEAD_BYTES + bodyLength;
  if (bytes.length < length) return PARTIAL;
  const body = bytes.subarray(BINARY_HEAD_BYTES, length);
  // Other families, such as unix sockets, have no address that means something here.
  const known = command === COMMAND.proxy && (family === FAMILY.tcp4 || family === FAMILY.tcp6);
  if (!known) return { kind: 'present', length, client: undefined };
  const addressLength = family === FAMILY.tcp4 ? 4 : 16;
  if (body.length < 2 * addressLength + 4) return MALFORMED;
  const address = addressText(body.subarray(0, addressLength));
  return { kind: 'present', length, client: { address, port: body.readUInt16BE(2 * addressLength) } };
}

function addressText(bytes: Buffer): string {
  if (bytes.length === 4) return bytes.join('.');
  const groups = bytes.toString('hex').match(/.{4}/g) ?? [];
  return new SocketAddress({ family: 'ipv6', address: groups.join(':') }).address;
}
