/** Audit devices, audit hashes and audited request headers. */
import { declareSys, type Field } from '../endpoint.ts';
import { FORWARDED_WRITE } from './placements.ts';

const PATH = {
  type: 'string',
  in: 'path',
  compared: 'mount',
  description: 'Name of the device, for example "file".',
} as const satisfies Field;

export const sysAudit = declareSys({
  path: 'audit',
  synopsis: 'Lists the audit devices.',
  description: 'Shows every audit device by its path, with its type and options.',
  operations: { read: { summary: 'List the audit devices.', access: 'sudo' } },
});

export const sysAuditPath = declareSys({
  path: 'audit/{path...}',
  synopsis: 'Enables and disables an audit device.',
  description: `An audit device logs one entry before each request takes effect and one before its response is sent. While devices are
enabled, a request that none of them can log is refused.

Options of every type:
  log_raw                logs secrets in plaintext (default false)
  hmac_accessor          whether token accessors are hashed (default true)
  elide_list_responses   logs a count instead of the keys of a LIST response (default false)
  filter                 expression over mount_point, mount_type, namespace, operation and path; logs only matches
  fallback               logs the entries that no filter matches (default false)
  exclude                JSON list of {"condition", "fields"}: fields that are left out of the entries

Options of the type "file":
  file_path              file to append to, or "stdout" or "discard"
  mode                   permissions of the file in octal (default 0600)

Options of the type "socket":
  address                HOST:PORT, or the path of a Unix socket
  socket_type            tcp, udp, unix, unixgram or unixpacket (default tcp)
  write_timeout          limit of a connection attempt and of one entry (default 2s)

Options of the type "syslog":
  facility               syslog facility (default AUTH)
  tag                    syslog tag (default vault)
  address                path of the local agent's socket (default /dev/log)
  write_timeout          time limit of one entry (default 2s)`,
  fields: {
    path: PATH,
    type: {
      type: 'string',
      required: true,
      description: 'Type of the device: "file", "socket" or "syslog".',
    },
    description: { type: 'string', default: '', description: 'Description of the device.' },
    options: { type: 'kvpairs', description: 'Options of the device.' },
    local: {
      type: 'bool',
      default: false,
      description: 'Whether the device is local, and not replicated to performance secondaries.',
    },
  },
  operations: {
    update: { summary: 'Enable an audit device.', access: 'sudo', ...FORWARDED_WRITE },
    delete: { summary: 'Disable an audit device.', access: 'sudo', ...FORWARDED_WRITE },
  },
});

export const sysAuditHash = declareSys({
  path: 'audit-hash/{path...}',
  synopsis: 'Hashes a text as an audit device does.',
  description: 'Use the hash to search the audit log for a known secret.',
  fields: {
    path: PATH,
    input: { type: 'string', description: 'The text to hash.', sensitive: true },
  },
  operations: {
    update: {
      summary: 'Hash a text as an audit device does.',
      access: 'token',
      onPerformanceSecondary: 'local',
    },
  },
});

export const sysConfigAuditingRequestHeaders = declareSys({
  path: 'config/auditing/request-headers',
  synopsis: 'Lists the request headers that are audited.',
  description: 'Shows each header with whether its value is hashed.',
  operations: { read: { summary: 'List the audited request headers.', access: 'sudo' } },
});

export const sysConfigAuditingRequestHeader = declareSys({
  path: 'config/auditing/request-headers/{header}',
  synopsis: 'Adds a request header to the audit log.',
  description: 'Adds, shows and removes one request header. Header names are case-insensitive.',
  fields: {
    header: { type: 'string', in: 'path', compared: 'caseless', description: 'Name of the header.' },
    hmac: { type: 'bool', default: false, description: 'Whether the value is hashed.' },
  },
  operations: {
    read: { summary: 'Show an audited request header.', access: 'sudo' },
    update: { summary: 'Add an audited request header.', access: 'sudo', ...FORWARDED_WRITE },
    delete: { summary: 'Remove an audited request header.', access: 'sudo', ...FORWARDED_WRITE },
  },
});
