/**
 * Checks that depend on the host: whether the files that a configuration names can be used. They run before anything is opened,
 * so that their findings are reported with all other mistakes, each at its position.
 */
import { closeSync, existsSync, openSync, unlinkSync } from 'node:fs';
import { join } from 'node:path';
import { messageOf } from '@holdfast/api/values';
import { tlsFileErrors } from '../http/tls.ts';
import { inClusterServer } from '../outside/kubernetes/api.ts';
import { POD_FOLDER } from '../outside/pod-files.ts';
import { DATABASE_FOLDER } from '../storage/embedded.ts';
import { type Environment, folderVariable } from './assemble.ts';
import type { Findings } from './findings.ts';
import type { Settings } from './settings.ts';

export function checkMachine(settings: Settings, environment: Environment, findings: Findings): void {
  checkFolder(settings, environment, findings);
  for (const { tls, place } of settings.listeners) {
    if (tls === undefined) continue;
    for (const error of tlsFileErrors(tls)) findings.problem(error.place ?? place, error.text);
  }
  const { pidFile, registration } = settings;
  if (
    registration?.type === 'kubernetes' &&
    inClusterServer(environment) &&
    !existsSync(join(POD_FOLDER, 'token'))
  ) {
    const text = `service_registration "kubernetes" needs the token of a service account in ${POD_FOLDER}`;
    findings.unavailable(registration.place, text);
  }
  if (pidFile === undefined || pidFile.value === '') return;
  const reason = whyUnwritable(pidFile.value);
  if (reason !== undefined) {
    findings.problem(pidFile.place, `"pid_file": cannot write ${pidFile.value}: ${reason}`);
  }
}

function checkFolder({ storage }: Settings, environment: Environment, findings: Findings): void {
  const variable = storage && folderVariable(storage, environment);
  const folder = variable ?? storage?.path?.value;
  const foreign = folder === undefined ? undefined : foreignData(folder);
  if (foreign === undefined) return;
  const text = `${folder} contains the data of a Vault or OpenBao server (${foreign}), which this server cannot read: use an empty directory, and restore that data as docs/moving-in.md shows`;
  if (variable === undefined && storage?.path !== undefined)
    findings.problem(storage.path.place, `"path": ${text}`);
  else findings.generalProblem(`VAULT_RAFT_PATH: ${text}`);
}

/** Files that Vault and OpenBao create in the folder of storage "raft" and of storage "file". */
const FOREIGN = ['vault.db', 'raft', 'core/_keyring', 'core/_master', 'core/_seal-config'];

/** The first of these in `folder`, unless this program already keeps its own data beside it. */
function foreignData(folder: string): string | undefined {
  if (existsSync(join(folder, DATABASE_FOLDER))) return undefined;
  return FOREIGN.find((name) => existsSync(join(folder, name)));
}

/**
 * Returns why `path` cannot be written. It tries to write, which detects permissions, read-only disks and missing folders alike.
 * The file is left unchanged.
 */
function whyUnwritable(path: string): string | undefined {
  const existed = existsSync(path);
  try {
    closeSync(openSync(path, 'a', 0o644));
    if (!existed) unlinkSync(path);
    return undefined;
  } catch (error) {
    return messageOf(error);
  }
}
