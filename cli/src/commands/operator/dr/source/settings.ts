/** The flags that configure a warm standby, and their conversion to the request fields of sys/replication/dr/source. */
import type { Call } from '../../../../command.ts';
import { Failure } from '../../../../failure.ts';
import { flags } from '../../../../flags/flag.ts';
import type { Struct } from '../../../../output/tree.ts';
import { credentialIn, SOURCE_SERVER_FLAGS, sourceTls, sourceToken } from '../../source-server.ts';

export const SETTINGS_FLAGS = flags({
  ...SOURCE_SERVER_FLAGS,
  'source-address': {
    kind: 'list',
    usage: 'API address of a node of the source, or of its load balancer. May be given several times.',
  },
  'source-role-id-file': {
    kind: 'string',
    nonEmpty: true,
    usage: 'File with an AppRole role ID, instead of a token.',
  },
  'source-secret-id-file': { kind: 'string', nonEmpty: true, usage: 'File with the secret ID of that role.' },
  'source-approle-mount': { kind: 'string', usage: 'Path of that auth method, if it is not "approle".' },
  interval: {
    kind: 'duration',
    usage: 'Time between two snapshots, from 1s to 24h. A new warm standby has 30s.',
  },
  exclude: {
    kind: 'list',
    usage: 'Path of a namespace, mount or item that is not converted. May be given several times.',
  },
});

type SettingsCall = Call<typeof SETTINGS_FLAGS>;

export function addressesIn(values: readonly string[]): readonly string[] {
  return values.flatMap((value) => value.split(/[\s,]+/)).filter(Boolean);
}

/** Returns the request fields for the settings. Those that were not given are left out, and the server keeps them. */
export function settingsOf(call: SettingsCall): Struct {
  const { ca, cert, key, serverName } = sourceTls(call).trust();
  const unlessKept = (flag: keyof typeof SETTINGS_FLAGS, value = '') =>
    value !== '' || call.given.has(flag) ? value : undefined;
  return {
    interval: call.given.has('interval') ? `${call.flags.interval}ms` : undefined,
    ca_cert: unlessKept('source-ca-cert', ca),
    tls_server_name: unlessKept('source-tls-server-name', serverName),
    client_cert_pem: unlessKept('source-client-cert', cert),
    client_key_pem: unlessKept('source-client-cert', key),
  };
}

/** Returns the request fields with which the warm standby logs in to its source: a token, or an AppRole's role ID and secret ID. */
export async function credentialOf(call: SettingsCall): Promise<Struct> {
  const {
    'source-role-id-file': role,
    'source-secret-id-file': secret,
    'source-approle-mount': mount,
  } = call.flags;
  if (role === '' && secret === '' && mount === '')
    return { token: requireNonEmpty(await sourceToken(call), 'token') };
  if (call.flags['source-token-file'] !== '') throw new Failure(1, 'Specify either a token or an AppRole.');
  return {
    role_id: role && requireNonEmpty(credentialIn(role), 'role ID'),
    secret_id: secret && requireNonEmpty(credentialIn(secret), 'secret ID'),
    approle_mount: mount,
  };
}

/** Rejects an empty value, with which the server would keep the credential that was to be replaced. */
function requireNonEmpty(value: string, name: string): string {
  if (value === '') throw new Failure(1, `The ${name} for the source server is empty.`);
  return value;
}
