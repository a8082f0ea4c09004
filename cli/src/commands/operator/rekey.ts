/**
 * `operator rekey`: replaces the key shares. It needs a quorum of the old ones, and with -verify also a quorum of the new ones
 * before they take effect.
 */
import { atMostOne } from '../../arguments.ts';
import type { Client } from '../../client/client.ts';
import { parseSecret } from '../../client/secret.ts';
import { type Call, command, type ExitCode } from '../../command.ts';
import { Failure, orFail } from '../../failure.ts';
import { flags } from '../../flags/flag.ts';
import { goValue } from '../../output/go-format.ts';
import { printData, printTree } from '../../output/print.ts';
import { table } from '../../output/table.ts';
import { numberOf, type Struct, type TreeMap, textOf, textsOf } from '../../output/tree.ts';
import { wrap } from '../../output/wrap.ts';
import { whyEnded } from './ended.ts';
import { askForKey, type KeyName, keyNameOf, RECOVERY_KEY } from './key-name.ts';
import { pgpKeys } from './pgp.ts';

const rekeyFlags = flags({
  backup: {
    kind: 'bool',
    usage: 'Back up the PGP-encrypted new keys on the server. Requires -pgp-keys.',
  },
  'backup-delete': { kind: 'bool', usage: 'Delete the key backup.' },
  'backup-retrieve': { kind: 'bool', usage: 'Retrieve the key backup.' },
  cancel: { kind: 'bool', usage: 'Cancel the attempt and discard the shares entered so far.' },
  init: { kind: 'bool', usage: 'Start an attempt. Only one can be in progress at a time.' },
  'key-shares': { kind: 'int', aliases: ['n'], default: 5, usage: 'Number of new key shares.' },
  'key-threshold': {
    kind: 'int',
    aliases: ['t'],
    default: 3,
    usage: 'Number of new key shares required to unseal.',
  },
  nonce: {
    kind: 'string',
    usage: 'Nonce of the attempt, as printed by -init; required with every key share.',
  },
  'pgp-keys': {
    kind: 'string',
    nonEmpty: true,
    usage: 'Comma-separated files with public PGP keys, one per new share.',
  },
  status: { kind: 'bool', usage: 'Show the progress of the attempt.' },
  target: {
    kind: 'string',
    default: 'barrier',
    usage: 'Keys to replace: "barrier", or "recovery", which an auto-unsealed server requires.',
  },
  verify: {
    kind: 'bool',
    usage: 'With -init: require verification of the new shares. Otherwise: operate on the verification step.',
  },
});

type RekeyCall = Call<typeof rekeyFlags>;

export const rekey = command({
  name: 'operator rekey',
  synopsis: 'Generates new unseal keys',
  help: `
Usage: {program} operator rekey [options] [KEY]

  Replaces the key shares, optionally with a new share count and threshold.
  Requires a quorum of the current shares. The server keeps serving requests.
  The root key is replaced too, unless the last step prints a warning about it.

  Start a rekey, then have each key holder enter a share:

      $ {program} operator rekey -init -key-shares=15 -key-threshold=9
      $ {program} operator rekey

  Encrypt each new share for its holder, and back up the encrypted shares:

      $ {program} operator rekey -init -key-shares=2 -key-threshold=2 \\
          -pgp-keys="alice.asc,bob.asc" -backup

  On a server with an auto seal, replace the recovery keys:

      $ {program} operator rekey -target=recovery -init
      $ {program} operator rekey -target=recovery
`,
  flags: rekeyFlags,
  flagsTitle: 'Common Options',
  output: ['format'],
  async run(call) {
    const key = atMostOne(call.args, '0-1');
    const client = await call.connect();
    const paths = pathsOf(call);
    if (call.flags['backup-delete']) {
      await orFail('Error deleting rekey backed up keys', client.request('DELETE', paths.backup));
      call.terminal.output('Success! Deleted backed up keys (if they existed)');
      return 0;
    }
    if (call.flags['backup-retrieve']) {
      const response = await orFail(
        'Error retrieving rekey backed up keys',
        client.request('GET', paths.backup),
      );
      return printData(call.terminal, parseSecret(response.body)?.data ?? new Map());
    }
    if (call.flags.cancel) {
      const attempt = call.flags.verify ? `${paths.base}/verify` : `${paths.base}/init`;
      const nonce = call.flags.verify ? '' : await nonceToCancel(call, client, paths.base);
      const body = nonce === '' ? {} : { body: { nonce } };
      await orFail('Error canceling rekey', client.request('DELETE', attempt, body));
      call.terminal.output('Success! Canceled rekeying (if it was started)');
      return 0;
    }
    if (call.flags.init) return start(call, client, paths.base);
    if (call.flags.status) return printStatus(call, await readStatus(call, client, paths.base));
    return provide(call, client, paths.base, key);
  },
});

/** Returns the nonce of the attempt to cancel, because the server counts cancellations that name none. */
async function nonceToCancel(call: RekeyCall, client: Client, base: string): Promise<string> {
  if (call.flags.nonce !== '') return call.flags.nonce;
  return textOf((await readStatus(call, client.forPreflight(), base)).get('nonce'));
}

const STATUS_FIELDS = [
  'nonce',
  'started',
  't',
  'n',
  'progress',
  'required',
  'pgp_fingerprints',
  'backup',
  'verification_required',
  'verification_nonce',
  'warnings',
];
const RESPONSE_FIELDS = [
  'nonce',
  'complete',
  'keys',
  'keys_base64',
  'pgp_fingerprints',
  'backup',
  'verification_required',
  'verification_nonce',
  'warnings',
];

function pathsOf(call: RekeyCall): { readonly base: string; readonly backup: string } {
  const target = call.flags.target.trim().toLowerCase();
  if (target === 'barrier') return { base: 'sys/rekey', backup: 'sys/rekey/backup' };
  if (target === 'recovery' || target === 'hsm') {
    return { base: 'sys/rekey-recovery-key', backup: 'sys/rekey/recovery-key-backup' };
  }
  throw new Failure(1, `Unknown target: ${call.flags.target}`);
}

function isRecovery(call: RekeyCall): boolean {
  return call.flags.target.trim().toLowerCase() !== 'barrier';
}

function nameOf(call: RekeyCall, status: TreeMap): KeyName {
  return isRecovery(call) ? RECOVERY_KEY : keyNameOf(status);
}

/** The fields that are there, in the order in which Vault's client prints them. */
function inOrder(response: TreeMap, fields: readonly string[]): Struct {
  return Object.fromEntries(
    fields.filter((name) => response.has(name)).map((name) => [name, response.get(name)]),
  );
}

function readStatus(call: RekeyCall, client: Client, base: string): Promise<TreeMap> {
  const path = call.flags.verify ? `${base}/verify` : `${base}/init`;
  return orFail('Error reading rekey status', client.json('GET', path));
}

async function start(call: RekeyCall, client: Client, base: string): Promise<ExitCode> {
  const keys = pgpKeys('pgp-keys', call.flags['pgp-keys']);
  const body = {
    secret_shares: call.flags['key-shares'],
    secret_threshold: call.flags['key-threshold'],
    pgp_keys: keys.length === 0 ? null : keys,
    backup: call.flags.backup,
    require_verification: call.flags.verify,
  };
  const status = await orFail('Error initializing rekey', client.json('PUT', `${base}/init`, { body }));
  // On Vault and OpenBao with an auto seal, the barrier target returns no keys.
  const returnsKeys = isRecovery(call) || status.get('recovery_seal') !== true;
  if (call.terminal.format === 'table' && keys.length === 0 && returnsKeys) {
    call.terminal.warn(
      wrap(
        `WARNING! If you lose the keys after they are returned, there is no recovery. Consider canceling this operation and re-initializing with the -pgp-keys flag to protect the returned ${nameOf(call, status).words}s along with -backup to allow recovery of the encrypted keys in case of emergency. You can delete the stored keys later using the -backup-delete flag.`,
      ),
    );
    call.terminal.output('');
  }
  return printStatus(call, status);
}

async function provide(call: RekeyCall, client: Client, base: string, argument: string): Promise<ExitCode> {
  const status = await readStatus(call, client, base);
  if (status.get('started') !== true) {
    throw new Failure(
      1,
      wrap(
        `${whyEnded(status)}No rekey is in progress. Start a rekey process by running "${call.program} operator rekey${isRecovery(call) ? ' -target=recovery' : ''} -init".`,
      ),
    );
  }
  const asked = argument === '';
  const nonce = asked ? textOf(status.get('nonce')) : call.flags.nonce;
  const key = asked
    ? await askForKey(call, `Rekey operation nonce: ${nonce}`, nameOf(call, status))
    : argument === '-'
      ? (await call.host.stdin.readAll()).trim()
      : argument;
  if (nonce === '') throw new Failure(1, 'Missing nonce value: specify it via the -nonce flag');
  const path = call.flags.verify ? `${base}/verify` : `${base}/update`;
  const response = await orFail(
    'Error posting unseal key',
    client.json('PUT', path, { body: { key, nonce } }),
  );
  if (response.get('complete') !== true) return printStatus(call, await readStatus(call, client, base));
  if (call.terminal.format !== 'table') return printTree(call.terminal, inOrder(response, RESPONSE_FIELDS));
  if (call.flags.verify) {
    call.terminal.output(
      wrap('Rekey verification successful. The rekey operation is complete and the new keys are now active.'),
    );
  } else if (textsOf(response.get('keys')).length === 0) {
    call.terminal.output('Success! The rekey is complete. It returns no keys: the recovery keys stay valid.');
  } else {
    printNewKeys(call, status, response);
  }
  printWarnings(call, response);
  return 0;
}

function printNewKeys(call: RekeyCall, status: TreeMap, response: TreeMap): void {
  const { terminal } = call;
  const hex = textsOf(response.get('keys'));
  const base64 = textsOf(response.get('keys_base64'));
  const fingerprints = textsOf(response.get('pgp_fingerprints'));
  terminal.output('');
  (base64.length === hex.length ? base64 : hex).forEach((key, at) => {
    const fingerprint = fingerprints[at];
    terminal.output(
      fingerprint === undefined
        ? `Key ${at + 1}: ${key}`
        : `Key ${at + 1} fingerprint: ${fingerprint}; value: ${key}`,
    );
  });
  terminal.output(`\nOperation nonce: ${textOf(response.get('nonce'))}`);
  const shares = goValue(status.get('n'));
  const threshold = goValue(status.get('t'));
  const { words } = nameOf(call, status);
  const use = isRecovery(call)
    ? ''
    : ` When Vault is re-sealed, restarted, or stopped, you must supply at least ${threshold} of these keys to unseal it before it can start servicing requests.`;
  if (response.get('verification_required') === true) {
    terminal.output(
      `\n${wrap(`Vault has created a new ${words}, split into ${shares} key shares and a key threshold of ${threshold}. These will not be active until after verification is complete. Please securely distribute the key shares printed above.${use}`)}`,
    );
    terminal.output(`\nVerification nonce: ${textOf(response.get('verification_nonce'))}`);
    return;
  }
  terminal.output(
    `\n${wrap(`Vault ${words}s rekeyed with ${shares} key shares and a key threshold of ${threshold}. Please securely distribute the key shares printed above.${use}`)}`,
  );
}

function printStatus(call: RekeyCall, status: TreeMap): ExitCode {
  if (call.terminal.format !== 'table') {
    // Vault's client adds the nonce of the verification to what the server says of a rekey.
    const whole = call.flags.verify ? status : new Map([['verification_nonce', ''], ...status]);
    return printTree(call.terminal, inOrder(whole, STATUS_FIELDS));
  }
  const text = (field: string): string => goValue(status.get(field) ?? '');
  const rows: (readonly [string, string])[] =
    call.flags.verify && status.has('started') && !status.has('required')
      ? [
          ['Started', text('started')],
          ['New Shares', text('n')],
          ['New Threshold', text('t')],
          ['Verification Nonce', text('nonce')],
          ['Verification Progress', `${text('progress')}/${text('t')}`],
        ]
      : [['Nonce', text('nonce')], ['Started', text('started')], ...startedRows(status)];
  call.terminal.output(table([['Key', 'Value'], ...rows]));
  printWarnings(call, status);
  return 0;
}

/** Prints each warning on one line, so that a script finds the names of the clusters. */
function printWarnings({ terminal }: RekeyCall, response: TreeMap): void {
  for (const warning of textsOf(response.get('warnings'))) terminal.warn(`\nWARNING! ${warning}`);
}

function startedRows(status: TreeMap): readonly (readonly [string, string])[] {
  if (status.get('started') !== true) return [];
  const progress = numberOf(status.get('progress'));
  const required = numberOf(status.get('required'));
  const rows: (readonly [string, string])[] = [
    [
      'Rekey Progress',
      `${progress}/${required}${progress === required ? ' (verification in progress)' : ''}`,
    ],
    ['New Shares', goValue(status.get('n'))],
    ['New Threshold', goValue(status.get('t'))],
    ['Verification Required', goValue(status.get('verification_required') ?? false)],
  ];
  const nonce = textOf(status.get('verification_nonce'));
  if (nonce !== '') rows.push(['Verification Nonce', nonce]);
  const fingerprints = textsOf(status.get('pgp_fingerprints'));
  if (fingerprints.length > 0) {
    rows.push(
      ['PGP Fingerprints', goValue(fingerprints)],
      ['Backup', goValue(status.get('backup') ?? false)],
    );
  }
  return rows;
}
