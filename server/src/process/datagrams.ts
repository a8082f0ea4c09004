/**
 * Datagrams to a unix socket, for systemd, the Datadog agent and audit devices. Node has no such sockets, so this
 * calls the C library (docs/decisions/dependencies.md). Loaded on demand.
 */
import { closeSync } from 'node:fs';
import koffi from 'koffi';

const AF_UNIX = 1;
const TYPES = { unixgram: 2, unixpacket: 5 } as const;
const SOCK_NONBLOCK = 0o4000;
const SOCK_CLOEXEC = 0o2000000;
const MSG_DONTWAIT = 0x40;
const MSG_NOSIGNAL = 0x4000;

/** Bytes of `sun_path`. */
const PATH_BYTES_MAX = 108;

export type MessageSocketType = keyof typeof TYPES;

export type Datagrams = {
  /** Sends without blocking. Returns false if the receiver's queue is full, and throws if the address does not accept messages. */
  send(text: string): boolean;
  close(): void;
};

/** A socket that sends to `address`: a path, or `@name` of the abstract namespace of Linux. */
export function openDatagrams(address: string): Datagrams {
  const sendto = koffi
    .load(null)
    .func(
      'intptr_t sendto(int socket, const void *message, size_t length, int flags, const void *address, uint32_t addressLength)',
    );
  const target = socketAddress(address);
  const file = newSocket(TYPES.unixgram);
  return {
    send(text) {
      const message = Buffer.from(text);
      const flags = MSG_DONTWAIT | MSG_NOSIGNAL;
      if (Number(sendto(file, message, message.length, flags, target, target.length)) >= 0) return true;
      const name = errorName();
      if (name === 'EAGAIN' || name === 'ENOBUFS') return false;
      throw new Error(`cannot send to ${address}: ${name}`);
    },
    close: () => closeSync(file),
  };
}

/** The descriptor of a non-blocking socket that is connected to `address`. Each write to it is one message. */
export function connectMessages(type: MessageSocketType, address: string): number {
  const connect = koffi
    .load(null)
    .func('int connect(int socket, const void *address, uint32_t addressLength)');
  const target = socketAddress(address);
  const file = newSocket(TYPES[type] | SOCK_NONBLOCK);
  if (connect(file, target, target.length) === 0) return file;
  const error = new Error(errorName());
  closeSync(file);
  throw error;
}

function newSocket(type: number): number {
  const socket = koffi.load(null).func('int socket(int domain, int type, int protocol)');
  const file: number = socket(AF_UNIX, type | SOCK_CLOEXEC, 0);
  if (file < 0) throw new Error(`no socket: ${errorName()}`);
  return file;
}

/** `struct sockaddr_un`: the family in host byte order, then the path. */
function socketAddress(address: string): Buffer {
  const abstract = address.startsWith('@');
  const path = Buffer.from(abstract ? `\0${address.slice(1)}` : `${address}\0`);
  if (path.length > PATH_BYTES_MAX) throw new Error(`the address of the socket is too long: ${address}`);
  return Buffer.concat([Buffer.from(new Uint16Array([AF_UNIX]).buffer), path]);
}

function errorName(): string {
  const number = koffi.errno();
  return Object.entries(koffi.os.errno).find(([, value]) => value === number)?.[0] ?? `error ${number}`;
}
