/** An address as Go's driver for MySQL reads it: `user:password@tcp(host:port)/database?tls=true`. */
import { parseDuration } from '@holdfast/core/base/time';
import { CONNECT_MS_MAX, type DatabaseEndpoint } from './driver.ts';

const TLS_MODES = ['', 'false', 'true', 'skip-verify', 'preferred'] as const;

export type MysqlAddress = {
  readonly user: string;
  readonly password: string;
  /** The hosts to try, in order. */
  readonly places: readonly DatabaseEndpoint[];
  readonly database: string;
  readonly tls: (typeof TLS_MODES)[number];
  readonly connectMsMax: number;
  /** Variables of the session, each as `name = value` in SQL. */
  readonly variables: readonly string[];
};

const FORM = 'invalid DSN: write connection_url as {{username}}:{{password}}@tcp(host:3306)/';

/** Options of Go's driver and of others that restrict the login, and that this driver would not enforce. */
const RESTRICTIONS = /^(?!tls$)[a-z-]*(?:ssl|tls)[a-z-]*$|^(?:serverPubKey|verifyServerCertificate)$/i;
const OFF = /^(?:|0|false|disabled?|prefer(?:red)?)$/i;

/** Parses an address. Throws Error with a message that repeats none of its values. */
export function parseMysqlAddress(text: string): MysqlAddress {
  const slash = text.lastIndexOf('/');
  const at = text.lastIndexOf('@', slash);
  const way = /^(tcp[46]?|unix|)(?:\((.*)\))?$/.exec(text.slice(at + 1, slash));
  if (slash < 0 || way === null) throw new Error(FORM);
  const [, protocol, hosts = ''] = way;
  const [user = '', password = ''] = text.slice(0, Math.max(at, 0)).split(/:(.*)/s);
  const [database = '', query] = text.slice(slash + 1).split('?');
  const parameters = new URLSearchParams(query);
  const asked = (parameters.get('tls') ?? '').toLowerCase().replace(/^0$/, 'false').replace(/^1$/, 'true');
  const tls = TLS_MODES.find((mode) => mode === asked);
  if (tls === undefined) throw new Error('invalid DSN: "tls" must be true, false, skip-verify or preferred');
  for (const [name, value] of parameters) {
    if (name === 'allowNativePasswords' ? OFF.test(value) : RESTRICTIONS.test(name) && !OFF.test(value))
      throw new Error(`invalid DSN: "${name}" is not supported; use "tls=true"`);
  }
  const places =
    protocol === 'unix' ? [{ host: hosts || '/tmp/mysql.sock', port: 0 }] : hosts.split(',').map(endpointOf);
  return {
    user,
    password,
    places,
    database,
    tls,
    connectMsMax: parseDuration(parameters.get('timeout')) || CONNECT_MS_MAX,
    // Parameters with an underscore are session variables, because no option of the driver has one.
    variables: [...parameters].filter(([name]) => name.includes('_')).map((pair) => pair.join(' = ')),
  };
}

function endpointOf(text: string): DatabaseEndpoint {
  const found = /^(?:\[(.*)\]|([^:]*))(?::(\d{1,5}))?$/.exec(text.trim());
  if (found === null) throw new Error(FORM);
  return { host: found[1] || found[2] || '127.0.0.1', port: Number(found[3] ?? 3306) };
}
