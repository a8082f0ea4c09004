/**
 * `operator diagnose`: tries what a start would do with a configuration, beside the running server.
 * No check takes a lock, a lease or a vote, creates a table, or writes to the storage or the witness.
 */
import { messageOf } from '@holdfast/api/values';
import type { Env } from '@holdfast/core/base/env';
import { type Environment, withGivenNames, withHoldfastVariables } from '../config/assemble.ts';
import { ConfigError } from '../config/findings.ts';
import { loadConfig } from '../config/load.ts';
import type { ServerConfig } from '../config/server-config.ts';
import type { WitnessConfig } from '../config/witness-stanza.ts';
import { bcrypt } from '../crypto/password.ts';
import { hookEdge } from '../hooks/edge.ts';
import { tlsFileErrors } from '../http/tls.ts';
import { commandEnv } from '../process/command-env.ts';
import { descriptorLimit, lowLimitWarning, shareDescriptors } from '../process/descriptors.ts';
import { disableReports, restrictFileMode } from '../process/hardening.ts';
import { logFileAt } from '../process/log-file.ts';
import { checkNewNode, sourcesOf } from '../self-init.ts';
import { isMissingTable } from '../storage/postgresql/tables.ts';
import { openWitness } from '../witness/open.ts';
import { checkOutgoingCertificates } from './certificates.ts';
import { Check, type CheckResult } from './check.ts';
import { mustBeWritable } from './folder.ts';
import { checkListeners } from './listeners.ts';
import { checkRaft } from './raft.ts';
import { checkSeals } from './seals.ts';
import { checkStorage } from './storage.ts';

export type DiagnoseOptions = {
  readonly configPaths: readonly string[];
  /** Names of checks, or their short names. */
  readonly skip: readonly string[];
  readonly environment: Environment;
  began(name: string): void;
};

/** The result of a diagnose run. If the configuration does not parse, nothing else is checked. */
export type Diagnosis = { readonly result: CheckResult; readonly isComplete: boolean };

const SHORT_NAMES: ReadonlyMap<string, string> = new Map([
  ['listener', 'start listeners'],
  ['listeners', 'start listeners'],
  ['storage', 'check storage'],
  ['autounseal', 'check autounseal encryption'],
  ['witness', 'check witness'],
  ['etcd', 'check etcd'],
  ['peers', 'check for raft quorum'],
]);

/** Runs all checks that are not skipped, and returns their results. `began` is called as each one starts. */
export async function diagnose({ configPaths, skip, began, ...given }: DiagnoseOptions): Promise<Diagnosis> {
  restrictFileMode();
  disableReports();
  const environment = withHoldfastVariables(given.environment);
  const skipped = skip.map((name) => name.trim().toLowerCase()).map((name) => SHORT_NAMES.get(name) ?? name);
  // Keep the process alive during the checks. Deadline timers and some sockets do not.
  using _alive = setInterval(() => undefined, 60_000);
  const root = new Check('Holdfast Diagnose', {
    began,
    isSkipped: (name) => skipped.includes(name.toLowerCase()),
  });
  await root.child('Check Operating System', (system) =>
    system.child('Check Open File Limits', checkFileLimit),
  );
  const config = await root.child('Parse Configuration', (check) => parse(check, configPaths, environment));
  if (config !== undefined) await checkAll(root, config, environment);
  return { result: root.result(), isComplete: config !== undefined };
}

async function checkAll(root: Check, config: ServerConfig, environment: Environment): Promise<void> {
  const env = commandEnv(root.log);
  const { storage } = config;
  const atStart = await root.child('Check Files', (check) => checkFiles(check, config, environment, env));
  const stored = await root.child('Check Storage', (check) =>
    checkStorage(check, config, env, (access) =>
      checkWithoutData(access, atStart ?? config, environment, env),
    ),
  );
  if (storage.type === 'raft')
    await root.child('Check Raft', (check) => checkRaft(check, { ...config, storage }, environment, env));
  await root.child('Start Listeners', (check) => checkListeners(check, config));
  await root.child('Check Outgoing TLS', (check) => checkOutgoingCertificates(check, config));
  await root.child('Check Autounseal Encryption', (check) => checkSeals(check, config.seals, stored, env));
  await root.child('Check Witness', (check) => checkWitness(check, config.witness));
}

function checkWithoutData(check: Check, config: ServerConfig, environment: Environment, env: Env): undefined {
  try {
    if (checkNewNode(config, env, environment)) return check.note('a start initializes it');
  } catch (error) {
    return check.fail(messageOf(error));
  }
  try {
    sourcesOf(config, env, environment);
  } catch (error) {
    check.warn(`this node can join a cluster, but not initialize one: ${messageOf(error)}`);
  }
}

function checkFileLimit(check: Check): void {
  const limit = descriptorLimit();
  const warning = lowLimitWarning(limit, shareDescriptors(limit, 1));
  if (warning !== undefined) check.warn(warning);
  else check.note(Number.isFinite(limit) ? `the limit is ${limit}` : 'no limit is known');
}

function parse(check: Check, paths: readonly string[], environment: Environment): ServerConfig | undefined {
  try {
    const config = loadConfig(paths, environment, 'reload');
    for (const warning of config.warnings) check.warn(warning);
    return config;
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    return check.fail(withGivenNames(error.problems.join('\n'), environment));
  }
}

/** Checks the files that only a start opens. The files of listeners have their own check, which can be skipped. */
async function checkFiles(
  check: Check,
  config: ServerConfig,
  environment: Environment,
  env: Env,
): Promise<ServerConfig> {
  let atStart = config;
  try {
    atStart = loadConfig(config.sources, environment, 'start');
    for (const warning of atStart.warnings) if (!config.warnings.includes(warning)) check.warn(warning);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    const ofListeners = config.listeners.flatMap(({ tls }) => (tls ? tlsFileErrors(tls) : []));
    for (const problem of error.problems)
      if (!ofListeners.some(({ text }) => problem.endsWith(text))) check.fail(problem);
  }
  await bcrypt();
  hookEdge({ ...env, log: check.log }, config);
  if (config.log.file !== undefined) await mustBeWritable(logFileAt(config.log.file), 'file');
  return atStart;
}

/** Checks that the witness can be read. Write permission is not checked, because that would need a write. */
async function checkWitness(check: Check, config: WitnessConfig | undefined): Promise<void> {
  if (config === undefined) return check.skip('no witness is configured');
  const createsTable = config.type === 'postgresql' && config.createTables;
  const witness = await openWitness(createsTable ? { ...config, createTables: false } : config, check.log);
  check.note(`${config.type} at ${config.location}`);
  try {
    await witness.read('diagnose', new AbortController().signal);
  } catch (error) {
    if (!createsTable || !isMissingTable(error)) throw error;
    check.warn('its table is missing: the first use creates it, if the role may');
  } finally {
    witness.close();
  }
}
