/** `operator export`: fills an empty Vault or OpenBao with the data of this cluster. */
import { OVERRIDES } from '@holdfast/api/overrides';
import { parseAddress } from '../../client/address.ts';
import type { Client } from '../../client/client.ts';
import { type Call, command } from '../../command.ts';
import { Failure } from '../../failure.ts';
import { flags } from '../../flags/flag.ts';
import { confirm, yesFlag } from '../../input/confirmation.ts';
import { SERVE_AGAIN } from '../replacements.ts';
import { credentialsIn, tlsFor, tokenFor } from './source-server.ts';

const exportFlags = flags({
  to: {
    kind: 'string',
    usage: 'Address of the target, an empty Vault or OpenBao server with Raft storage and a Shamir seal.',
  },
  'dry-run': {
    kind: 'bool',
    usage: 'Report what would be exported, and change nothing. It needs no key shares of this cluster.',
  },
  partial: {
    kind: 'bool',
    usage: 'Export although the dry run lists losses. They stay behind, or arrive only in part.',
  },
  'accept-warnings': {
    kind: 'bool',
    usage:
      'Overrides the warnings of the dry run. Risk: for those items, the target allows some requests that this cluster refuses.',
  },
  tokens: {
    kind: 'string',
    nonEmpty: true,
    usage: 'File with the service tokens that must keep working, one on each line.',
  },
  'target-token-file': {
    kind: 'string',
    nonEmpty: true,
    usage: 'File with the root token of the target, instead of VAULT_TARGET_TOKEN.',
  },
  'target-ca-cert': {
    kind: 'string',
    env: 'TARGET_CACERT',
    usage: 'File with the CA certificate of the target.',
  },
  'target-client-cert': { kind: 'string', usage: 'File with a client certificate for the target.' },
  'target-client-key': { kind: 'string', usage: 'File with the key of that certificate.' },
  'target-tls-server-name': { kind: 'string', usage: 'TLS server name of the target.' },
  nonce: {
    kind: 'string',
    nonEmpty: true,
    usage: 'For a key holder: submit one key share for the export with this nonce.',
  },
  status: { kind: 'bool', usage: 'Show the latest export and its report.' },
  cancel: { kind: 'bool', usage: 'Cancel the export in progress. The cluster takes writes again.' },
  force: { kind: 'bool', usage: OVERRIDES.afterExport },
});

type ExportCall = Call<typeof exportFlags>;

/** The flags that each mode takes besides its own. */
const MODES: Readonly<Record<string, RegExp>> = {
  to: /^(?:dry-run|partial|accept-warnings|tokens|target-.*)$/,
  nonce: /^$/,
  status: /^$/,
  cancel: /^force$/,
};

export const operatorExport = command({
  name: 'operator export',
  synopsis: 'Move the data of this cluster to an empty Vault or OpenBao',
  help: `
Usage: {program} operator export -to=ADDRESS [options]

  Fills a newly initialized Vault or OpenBao with the mounts, secrets, keys,
  policies, identities and leases of this cluster, and verifies the result.
  It needs a root token of both servers, the unseal keys of the target, and a
  quorum of the key shares of this cluster. It takes the token of the target
  from VAULT_TARGET_TOKEN, or prompts for it. It prompts for the keys, or
  reads them from stdin: first exactly a quorum of the target's, one on each
  line.

  Begin with a dry run. It names what cannot return, and the clients that must
  log in again:

      $ {program} operator export -to=https://vault:8200 -dry-run

  Export. The cluster refuses writes meanwhile. Afterwards it serves no
  clients, and rotates and revokes nothing:

      $ {program} operator export -to=https://vault:8200

  A key holder submits a share from another terminal, with the nonce that the
  export has printed:

      $ {program} operator export -nonce=NONCE

  If the export is interrupted before the target has the whole snapshot, this
  cluster serves as before and the target stays empty.

  The exit code is 2 if the export fails, would need -partial or
  -accept-warnings, or its verification finds a difference.
`,
  flags: { ...exportFlags, ...yesFlag },
  output: ['format'],
  async run(call) {
    if (call.args.length > 0)
      throw new Failure(1, 'The command takes no arguments. Specify the target with -to.');
    const mode = modeOf(call);
    const client = mode === 'nonce' ? await call.connectWithoutToken() : await call.connect();
    if (client.settings.generate !== undefined || client.settings.wrapTtl !== '')
      throw new Failure(1, 'An export sends many requests, and wraps none. Use -dry-run to preview it.');
    if (client.namespace !== '')
      throw new Failure(1, 'An export covers the whole cluster: unset the namespace.');
    const session = { ...call, client };
    if (mode !== 'to') {
      const { cancelExport, showExport, submitOneShare } = await import('./export/control.ts');
      if (mode === 'nonce') return submitOneShare(session, call.flags.nonce.trim());
      if (call.flags.force) await confirm(call, client, SERVE_AGAIN);
      return mode === 'status' ? showExport(session) : cancelExport(session, call.flags.force);
    }
    const { exportTo } = await import('./export/procedure.ts');
    const tokens = call.flags.tokens === '' ? [] : credentialsIn(call.flags.tokens);
    return exportTo(session, await targetOf(call, client), {
      isDryRun: call.flags['dry-run'],
      isPartial: call.flags.partial,
      acceptsWarnings: call.flags['accept-warnings'],
      tokens,
    });
  },
});

function modeOf({ flags: values, given }: ExportCall): string {
  const own = Object.entries(values).flatMap(([name, value]) =>
    name in exportFlags && given.has(name) && value ? [name] : [],
  );
  const [mode, takes] = Object.entries(MODES).find(([name]) => own.includes(name)) ?? [];
  if (mode === undefined)
    throw new Failure(1, 'Specify the target with -to, or use -nonce, -status or -cancel.');
  const other = own.find((name) => name !== mode && !takes?.test(name));
  if (other !== undefined) throw new Failure(1, `-${other} cannot be combined with -${mode}.`);
  return mode;
}

/** Returns the client for the target. It sends no token, header or certificate that is meant for this cluster. */
async function targetOf(call: ExportCall, client: Client): Promise<Client> {
  const given = call.flags;
  const tls = tlsFor('target', given);
  return client.with({
    address: parseAddress(given.to.trim()),
    transport: { ...client.settings.transport, tls },
    headers: [],
    token: await tokenFor('target', call, given['target-token-file']),
  });
}
