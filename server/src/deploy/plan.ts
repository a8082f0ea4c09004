/**
 * Plans the file changes of `deploy generate`, which derives the files of both sites from a description file. The draft collects
 * the files to write (`draft.want`), and the lock file records what the last run wrote. All validation happens here, before any
 * file is written.
 */

import { readFileSync, statSync } from 'node:fs';
import { basename, relative, resolve } from 'node:path';
import {
  ADMIN,
  ADMIN_POLICY,
  ON_CALL,
  ON_CALL_FAILOVER,
  ON_CALL_FAILOVER_POLICY,
  ON_CALL_POLICY,
} from '@holdfast/api/operator-policies';
import { pemText } from '@holdfast/api/pem';
import { messageOf } from '@holdfast/api/values';
import { certificatesIn } from './certificate-check.ts';
import { certify, deploymentCaOf } from './certificates.ts';
import { type Change, changesOf, replacement } from './changes.ts';
import { type Description, directoryOf, type Site } from './description.ts';
import { checksum, Draft } from './draft.ts';
import { haproxyConfig } from './haproxy.ts';
import { draftHelmFiles } from './helm.ts';
import { hostFiles } from './host-files.ts';
import { withoutCredential } from './inline-secrets.ts';
import { GENERATED_NOTICE, isSecret, LAYOUT, NODE_FILES } from './layout.ts';
import { checkChanges, type LockedSite, lockFiles, readLock, sealNames } from './lock.ts';
import { FILE_NAME, isWithin } from './names.ts';
import { nodeConfig } from './node-config.ts';
import { prometheusFiles } from './prometheus.ts';
import { regionNotes } from './safety.ts';
import { guardSuppliedKeys, sealKeyOf } from './seal-keys.ts';

export type Options = {
  readonly now: number;
  /** Replace files that were edited by hand (`-overwrite`). */
  readonly overwrites: boolean;
  /** Renew all certificates, even those that are not due. */
  readonly renewsAll: boolean;
  /** The operator has confirmed a change of a seal (`-change-seal`). */
  readonly changesSeal: boolean;
};

export type Plan = Pick<Draft, 'isNew' | 'notes' | 'unsigned'> & { readonly changes: readonly Change[] };

/** The size limit of a Kubernetes secret. */
const FILE_BYTES_MAX = 1024 * 1024;

/** Former hosts to remember per site: twice the size of the largest site. */
const FORMER_HOSTS_MAX = 14;

/** Plans the changes to `folder`. Throws ConfigError. */
export async function planFiles(description: Description, folder: string, options: Options): Promise<Plan> {
  const draft = new Draft(folder);
  const lock = readLock(draft);
  if (!draft.isNew && !draft.has(LAYOUT.caKey) && !draft.has(LAYOUT.nodeSecrets('')))
    throw draft.refusal(
      LAYOUT.secrets,
      'lacks the keys of the deployment in this directory, as in a git clone: restore it from your copy. For a new deployment, use an empty directory',
    );
  if (lock !== undefined) checkChanges(description, lock, options.changesSeal, draft);
  draft.findings.stopOnProblems();

  draft.notes.push(...description.notes, ...regionNotes(description));
  const issuing = { ...options, description, draft };
  const ca = await deploymentCaOf(issuing, lock?.ca ?? '');
  const sites = description.sites.map((site, at) => draftSite(description, site, lock?.sites[at], draft));
  for (const [at, site] of description.sites.entries())
    guardSuppliedKeys(site, lock?.sites[at]?.hosts ?? site.hosts, options.changesSeal, draft);
  draft.findings.stopOnProblems();
  for (const site of description.sites) for (const host of site.hosts) await certify(issuing, ca, site, host);
  const nodeCas = sites.flatMap(({ hosts }) => hosts.map((host) => `${LAYOUT.node(host)}/${NODE_FILES.ca}`));
  if (ca.bundle !== '')
    for (const path of [...nodeCas, LAYOUT.haproxyCa, LAYOUT.prometheusCa]) draft.want(path, ca.bundle);
  draft.want(LAYOUT.haproxy, haproxyConfig(description));
  for (const [path, text] of Object.entries(prometheusFiles(description))) draft.want(path, text);
  draft.want(LAYOUT.policy(ADMIN), ADMIN_POLICY);
  draft.want(LAYOUT.policy(ON_CALL), ON_CALL_POLICY);
  draft.want(LAYOUT.policy(ON_CALL_FAILOVER), ON_CALL_FAILOVER_POLICY);
  draft.findings.stopOnProblems();

  const changes = changesOf(draft, lock?.files ?? {}, options.overwrites);
  draft.findings.stopOnProblems();
  const tracked = [...draft.files].filter(([, { kind }]) => kind !== 'key');
  const locks = lockFiles({
    ca: ca.kind === 'generated' ? ca.certificate.fingerprint256 : (lock?.ca ?? ''),
    dataDirectory: description.directories.data,
    sites,
    files: Object.fromEntries(tracked.map(([path, { content }]) => [path, checksum(content)])),
  }).flatMap(([path, text]) => replacement(draft, path, Buffer.from(text)));
  const shown = [...changes, ...locks].map((change) => ({
    ...change,
    diff: change.diff.map(withoutCredential),
  }));
  const { isNew, notes, unsigned } = draft;
  return { isNew, notes: [...new Set(notes)], unsigned, changes: shown };
}

function draftSite(
  description: Description,
  site: Site,
  before: LockedSite | undefined,
  draft: Draft,
): LockedSite {
  const key = sealKeyOf(site, before?.sealKey ?? '', draft);
  const secrets = suppliedFiles(site, draft);
  if (key !== undefined) secrets.set(NODE_FILES.sealKey(key.id), Buffer.from(key.text));
  const installed = [
    NODE_FILES.config,
    NODE_FILES.ca,
    NODE_FILES.certificate,
    NODE_FILES.key,
    ...secrets.keys(),
  ];
  for (const host of site.hosts) {
    for (const [name, content] of secrets) draft.want(`${LAYOUT.nodeSecrets(host)}/${name}`, content);
    const config = nodeConfig(description, site, host, key?.id ?? '', draft.findings);
    const named = config.split(`${directoryOf(description, 'config', host)}/`).slice(1);
    const lacking = named
      .flatMap((rest) => /^[\w./-]+/.exec(rest) ?? [])
      .filter((name) => !installed.includes(name));
    if (lacking.length > 0 && host === site.hosts[0])
      draft.notes.push(
        `The nodes of site "${site.name}" need ${lacking.join(', ')} in their configuration directory. Add them to "files", or install them yourself.`,
      );
    if (site.kubernetes) {
      draftHelmFiles(description, site, site.kubernetes, host, config, draft);
      continue;
    }
    const files = {
      [NODE_FILES.config]: GENERATED_NOTICE + config,
      ...hostFiles(description, site, host, installed),
    };
    for (const [name, text] of Object.entries(files)) draft.want(`${LAYOUT.node(host)}/${name}`, text);
  }
  const formerHosts = [...(before?.hosts ?? []), ...(before?.formerHosts ?? [])]
    .filter((host) => !site.hosts.includes(host))
    .slice(0, FORMER_HOSTS_MAX);
  return {
    name: site.name,
    hosts: site.hosts,
    ...(formerHosts.length > 0 && { formerHosts }),
    seals: sealNames(site),
    sealKey: key?.id ?? before?.sealKey ?? '',
  };
}

/** Reads the site's `files`, by name. All count as secrets. */
function suppliedFiles(site: Site, { findings, folder, notes }: Draft): Map<string, Buffer> {
  const files = new Map<string, Buffer>();
  for (const { value: path, place } of site.files) {
    const name = basename(path);
    try {
      if (FILE_NAME.parse(name) === undefined) throw new Error(`its name must be ${FILE_NAME.wanted}`);
      if (files.has(name) || Object.values(NODE_FILES).some((own) => own === name))
        throw new Error('a node has another file of that name');
      if (relative(folder, path) === LAYOUT.caKey) throw new Error('the key of the CA belongs on no host');
      const stats = statSync(path);
      if (!stats.isFile() || stats.size > FILE_BYTES_MAX)
        throw new Error('it is not a regular file of at most 1 MiB');
      const content = readFileSync(path);
      const isCertificate = certificatesIn(content).length > 0 && !pemText(content).includes('PRIVATE KEY');
      if (!isCertificate && isWithin(path, resolve(folder)) && !isSecret(relative(folder, path)))
        notes.push(
          `git does not ignore ${relative(folder, path)}. If it is a secret, move it to ${LAYOUT.secrets}/.`,
        );
      files.set(name, content);
    } catch (error) {
      findings.problem(place, `"files" cannot include ${JSON.stringify(name)}: ${messageOf(error)}`);
    }
  }
  return files;
}
