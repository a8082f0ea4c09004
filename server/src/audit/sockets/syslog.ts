/** The audit device of type `syslog`: messages to the local agent, in the form that syslog(3) gives them. */
import { messageOf } from '@holdfast/api/values';
import { badRequest } from '@holdfast/core/base/refusal';
import type { AuditDevice } from '@holdfast/core/model/audit/device';
import type { PathRules } from '../target.ts';
import type { Connect, Connection } from './connection.ts';
import { reconnectingDevice } from './reconnecting.ts';
import { writeTimeoutOf } from './socket.ts';
import { unixConnect } from './unix.ts';

/** The syslog sockets of Linux, macOS and the BSDs. */
const AGENT_SOCKETS: readonly string[] = ['/dev/log', '/var/run/syslog', '/var/run/log'];

/** RFC 5424, section 6.2.1. */
const FACILITIES: ReadonlyMap<string, number> = new Map([
  ...'KERN USER MAIL DAEMON AUTH SYSLOG LPR NEWS UUCP CRON AUTHPRIV FTP'
    .split(' ')
    .map((name, code) => [name, code] as const),
  ...Array.from({ length: 8 }, (_, n) => [`LOCAL${n}`, 16 + n] as const),
]);
const INFORMATIONAL = 6;

/** Opens the device. Throws Refusal 400 for invalid options, and Unreachable if no agent accepts the connection. */
export async function openSyslogDevice(
  options: Readonly<Record<string, string>>,
  rules: PathRules,
  agentSockets: readonly string[] = AGENT_SOCKETS,
): Promise<AuditDevice> {
  const facility = FACILITIES.get((options['facility']?.trim() || 'AUTH').toUpperCase());
  if (facility === undefined)
    throw badRequest(`facility must be one of ${[...FACILITIES.keys()].join(', ')}`);
  const tag = options['tag']?.trim() || 'vault';
  // Any of these would end the tag, or the message.
  if (/[\s\p{Cc}:[]/u.test(tag))
    throw badRequest('tag must not contain spaces, control characters, ":" or "["');
  const address = options['address']?.trim();
  const paths = address ? [address] : agentSockets;
  const timeoutMs = writeTimeoutOf(options);
  const candidates = paths.flatMap((path) =>
    (['unixgram', 'unix'] as const).map((type) => unixConnect(type, path, timeoutMs, rules)),
  );
  const connects = await Promise.all(candidates);
  const device = await reconnectingDevice(`the syslog agent at ${paths.join(', ')}`, () => firstOf(connects));
  const priority = 8 * facility + INFORMATIONAL;
  return {
    write: (line) => device.write(`<${priority}>${timestamp(new Date())} ${tag}[${process.pid}]: ${line}`),
    reopen: () => device.reopen(),
    close: () => device.close(),
  };
}

async function firstOf(connects: readonly Connect[]): Promise<Connection> {
  const failures: unknown[] = [];
  for (const connect of connects) {
    try {
      return await connect();
    } catch (error) {
      failures.push(error);
    }
  }
  // Report the most informative error: a missing socket, or one of the other type, is the least.
  throw failures.find((failure) => !/ENOENT|EPROTOTYPE/.test(messageOf(failure))) ?? failures[0];
}

/** Local time, as RFC 3164 writes it: `Dec  7 09:05:00`. */
function timestamp(now: Date): string {
  const [, month] = now.toDateString().split(' ');
  return `${month} ${String(now.getDate()).padStart(2)} ${now.toTimeString().slice(0, 8)}`;
}
