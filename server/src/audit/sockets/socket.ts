/** The audit device of type `socket`, from its options. */
import { isIP } from 'node:net';
import { badRequest, Fault } from '@holdfast/core/base/refusal';
import { parseDuration } from '@holdfast/core/base/time';
import { type AuditDevice, Congested } from '@holdfast/core/model/audit/device';
import { systemAddresses } from '../../outside/dial.ts';
import { openUdp } from '../../process/udp.ts';
import { Backlog } from '../backlog.ts';
import type { PathRules } from '../target.ts';
import type { Connect, Connection } from './connection.ts';
import { reconnectingDevice } from './reconnecting.ts';
import { connectStream } from './stream.ts';
import { UNIX_TYPES, unixConnect } from './unix.ts';

type Options = Readonly<Record<string, string>>;

const FAMILIES = { '': 0, '4': 4, '6': 6 } as const;
/** A stalled collector blocks every request for this long, including the one that would disable its device. */
const TIMEOUT_MS_MAX = 30_000;
const PORT_MAX = 65_535;

/** Opens the device. Throws Refusal 400 for invalid options, and Unreachable if the collector does not accept the connection. */
export async function openSocketDevice(options: Options, rules: PathRules): Promise<AuditDevice> {
  const address = options['address']?.trim() ?? '';
  if (address === '') throw badRequest('address is required');
  const type = options['socket_type']?.trim() || 'tcp';
  return reconnectingDevice(address, await connectOf(type, address, writeTimeoutOf(options), rules));
}

/** The timeout of a connection attempt and of one line, ms. 0, which Vault documents as no limit, selects the maximum. */
export function writeTimeoutOf(options: Options): number {
  const ms = parseDuration(options['write_timeout']?.trim() || '2s');
  if (ms === undefined || ms < 0) throw badRequest('write_timeout must be a duration, such as "2s"');
  return ms === 0 ? TIMEOUT_MS_MAX : Math.min(ms, TIMEOUT_MS_MAX);
}

async function connectOf(
  type: string,
  address: string,
  timeoutMs: number,
  rules: PathRules,
): Promise<Connect> {
  const unix = UNIX_TYPES.find((known) => known === type);
  if (unix !== undefined) return unixConnect(unix, address, timeoutMs, rules);
  const [, protocol, version] = /^(tcp|udp)([46]?)$/.exec(type) ?? [];
  if (protocol === undefined)
    throw badRequest(`socket_type must be one of tcp, tcp4, tcp6, udp, udp4, udp6, ${UNIX_TYPES.join(', ')}`);
  const target = { ...hostAndPortOf(address), family: FAMILIES[version as keyof typeof FAMILIES] };
  if (target.family !== 0 && isIP(target.host) !== 0 && isIP(target.host) !== target.family)
    throw badRequest(`socket_type ${type} needs an IPv${version} address`);
  if (protocol === 'udp') return () => connectUdp(target);
  const resolve = (host: string) => systemAddresses(host, target.family);
  return () => connectStream({ ...target, resolve }, address, timeoutMs);
}

/** As in Go, an empty host is this machine. */
function hostAndPortOf(address: string): Omit<HostAndPort, 'family'> {
  const [, bracketed, plain, digits] = /^(?:\[([^\]]+)\]|([^:/\s]*)):(\d{1,5})$/.exec(address) ?? [];
  const port = Number(digits);
  if (digits === undefined)
    throw badRequest('address must be HOST:PORT without a scheme; a path needs socket_type=unix');
  if (port < 1 || port > PORT_MAX) throw badRequest(`the port of address must be between 1 and ${PORT_MAX}`);
  return { host: bracketed ?? (plain || 'localhost'), port };
}

type HostAndPort = { readonly host: string; readonly port: number; readonly family: 0 | 4 | 6 };

/** Connections over UDP. Each line is one datagram. */
async function connectUdp({ host, port, family }: HostAndPort): Promise<Connection> {
  const socket = await openUdp(host, port, family);
  // Ignore errors: an ICMP "port unreachable" arrives only after the write that caused it has been reported as successful.
  socket.on('error', () => undefined);
  const backlog = new Backlog();
  let isClosed = false;
  return {
    get isBroken() {
      return isClosed;
    },
    write(line) {
      if (!backlog.add(line)) return Promise.reject(new Congested(`the network to ${host} is too slow`));
      return new Promise<void>((resolve, reject) =>
        socket.send(`${line}\n`, (error) => (error ? reject(explained(error)) : resolve())),
      ).finally(() => backlog.remove(line));
    },
    close() {
      if (!isClosed) socket.close();
      isClosed = true;
    },
  };
}

function explained(error: NodeJS.ErrnoException): Error {
  return error.code === 'EMSGSIZE' ? new Fault('the entry is too long for one UDP datagram') : error;
}
