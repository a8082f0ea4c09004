/** `ssh-helper`: runs on an SSH host under pam_exec, and exits with 0 only for a one-time password of this user and this host. */
import { BlockList, isIPv6 } from 'node:net';
import { networkInterfaces } from 'node:os';
import { type Call, command } from '../command.ts';
import { Failure, orFail } from '../failure.ts';
import { flags } from '../flags/flag.ts';
import { mapOf, type TreeMap, textOf } from '../output/tree.ts';

const helperFlags = flags({
  'mount-point': { kind: 'string', default: 'ssh/', usage: 'Path of the SSH secrets engine.' },
  'allowed-roles': {
    kind: 'string',
    default: '*',
    usage: 'Comma-separated roles whose passwords this host accepts.',
  },
  'allowed-cidr-list': {
    kind: 'string',
    usage: "CIDR ranges to accept in addition to this host's own addresses, such as behind NAT.",
  },
  'verify-only': { kind: 'bool', usage: 'Only check that the engine responds; read no password.' },
  dev: { kind: 'bool', usage: 'Allow a server without TLS.' },
});

type HelperCall = Call<typeof helperFlags>;

export const sshHelper = command({
  name: 'ssh-helper',
  synopsis: 'Check a one-time SSH password for PAM',
  help: `
Usage: {program} ssh-helper -address=ADDRESS [options]

  Reads a one-time password from stdin and redeems it at the server. Succeeds
  if the password is for the user in PAM_USER and for an address of this host.
  No token is required. Run it from /etc/pam.d/sshd:

      auth requisite pam_exec.so quiet expose_authtok /usr/bin/{program} \\
          ssh-helper -address=https://holdfast.example.com:8200

  Check the connection first:

      $ {program} ssh-helper -address=https://... -verify-only
`,
  flags: helperFlags,
  async run(call) {
    if (call.args.length > 0)
      throw new Failure(1, `Too many arguments (expected 0, got ${call.args.length})`);
    // Any user of the host could listen at the default address, and vouch for every password.
    if (!call.given.has('address')) throw new Failure(1, 'The helper requires -address.');
    const own = ownAddresses(itemsOf(call.flags['allowed-cidr-list']));
    call.terminal.output(await (call.flags['verify-only'] ? checkEngine(call) : checkLogin(call, own)));
  },
});

async function checkEngine(call: HelperCall): Promise<string> {
  if (call.host.env['PAM_USER'] !== undefined)
    throw new Failure(1, 'Remove -verify-only from the PAM configuration: it does not check passwords.');
  const answer = await verify(call, 'verify-echo-request');
  if (answer.get('message') !== 'verify-echo-response')
    throw new Failure(2, `${call.flags['mount-point']} is not an SSH secrets engine.`);
  return 'Success! The SSH secrets engine is reachable.';
}

async function checkLogin(call: HelperCall, own: BlockList): Promise<string> {
  const user = call.host.env['PAM_USER'];
  if (!user) throw new Failure(1, 'PAM_USER is not set: run the helper from pam_exec, or use -verify-only.');
  const typed = (await call.host.stdin.readAll()).replace(/\0$/, '').trim();
  // Do not send an ordinary password to the server.
  if (!/^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i.test(typed))
    throw new Failure(1, 'The input is not a one-time password.');
  const answer = await verify(call, typed);
  const ip = textOf(answer.get('ip'));
  const role = textOf(answer.get('role_name'));
  if (answer.get('username') !== user) throw new Failure(2, 'The password is for another user.');
  if (!own.check(ip, familyOf(ip))) throw new Failure(2, `The password is for another host: ${ip}.`);
  if (!itemsOf(call.flags['allowed-roles']).some((allowed) => allowed === '*' || allowed === role)) {
    throw new Failure(2, `The password is for the role "${role}", which is not in -allowed-roles.`);
  }
  return `${user}@${ip} authenticated with the role "${role}".`;
}

async function verify(call: HelperCall, otp: string): Promise<TreeMap> {
  // Always send the request: with -output-curl-string it would only be printed, and the helper would exit with 0.
  const client = (await call.connectWithoutToken()).forPreflight().with({ token: '' });
  const addresses = client.settings.list?.addresses ?? [client.settings.address];
  if (addresses.some(({ url }) => url.protocol !== 'https:') && !call.flags.dev)
    throw new Failure(1, 'The helper requires an https address, or -dev.');
  return mapOf(
    (
      await orFail(
        'Error verifying the password',
        client.write(`${call.flags['mount-point']}/verify`, { otp }),
      )
    )?.data,
  );
}

function ownAddresses(ranges: readonly string[]): BlockList {
  const own = new BlockList();
  for (const { address } of Object.values(networkInterfaces()).flatMap((all) => all ?? []))
    own.addAddress(address, familyOf(address));
  for (const range of ranges) {
    const [address = '', bits = ''] = range.split('/');
    try {
      own.addSubnet(address, Number.parseInt(bits, 10), familyOf(address));
    } catch {
      throw new Failure(1, `-allowed-cidr-list: "${range}" is not a CIDR range such as 10.0.0.0/24`);
    }
  }
  return own;
}

function familyOf(address: string): 'ipv4' | 'ipv6' {
  return isIPv6(address) ? 'ipv6' : 'ipv4';
}

function itemsOf(list: string): readonly string[] {
  return list.match(/[^\s,]+/g) ?? [];
}
