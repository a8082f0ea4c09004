/** `ssh`: fetches a certificate or a one-time password, and runs the local ssh with it. */
import { command } from '../command.ts';
import { Failure } from '../failure.ts';
import { loginByCertificate } from './ssh/certificate.ts';
import { destinationOf } from './ssh/destination.ts';
import { sshFlags } from './ssh/flags.ts';
import { loginByPassword } from './ssh/password.ts';

export const ssh = command({
  name: 'ssh',
  synopsis: 'Initiate an SSH session',
  help: `
Usage: {program} ssh [options] user@host [ssh options] [-- command]

  Opens an SSH session with a credential from the SSH secrets engine, and
  exits with the exit code of ssh.

  Log in with a certificate for your own key:

      $ {program} ssh -mode=ca -role=admins alice@web1.example.com

  Log in with a one-time password, which sshpass types when it is installed:

      $ {program} ssh -mode=otp -role=servers alice@10.0.0.7

  Trust the hosts whose keys the mount "hosts" has signed:

      $ {program} ssh -mode=ca -role=admins -host-key-mount-point=hosts web1
`,
  flagsTitle: 'SSH Options',
  flags: sshFlags,
  wraps: true,
  output: ['field', 'format'],
  async run(call) {
    if (call.args.length === 0) throw new Failure(1, 'Not enough arguments, (expected 1-n, got 0)');
    const destination = destinationOf(call.args);
    const mode = call.flags.mode.toLowerCase();
    if (mode === 'ca') return loginByCertificate(call, destination);
    if (mode === 'otp') return loginByPassword(call, destination);
    throw new Failure(1, `Unknown SSH mode: ${call.flags.mode}. The modes are "ca" and "otp".`);
  },
});
