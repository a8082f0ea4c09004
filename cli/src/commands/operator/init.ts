/** `operator init`: generates the keys of a new server. Many scripts parse its output lines. */
import { exactly } from '../../arguments.ts';
import type { Client } from '../../client/client.ts';
import { type BaseCall, command, type ExitCode } from '../../command.ts';
import { Failure, orFail } from '../../failure.ts';
import { printResult, printTree } from '../../output/print.ts';
import { type Struct, type TreeMap, textOf, textsOf } from '../../output/tree.ts';
import { wrap } from '../../output/wrap.ts';
import { pgpKey, pgpKeys } from './pgp.ts';

const SHARES = 5;
const THRESHOLD = 3;

export const operatorInit = command({
  name: 'operator init',
  synopsis: 'Initializes a server',
  help: `
Usage: {program} operator init [options]

  Initializes an empty server: generates its root key, splits it into key
  shares, a threshold of which is required to unseal, and creates the initial
  root token. The keys are shown once and never stored. In an HA cluster,
  initialize only one node.

  With the default of 5 shares and a threshold of 3:

      $ {program} operator init

  With a custom threshold, and each share encrypted for its holder:

      $ {program} operator init -key-shares=3 -key-threshold=2 \\
          -pgp-keys="alice.asc,bob.asc,carol.asc"

  A server with an auto seal unseals itself, and the shares are recovery keys.
  Unlike in Vault, a threshold of them can decrypt the data and its backups
  without the key service. With -recovery-strict they cannot:

      $ {program} operator init -recovery-shares=3 -recovery-threshold=2
`,
  flags: {
    'key-shares': {
      kind: 'int',
      aliases: ['n'],
      usage: `Number of key shares to generate. The default is ${SHARES}.`,
    },
    'key-threshold': {
      kind: 'int',
      aliases: ['t'],
      usage: `Number of key shares required to unseal, at most -key-shares. The default is ${THRESHOLD}.`,
    },
    'pgp-keys': {
      kind: 'string',
      nonEmpty: true,
      usage: 'Comma-separated files with public PGP keys, one per key share, to encrypt the shares with.',
    },
    'recovery-pgp-keys': {
      kind: 'string',
      nonEmpty: true,
      usage: 'Like -pgp-keys, for the recovery key shares of an auto-unsealed server.',
    },
    'recovery-shares': {
      kind: 'int',
      default: SHARES,
      usage: 'Number of recovery key shares of an auto-unsealed server.',
    },
    'recovery-strict': {
      kind: 'bool',
      usage:
        'Generate recovery keys that cannot decrypt the data, as in Vault. Losing the key of the key service then loses the data and all backups.',
    },
    'recovery-threshold': {
      kind: 'int',
      default: THRESHOLD,
      usage: 'Number of recovery key shares needed on an auto-unsealed server.',
    },
    'root-token-pgp-key': {
      kind: 'string',
      nonEmpty: true,
      usage: 'File with a public PGP key to encrypt the root token with.',
    },
    status: {
      kind: 'bool',
      usage:
        'Only report whether the server is initialized: exit code 0 if it is, 2 if it is not, 1 on error.',
    },
    'stored-shares': { kind: 'int', hidden: true, default: -1, usage: 'Has no effect.' },
  },
  flagsTitle: 'Common Options',
  output: ['format'],
  async run(call) {
    exactly(0, call.args);
    const client = await call.connect();
    if (call.flags.status) return printInitStatus(call, client);
    const seal = await orFail(
      'Error reading seal status',
      client.forPreflight().json('GET', 'sys/seal-status'),
    );
    const recovery = seal.get('recovery_seal') === true;
    if (call.flags['recovery-strict'] && !recovery)
      throw new Failure(1, '-recovery-strict needs an auto seal, and this server has a Shamir seal');
    const request = {
      secret_shares: call.flags['key-shares'] || (recovery ? 0 : SHARES),
      secret_threshold: call.flags['key-threshold'] || (recovery ? 0 : THRESHOLD),
      pgp_keys: orNull(pgpKeys('pgp-keys', call.flags['pgp-keys'])),
      recovery_shares: recovery ? call.flags['recovery-shares'] : 0,
      recovery_threshold: recovery ? call.flags['recovery-threshold'] : 0,
      recovery_pgp_keys: orNull(pgpKeys('recovery-pgp-keys', call.flags['recovery-pgp-keys'])),
      ...(call.flags['recovery-strict'] && { recovery_strict: true }),
      root_token_pgp_key:
        call.flags['root-token-pgp-key'] === ''
          ? ''
          : pgpKey('root-token-pgp-key', call.flags['root-token-pgp-key']),
    };
    const response = await orFail('Error initializing', client.json('PUT', 'sys/init', { body: request }));
    if (call.terminal.format !== 'table') return printTree(call.terminal, machineForm(request, response));
    printKeys(call, request, response);
    return 0;
  },
});

type Counts = {
  readonly secret_shares: number;
  readonly secret_threshold: number;
  readonly recovery_shares: number;
  readonly recovery_threshold: number;
};

async function printInitStatus(call: BaseCall, client: Client): Promise<ExitCode> {
  const answer = await orFail('Error checking init status', client.json('GET', 'sys/init'), 1);
  const initialized = answer.get('initialized') === true;
  const text = initialized ? 'Vault is initialized' : 'Vault is not initialized';
  printResult(call.terminal, { initialized }, text);
  return initialized ? 0 : 2;
}

function printKeys(call: BaseCall, counts: Counts, response: TreeMap): void {
  const { terminal, program } = call;
  const keys = keysOf(response, 'keys');
  const recoveryKeys = keysOf(response, 'recovery_keys');
  for (const [at, key] of keys.entries()) terminal.output(`Unseal Key ${at + 1}: ${key}`);
  for (const [at, key] of recoveryKeys.entries()) terminal.output(`Recovery Key ${at + 1}: ${key}`);
  terminal.output(`\nInitial Root Token: ${textOf(response.get('root_token'))}`);
  if (keys.length === 0) {
    terminal.output('\nSuccess! Vault is initialized');
  } else {
    const { secret_shares: shares, secret_threshold: threshold } = counts;
    const paragraphs = [
      `Vault initialized with ${shares} key shares and a key threshold of ${threshold}. Please securely distribute the key shares printed above. When the Vault is re-sealed, restarted, or stopped, you must supply at least ${threshold} of these keys to unseal it before it can start servicing requests.`,
      `Vault does not store the generated root key. Without at least ${threshold} keys to reconstruct the root key, Vault will remain permanently sealed!`,
      `It is possible to generate new unseal keys, provided you have a quorum of existing unseal keys shares. See "${program} operator rekey" for more information.`,
    ];
    for (const paragraph of paragraphs) terminal.output(`\n${wrap(paragraph)}`);
  }
  if (recoveryKeys.length > 0) {
    const { recovery_shares: shares, recovery_threshold: threshold } = counts;
    terminal.output(
      `\n${wrap(`Recovery key initialized with ${shares} key shares and a key threshold of ${threshold}. Please securely distribute the key shares printed above.`)}`,
    );
    // Vault's response lacks the field.
    const strict = response.get('recovery_strict');
    if (typeof strict === 'boolean') terminal.output(`\n${wrap(recoveryNotice(strict, threshold))}`);
    if (strict === false) terminal.output(`\n    $ ${program} operator unseal -recover`);
  }
}

function recoveryNotice(strict: boolean, threshold: number): string {
  return strict
    ? 'These recovery keys are strict: they authorize operations, and cannot decrypt the data. If the key of the key service is lost, the data and all its backups are lost.'
    : `Unlike in Vault, any ${threshold} of these recovery keys can decrypt the data and its backups without the key service, so protect them like unseal keys. Destroying the key of the key service does not destroy the data. If the key service is lost, unseal with:`;
}

/** Base64 where the server gives it, else hex. */
function keysOf(response: TreeMap, field: string): readonly string[] {
  const hex = textsOf(response.get(field));
  const base64 = textsOf(response.get(`${field}_base64`));
  return base64.length === hex.length ? base64 : hex;
}

function machineForm(counts: Counts, response: TreeMap): Struct {
  const hex = textsOf(response.get('keys'));
  const stored = hex.length === 0;
  return {
    unseal_keys_b64: textsOf(response.get('keys_base64')),
    unseal_keys_hex: hex,
    unseal_shares: stored ? 1 : counts.secret_shares,
    unseal_threshold: stored ? 1 : counts.secret_threshold,
    recovery_keys_b64: textsOf(response.get('recovery_keys_base64')),
    recovery_keys_hex: textsOf(response.get('recovery_keys')),
    recovery_keys_shares: counts.recovery_shares,
    recovery_keys_threshold: counts.recovery_threshold,
    root_token: textOf(response.get('root_token')),
    recovery_strict: response.get('recovery_strict'),
  };
}

function orNull(keys: readonly string[]): readonly string[] | null {
  return keys.length === 0 ? null : keys;
}
