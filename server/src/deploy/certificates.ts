/**
 * Generates the CA of a deployment and the certificate of each node, and adds them to the draft, which is the set of files that
 * this run will write. `draft.want` adds a file: a `key` is never replaced, an `adopted` file keeps its content from disk, and a
 * `derived` one is computed. A node keeps its key when its certificate is renewed.
 */
import { generateKeyPairSync, type KeyObject, type X509Certificate } from 'node:crypto';
import { pem, pemBlocks, pemText } from '@holdfast/api/pem';
import { messageOf } from '@holdfast/api/values';
import { createAuthority, createLeaf, createRequest, isRequestFor } from '../libraries/certificates.ts';
import { keyPem, privateKeyIn } from '../outside/key-pair.ts';
import { certificatesIn, chainFor, whyUnusable } from './certificate-check.ts';
import { type Description, publicHost, type Site } from './description.ts';
import type { Draft } from './draft.ts';
import { HELM, LAYOUT, NODE_FILES } from './layout.ts';

/**
 * The CA of a deployment: generated here, or the operator's own. `bundle` has the certificates that nodes and clients trust. For
 * an external CA it is empty until the operator has supplied them.
 */
export type DeploymentCa = GeneratedCa | { readonly kind: 'external'; readonly bundle: string };

type GeneratedCa = {
  readonly kind: 'generated';
  readonly bundle: string;
  readonly certificate: X509Certificate;
  readonly key: KeyObject;
};

export type IssueContext = {
  readonly description: Description;
  readonly draft: Draft;
  readonly now: number;
  readonly renewsAll: boolean;
};

type Holder = {
  readonly host: string;
  readonly names: readonly string[];
  readonly key: KeyObject;
  readonly path: string;
};

const CA_TTL_MS = 3650 * 86_400_000;
/** Certificates are backdated by this much, for hosts whose clocks are behind. */
const BACKDATE_MS = 3_600_000;
/** RFC 5280, appendix A. */
const COMMON_NAME_CHARACTERS_MAX = 64;
const CURVE = 'P-256';

/** Loads or generates the deployment's CA. `locked` is the fingerprint of the last run's generated CA, or ''. Throws ConfigError. */
export async function deploymentCaOf(
  { description, draft, now }: IssueContext,
  locked: string,
): Promise<DeploymentCa> {
  if (description.tls.ca === 'external') return { kind: 'external', bundle: externalBundle(draft) };
  const restore = `restore it from your copy of ${LAYOUT.secrets}/`;
  let content = readPemFile(draft, LAYOUT.caKey);
  if (content === undefined) {
    if (!draft.isNew || draft.has(LAYOUT.ca))
      throw draft.refusal(
        LAYOUT.caKey,
        `is missing, and an existing deployment never gets a new CA: ${restore}, or use your own CA with tls { ca = "external" }`,
      );
    const commonName = `Holdfast CA ${publicHost(description)}`.slice(0, COMMON_NAME_CHARACTERS_MAX);
    const created = await createAuthority({
      commonName,
      notBefore: now - BACKDATE_MS,
      notAfter: now + CA_TTL_MS,
      curve: CURVE,
    });
    // One file, so that no interruption leaves a key without its certificate.
    content = Buffer.from(
      pemOf('PRIVATE KEY', created.privateKey) + pemOf('CERTIFICATE', created.certificate),
    );
  }
  const key = privateKeyIn(pemText(content));
  const [certificate] = key && isOurCurve(key) ? chainFor(key, content) : [];
  if (!key || !certificate?.ca || (locked !== '' && certificate.fingerprint256 !== locked))
    throw draft.refusal(
      LAYOUT.caKey,
      `does not hold the key and certificate of this deployment's CA: ${restore}`,
    );
  const leftMs = certificate.validToDate.getTime() - now;
  const expiry = `is valid only until ${lastDay(certificate)}: see docs/deploy-reference.md#change-the-ca`;
  if (leftMs <= 0) throw draft.refusal(LAYOUT.ca, expiry);
  if (leftMs < description.tls.ttlMs) draft.notes.push(`The CA ${expiry}.`);
  draft.want(LAYOUT.caKey, content, 'key');
  draft.want(LAYOUT.ca, String(certificate));
  return { kind: 'generated', bundle: String(certificate), certificate, key };
}

/** Adds the key of a node to the draft, with its certificate or a request for one. */
export async function certify(
  issuing: IssueContext,
  authority: DeploymentCa,
  site: Site,
  host: string,
): Promise<void> {
  const { description, draft } = issuing;
  const keyPath = `${LAYOUT.nodeSecrets(host)}/${NODE_FILES.key}`;
  const content =
    readPemFile(draft, keyPath) ??
    Buffer.from(keyPem(generateKeyPairSync('ec', { namedCurve: CURVE }).privateKey));
  const key = privateKeyIn(pemText(content));
  if (key === undefined || (authority.kind === 'generated' && !isOurCurve(key)))
    throw draft.refusal(
      keyPath,
      `is not an unencrypted ${CURVE} key: restore it, or delete it to get a new key and certificate`,
    );
  draft.want(keyPath, content, 'adopted');
  // 127.0.0.1 is for `kubectl exec`, and the service names are for clients in the Kubernetes cluster.
  const inCluster = site.kubernetes
    ? [
        '127.0.0.1',
        ...[HELM.release, `${HELM.release}-active`].map(
          (service) => `${service}.${site.kubernetes?.namespace}.svc`,
        ),
      ]
    : [];
  const names = [...new Set([host, publicHost(description), ...description.tls.extraNames, ...inCluster])];
  const holder = { host, names, key, path: `${LAYOUT.node(host)}/${NODE_FILES.certificate}` };
  if (authority.kind === 'generated') await issue(issuing, authority, holder);
  else await acceptSigned(issuing, authority.bundle, holder);
}

async function issue(
  { description, draft, now, renewsAll }: IssueContext,
  ca: GeneratedCa,
  holder: Holder,
): Promise<void> {
  const { key, names, path } = holder;
  const [current] = chainFor(key, readPemFile(draft, path));
  const notAfter = Math.min(now + description.tls.ttlMs, ca.certificate.validToDate.getTime());
  const isKept =
    current !== undefined &&
    !renewsAll &&
    !isDue(current, now) &&
    current.subjectAltName?.split(', ').length === names.length &&
    (await whyUnusable([current], key, names, ca.bundle)) === undefined;
  if (isKept) return draft.want(path, String(current));
  const { certificate } = await createLeaf(
    { certificate: new Uint8Array(ca.certificate.raw), privateKey: pkcs8(ca.key) },
    { ...subjectOf(holder), notBefore: now - BACKDATE_MS, notAfter },
  );
  const reason = `for ${names.join(', ')}, valid until ${lastDay({ validToDate: new Date(notAfter) })}`;
  draft.want(path, pemOf('CERTIFICATE', certificate), 'derived', reason);
}

async function acceptSigned(
  { draft, now, renewsAll }: IssueContext,
  bundle: string,
  holder: Holder,
): Promise<void> {
  const { host, key, names, path } = holder;
  const installed = readPemFile(draft, path);
  const signed = readPemFile(draft, LAYOUT.signed(host));
  const chain = chainFor(key, signed ?? installed);
  const [leaf] = chain;
  const why = await whyUnusable(chain, key, names, bundle);
  if (leaf !== undefined && why === undefined) {
    draft.want(path, chain.join(''), 'derived', `valid until ${lastDay(leaf)}`);
    if (!renewsAll && !isDue(leaf, now)) return;
    draft.notes.push(
      `The certificate of ${host} is valid until ${lastDay(leaf)}. Save its successor as ${LAYOUT.signed(host)}.`,
    );
  } else {
    // A certificate that an earlier run accepted may have expired or lack a new name. That is not an error, because stopping here
    // would prevent writing the signing request for its replacement.
    const [accepted] = certificatesIn(installed);
    const wasAccepted = certificatesIn(signed).some(({ raw }) => accepted?.raw.equals(raw));
    if (signed !== undefined && !wasAccepted)
      return draft.problem(LAYOUT.signed(host), `cannot be used: ${why}`);
    draft.unsigned.push(host);
    if (installed !== undefined) {
      draft.want(path, installed, 'adopted');
      draft.notes.push(`The certificate of ${host} must be replaced: ${why}.`);
    }
  }
  if (isOurCurve(key)) await request(draft, holder);
  else
    draft.notes.push(
      `${host} has a key of your own, so create its request yourself, for ${names.join(', ')}.`,
    );
}

/** Adds a certificate signing request to the draft. Each signature differs, so a request that is still correct is kept. */
async function request(draft: Draft, holder: Holder): Promise<void> {
  const path = LAYOUT.request(holder.host);
  const subject = subjectOf(holder);
  const earlier = Buffer.from(pemBlocks(String(draft.read(path) ?? ''))[0]?.base64 ?? '', 'base64');
  const der = (await isRequestFor(earlier, subject)) ? earlier : await createRequest(subject);
  draft.want(path, pemOf('CERTIFICATE REQUEST', der), 'derived', `for ${holder.names.join(', ')}`);
}

function externalBundle(draft: Draft): string {
  const content = readPemFile(draft, LAYOUT.ca);
  if (content === undefined) {
    if (draft.has(LAYOUT.haproxyCa))
      throw draft.refusal(LAYOUT.ca, `is missing: restore it from ${LAYOUT.haproxyCa}`);
    return '';
  }
  const bundle = certificatesIn(content).join('');
  if (bundle === '' || !/-BEGIN /.test(pemText(content)) || pemText(content).includes('PRIVATE KEY'))
    throw draft.refusal(LAYOUT.ca, 'must hold the certificates of your CA as PEM, and no private key');
  draft.want(LAYOUT.ca, content, 'adopted');
  return bundle;
}

/** Reads a file with keys or certificates, if it exists. Refuses one whose encoding hides them. */
function readPemFile(draft: Draft, path: string): Buffer | undefined {
  const content = draft.read(path);
  try {
    if (content !== undefined) pemText(content);
  } catch (error) {
    throw draft.refusal(path, `cannot be read: ${messageOf(error)}`);
  }
  return content;
}

function subjectOf({ host, names, key }: Holder) {
  return {
    commonName: host.slice(0, COMMON_NAME_CHARACTERS_MAX),
    dnsNames: names,
    privateKey: pkcs8(key),
    curve: CURVE,
  } as const;
}

/** Whether a certificate is due for renewal: in the last third of its validity, as with ACME clients. */
function isDue({ validFromDate, validToDate }: X509Certificate, now: number): boolean {
  return validToDate.getTime() - now < (validToDate.getTime() - validFromDate.getTime()) / 3;
}

function isOurCurve(key: KeyObject): boolean {
  return key.asymmetricKeyDetails?.namedCurve === 'prime256v1';
}

function lastDay({ validToDate }: Pick<X509Certificate, 'validToDate'>): string {
  return validToDate.toISOString().replace(/T.*/, '');
}

function pkcs8(key: KeyObject) {
  return new Uint8Array(key.export({ type: 'pkcs8', format: 'der' }));
}

function pemOf(label: string, der: Uint8Array): string {
  return pem(label, Buffer.from(der).toString('base64'));
}
