import type { Call } from '../../command.ts';
import { flags } from '../../flags/flag.ts';

export type SshCall = Call<typeof sshFlags>;

export const sshFlags = flags({
  mode: {
    kind: 'string',
    default: 'otp',
    usage: 'Logs in with a certificate ("ca") or a one-time password ("otp").',
  },
  role: { kind: 'string', usage: 'Name of the role. The mode "otp" finds it when only one covers the host.' },
  'mount-point': { kind: 'string', default: 'ssh/', usage: 'Path of the SSH secrets engine.' },
  'no-exec': { kind: 'bool', usage: 'Prints the credential in place of logging in.' },
  'strict-host-key-checking': {
    kind: 'string',
    env: 'SSH_STRICT_HOST_KEY_CHECKING',
    usage: 'The option StrictHostKeyChecking of ssh.',
  },
  'user-known-hosts-file': {
    kind: 'string',
    env: 'SSH_USER_KNOWN_HOSTS_FILE',
    usage: 'The option UserKnownHostsFile of ssh.',
  },
  'ssh-executable': {
    kind: 'string',
    env: 'SSH_EXECUTABLE',
    default: 'ssh',
    usage: 'The program that logs in.',
  },
  'public-key-path': {
    kind: 'string',
    usage: 'The key to sign. By default the .pub file beside the private key.',
  },
  'private-key-path': {
    kind: 'string',
    usage: 'Its private half. By default id_rsa, id_ed25519 or id_ecdsa in ~/.ssh.',
  },
  'valid-principals': {
    kind: 'string',
    usage: 'Principals of the certificate, with commas between them. By default the user.',
  },
  'host-key-mount-point': {
    kind: 'string',
    env: 'SSH_HOST_KEY_MOUNT_POINT',
    usage:
      'Path of the engine that signs host keys. ssh then trusts its authority in place of your known hosts.',
  },
  'host-key-hostnames': {
    kind: 'string',
    env: 'SSH_HOST_KEY_HOSTNAMES',
    default: '*',
    usage: 'Patterns of the hosts for which that authority counts, with commas between them.',
  },
});
