/**
 * Checks and prepares the target of `operator export`, an empty Vault or OpenBao server, and waits until it serves the exported
 * data.
 */
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';
import type { ExportReport } from '@holdfast/api/export-status';
import { isObject } from '@holdfast/api/values';
import type { Client } from '../../../client/client.ts';
import { Failure, orFail, RequestError } from '../../../failure.ts';
import { requireKeyShare } from '../../../input/hidden.ts';
import { mapOf, parseTree, textOf } from '../../../output/tree.ts';
import { mustAllowPrompt } from './control.ts';
import type { Session } from './session.ts';

export type Target = {
  readonly client: Client;
  readonly keys: readonly string[];
  /** The built-in plugins and audit devices that it has, as sent in `target_plugins`. */
  readonly plugins: readonly string[];
  /** The paths of its mounts at the beginning. */
  readonly mounts: string;
};

export const SNAPSHOT_PATH = 'sys/storage/raft/snapshot';

/** The oldest supported versions. The storage of earlier ones lacks fields that carry restrictions. */
const OLDEST = { Vault: [2, 0], OpenBao: [2, 7] } as const;
/** The snapshot of an empty server is about 20 KB. */
const SNAPSHOT_BYTES_MAX = 8 * 1024 * 1024;
/** A server loads every lease and entity before it serves. */
const RESTORED_MS_MAX = 15 * 60_000;
/** A server that still serves its own data after this long has lost the snapshot. */
const EMPTY_MS_MAX = 30_000;
const POLL_MS = 100;
const PROBE_MS_MAX = 10_000;
const OWN_TLS =
  'The target has its own TLS flags: -target-ca-cert for its CA, -target-tls-server-name for its name.';
const AUDIT_DEVICES = ['audit/file', 'audit/socket', 'audit/syslog'];

/** Checks the target, and asks for its unseal keys. */
export async function openTarget(session: Session, client: Client): Promise<Target> {
  const seal = await client.json('GET', 'sys/seal-status').catch((error: unknown) => {
    if (!(error instanceof RequestError)) throw error;
    const remedy = error.message.includes('x509: ') ? `\n\n${OWN_TLS}` : '';
    throw new Failure(2, `Error reading the status of the target: ${error.message}${remedy}`);
  });
  const refuse = (reason: string) =>
    new Failure(2, `The target ${client.addressText} cannot take an export: ${reason}.`);
  if (seal.get('initialized') !== true || seal.get('sealed') !== false)
    throw refuse('initialize and unseal it first');
  if (seal.get('storage_type') !== 'raft') throw refuse('it must use Raft storage');
  if (seal.get('recovery_seal') === true)
    throw refuse(
      'it has an auto seal. Initialize it with a Shamir seal, and migrate its seal after the export',
    );
  const leader = await orFail('Error reading the status of the target', client.json('GET', 'sys/leader'));
  if (leader.get('is_self') !== true)
    throw refuse(
      `it is a standby node. Give -to the address of the active node, ${textOf(leader.get('leader_address'))}`,
    );
  const token = await orFail(
    'Error checking the token of the target',
    dataOf(client, 'auth/token/lookup-self'),
  );
  if (!(Array.isArray(token['policies']) && token['policies'].includes('root')))
    throw refuse('the token is not a root token');
  const { detailed } = await orFail(
    'Error reading the plugins of the target',
    dataOf(client, 'sys/plugins/catalog'),
  );
  const builtIn = (Array.isArray(detailed) ? detailed : [])
    .filter(isObject)
    .filter((one) => one['builtin'] === true);
  // Each product names itself in the versions of its built-in plugins.
  const isOf = (suffix: string) => builtIn.some((one) => String(one['version']).endsWith(suffix));
  const product = isOf('+builtin.bao') ? 'OpenBao' : isOf('+builtin.vault') ? 'Vault' : undefined;
  if (product === undefined) throw refuse('it is neither Vault nor OpenBao');
  const problem = whyUnsupported(product, textOf(seal.get('version')));
  if (problem !== undefined) throw refuse(problem);
  const config = await orFail(
    'Error reading the configuration of the target',
    dataOf(client, 'sys/config/state/sanitized'),
  );
  const devices =
    product === 'Vault' || config['unsafe_allow_api_audit_creation'] === true ? AUDIT_DEVICES : [];
  const [ours, theirs] = await Promise.all([leaseTtlsOf(session.client), leaseTtlsOf(client)]);
  if (ours !== theirs)
    throw refuse(`its configuration has ${theirs}. Restart it with those of this cluster: ${ours}`);
  mustAllowPrompt(session);
  const [keys, threshold] = [[] as string[], Number(seal.get('t'))];
  while (keys.length < threshold)
    keys.push(
      await requireKeyShare(
        session.host,
        `Unseal Key ${keys.length + 1}/${threshold} of the target (will be hidden): `,
        `Too few unseal keys of the target: the input ended after ${keys.length} of ${threshold}. Give different keys, one on each line.`,
      ),
    );
  return {
    client,
    keys,
    mounts: await mountsOf(client),
    plugins: [...builtIn.map((one) => `${one['type']}/${one['name']}`), ...devices],
  };
}

/**
 * Returns the server's lease TTLs, which apply to every mount without its own. They are read from the cubbyhole, which cannot be
 * tuned.
 */
async function leaseTtlsOf(client: Client): Promise<string> {
  const tuning = await orFail(
    `Error reading the TTLs of ${client.addressText}`,
    dataOf(client, 'sys/mounts/cubbyhole/tune'),
  );
  return ['default_lease_ttl', 'max_lease_ttl'].map((name) => `${name} = "${tuning[name]}s"`).join(' and ');
}

function whyUnsupported(product: keyof typeof OLDEST, version: string): string | undefined {
  if (version.includes('+ent'))
    return 'the storage of Vault Enterprise is not supported. Export to the Community edition, and upgrade that';
  const [major = 0, minor = 0] = version.split('.').map((part) => Number.parseInt(part, 10));
  const [majorMin, minorMin] = OLDEST[product];
  if (major > majorMin || (major === majorMin && minor >= minorMin)) return undefined;
  return `it runs ${product} ${version}, which would ignore some restrictions. Use ${product} ${majorMin}.${minorMin} or later`;
}

/** Checks, just before this cluster stops, that the target still responds and that nobody has begun to use it. */
export async function mustBeUnchanged({ client, mounts }: Target): Promise<void> {
  if ((await mountsOf(probing(client))) !== mounts)
    throw new Failure(2, 'The target is no longer empty: its mounts have changed since the export began.');
}

async function mountsOf(client: Client): Promise<string> {
  const tables = ['sys/mounts', 'sys/auth'].map((path) => dataOf(client, path));
  return JSON.stringify(
    (await orFail('Error reading the mounts of the target', Promise.all(tables))).map((table) =>
      Object.keys(table).sort(),
    ),
  );
}

/** Returns a snapshot of the target, in base64. */
export async function takeSnapshot({ client }: Target): Promise<string> {
  const response = await orFail(
    'Error taking a snapshot of the target',
    client.transfer('GET', SNAPSHOT_PATH),
  );
  let bytes = 0;
  const bounded = Readable.from(response).map((piece: Buffer) => {
    bytes += piece.length;
    if (bytes > SNAPSHOT_BYTES_MAX)
      throw new Failure(2, 'The target is not empty. Export to a server that was just initialized.');
    return piece;
  });
  return (await buffer(bounded)).toString('base64');
}

/**
 * Sends the target the writes that the export report lists as `preparations`, such as audit devices, which must exist before the
 * export. With `isPartial`, a write that the target refuses becomes a loss of the export.
 */
export async function prepareTarget(
  { terminal }: Session,
  { client }: Target,
  { preparations }: ExportReport,
  isPartial: boolean,
): Promise<void> {
  for (const { path, body } of preparations) {
    try {
      await client.write(path, mapOf(parseTree(JSON.stringify(body))));
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
      const text = `The target has refused ${path}: ${error.message}`;
      if (!isPartial)
        throw new Failure(
          2,
          `${text}\n\nNothing was exported. Correct that, or accept the loss with -partial.`,
        );
      terminal.warn(text);
    }
  }
}

/** The accessor of the token store. It differs between two servers until one has the data of the other. */
export async function tokenAccessor(client: Client): Promise<string> {
  const { accessor } = await dataOf(client, 'sys/auth/token');
  return String(accessor);
}

/**
 * Waits until the target serves the exported data, and returns whether it does. It responds to a restore before it has loaded the
 * data.
 */
export async function awaitRestored(
  { host }: Session,
  { client }: Target,
  accessor: string,
  interruption: AbortSignal,
  msMax: number = RESTORED_MS_MAX,
): Promise<boolean> {
  const begun = Date.now();
  let [shown, emptySince] = [begun, begun];
  while (!interruption.aborted && Date.now() - begun < msMax && Date.now() - emptySince < EMPTY_MS_MAX) {
    const found = await tokenAccessor(probing(client)).catch((error: unknown) => {
      if (!(error instanceof RequestError)) throw error;
      return error;
    });
    if (found === accessor) return true;
    if (found instanceof RequestError) emptySince = Date.now();
    if (Date.now() - shown > PROBE_MS_MAX) {
      shown = Date.now();
      const state =
        found instanceof RequestError
          ? found.message.trim().split('\n').at(-1)
          : 'it serves without the data';
      host.stderr.write(`Still waiting for the target: ${state}\n`);
    }
    await pause(POLL_MS);
  }
  return false;
}

/** Returns a client for probing a target that may hang. */
function probing(client: Client): Client {
  return client.with({ transport: { ...client.settings.transport, timeoutMs: PROBE_MS_MAX, maxRetries: 0 } });
}

async function dataOf(client: Client, path: string): Promise<Readonly<Record<string, unknown>>> {
  return JSON.parse((await client.request('GET', path)).body).data ?? {};
}
