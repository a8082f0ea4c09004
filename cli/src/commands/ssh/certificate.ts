/** `ssh -mode=ca`: has the user's public key signed, and runs ssh with the certificate. */
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Client } from '../../client/client.ts';
import { ApiError } from '../../client/errors.ts';
import type { Secret } from '../../client/secret.ts';
import type { ExitCode } from '../../command.ts';
import { Failure, orFail } from '../../failure.ts';
import { fileCause } from '../../input/file-cause.ts';
import { readTextFile } from '../../input/text-file.ts';
import { type Struct, textOf } from '../../output/tree.ts';
import { printWritten } from '../write.ts';
import type { Destination } from './destination.ts';
import type { SshCall } from './flags.ts';
import { runSession, sshArguments } from './session.ts';

/** What ssh-keygen permits unless it is told otherwise. */
const PERMITS = ['X11-forwarding', 'agent-forwarding', 'port-forwarding', 'pty', 'user-rc'];

export async function loginByCertificate(call: SshCall, { user }: Destination): Promise<ExitCode> {
  const { flags } = call;
  if (flags.role === '') throw new Failure(1, 'The mode "ca" requires -role.');
  const { privateKey, publicKey } = keyFiles(call);
  const body = {
    public_key: publicKeyIn(publicKey),
    valid_principals: flags['valid-principals'] || user,
    cert_type: 'user',
  };
  const client = await call.connect();
  const path = `${flags['mount-point']}/sign/${flags.role}`;
  const signing = orFail(`failed to sign public key ${publicKey}`, sign(client, path, body));
  if (flags['no-exec']) return printWritten(call, path, signing);
  const certificate = textOf((await signing)?.data?.get('signed_key'));
  if (certificate === '') throw new Failure(2, 'the response contains no signed key');
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-ssh-'));
  try {
    const file = join(folder, 'key-cert.pub');
    writeFileSync(file, certificate, { mode: 0o600 });
    const own = [
      '-i',
      privateKey,
      '-o',
      `CertificateFile="${file}"`,
      ...(await hostTrust(call, client, folder)),
    ];
    return await runSession(sshArguments(call, own), call.host.env);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Signs the key with the usual extensions. If the role allows fewer, it signs again with the role's defaults. */
async function sign(client: Client, path: string, body: Struct): Promise<Secret | undefined> {
  try {
    return await client.write(path, {
      ...body,
      extensions: new Map(PERMITS.map((name) => [`permit-${name}`, ''])),
    });
  } catch (error) {
    if (error instanceof ApiError && error.body.includes('not on allowed list'))
      return client.write(path, body);
    throw error;
  }
}

async function hostTrust({ flags }: SshCall, client: Client, folder: string): Promise<readonly string[]> {
  const mount = flags['host-key-mount-point'];
  if (mount === '') return [];
  const { body } = await orFail(
    'failed to get host signing key',
    client.request('GET', `${mount}/public_key`),
  );
  const file = join(folder, 'known_hosts');
  writeFileSync(file, `@cert-authority ${flags['host-key-hostnames'].replace(/\s/g, '')} ${body}\n`);
  return ['-o', `UserKnownHostsFile="${file}"`, '-o', 'StrictHostKeyChecking=yes'];
}

function keyFiles({ flags, host }: SshCall): { readonly privateKey: string; readonly publicKey: string } {
  const whole = (path: string): string =>
    path.startsWith('~/') ? join(host.homeDirectory, path.slice(1)) : path;
  const publicKey = whole(flags['public-key-path']);
  const usual = ['rsa', 'ed25519', 'ecdsa'].map((type) => whole(`~/.ssh/id_${type}`));
  const privateKey =
    whole(flags['private-key-path']) ||
    publicKey.replace(/\.pub$/, '') ||
    usual.find((path) => existsSync(`${path}.pub`));
  if (privateKey === undefined)
    throw new Failure(1, 'no key found in ~/.ssh: generate one with ssh-keygen, or set -private-key-path');
  return { privateKey, publicKey: publicKey || `${privateKey}.pub` };
}

function publicKeyIn(path: string): string {
  let text: string;
  try {
    text = readTextFile(path);
  } catch (error) {
    throw new Failure(1, `failed to read public key ${path}: ${fileCause(error)}`);
  }
  if (text.includes('PRIVATE KEY'))
    throw new Failure(1, `${path} contains a private key: specify its .pub file`);
  return text;
}
