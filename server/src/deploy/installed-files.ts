/**
 * Reports the checksums of this host's files from `deploy generate`, for the doctor. The names are fixed, and none is that of a
 * secret. A configuration that was written by hand may hold a weak password, which its checksum would let a reader guess, so it
 * gets none.
 */
import { hash } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { FileState, NodeFiles } from '@holdfast/api/doctor/report';
import type { ServerConfig } from '../config/server-config.ts';
import { GENERATED_NOTICE, INSTALLED, NODE_FILES } from './layout.ts';

/** The reported files, each with the path to which `install.sh` copies it, if any. */
const REPORTED: Readonly<Record<string, string | undefined>> = {
  [NODE_FILES.config]: undefined,
  [NODE_FILES.certificate]: undefined,
  [NODE_FILES.ca]: undefined,
  [NODE_FILES.install]: undefined,
  [NODE_FILES.waitForDisk]: undefined,
  ...INSTALLED,
};

/** No reload reads these again. The unit names the CA in SSL_CERT_FILE. */
const READ_AT_START: readonly string[] = [NODE_FILES.unit, NODE_FILES.ca];

const FILE_BYTES_MAX = 1024 * 1024;

/**
 * Returns the function that reports the files. Call it at startup, because it records their content then: a copy rewrites an
 * unchanged file too, so modification times prove nothing. `root` is the root directory of the host.
 */
export function installedFiles(
  { sources: [source = ''], listeners }: Pick<ServerConfig, 'sources' | 'listeners'>,
  systemd: boolean,
  root = '/',
): () => NodeFiles {
  const configFile = /\.(?:hcl|json)$/.test(source) ? source : join(source, NODE_FILES.config);
  // The configuration may be reached through a link, but it names the directory of its certificate.
  const directory = dirname(listeners.find(({ tls }) => tls)?.tls?.certFile ?? configFile);
  const read = () =>
    Object.entries(REPORTED).map(([name, path]) => ({
      name,
      copied:
        name === NODE_FILES.config ? stateOf(configFile, GENERATED_NOTICE) : stateOf(join(directory, name)),
      ...(path !== undefined && { installed: { path, state: stateOf(join(root, path)) } }),
    }));
  const inUse = (file: ReturnType<typeof read>[number] | undefined) => file?.installed?.state ?? file?.copied;
  const atStart = read();
  return () => ({
    directory,
    systemd,
    files: read().map((file, at) => ({
      ...file,
      awaits_restart:
        READ_AT_START.includes(file.name) &&
        (systemd || file.installed === undefined) &&
        inUse(atStart[at]) !== 'unreadable' &&
        inUse(atStart[at]) !== inUse(file),
    })),
  });
}

function stateOf(path: string, start = ''): FileState {
  try {
    const stats = statSync(path, { throwIfNoEntry: false });
    if (stats === undefined) return 'missing';
    if (!stats.isFile() || stats.size > FILE_BYTES_MAX) return 'unreadable';
    const content = readFileSync(path);
    return String(content).startsWith(start.trim()) ? `sha256:${hash('sha256', content)}` : 'not-generated';
  } catch {
    return 'unreadable';
  }
}
