/** The commands that create an intermediate CA. */

import { sanitizePath } from '../../client/address.ts';
import { type Call, command, type ExitCode } from '../../command.ts';
import { Failure, orFail } from '../../failure.ts';
import { flags } from '../../flags/flag.ts';
import { keyValues } from '../../input/key-values.ts';
import { printWarnings } from '../../output/print.ts';
import { entriesOf, type Struct, type Tree, type TreeMap, textOf, textsOf } from '../../output/tree.ts';
import { printWritten } from '../write.ts';
import { type Issuer, readIssuer } from './issuer.ts';

const issueFlags = flags({
  type: {
    kind: 'string',
    default: 'internal',
    usage: '"internal" generates a key, "existing" uses key_ref.',
  },
  issuer_name: { kind: 'string', usage: 'A name for the new issuer.' },
});

export const pkiIssue = command({
  name: 'pki issue',
  synopsis: 'Create an intermediate CA under a parent issuer',
  help: `
Usage: {program} pki issue [options] PARENT MOUNT K=V...

  Generates a key in MOUNT, has the issuer PARENT sign it, and imports the
  certificate with its chain. The K=V pairs are parameters of
  intermediate/generate and sign-intermediate.

      $ {program} pki issue pki/issuer/default pki_int common_name="Issuing CA"
`,
  flags: issueFlags,
  output: ['field', 'format'],
  async run(call) {
    if (call.args.length < 3)
      throw new Failure(1, `Not enough arguments (expected PARENT, MOUNT and K=V, got ${call.args.length})`);
    return issueIntermediate(call, call.args, new Map());
  },
});

/** Generates a CSR in the mount, has the parent issuer sign it, and imports the certificate. The K=V `pairs` override `defaults`. */
async function issueIntermediate(
  call: Call<typeof issueFlags>,
  [parentPath = '', mountPath = '', ...pairs]: readonly string[],
  defaults: TreeMap,
): Promise<ExitCode> {
  const { type, issuer_name } = call.flags;
  if (!['internal', 'existing', 'kms'].includes(type))
    throw new Failure(1, '-type must be "internal" or "existing"');
  const given = await keyValues(call.stdin, pairs, 'Failed to parse K=V data');
  const body = new Map<string, Tree>([...defaults, ...given, ['format', 'pem']]);
  if (given.has('not_after') && !given.has('ttl')) body.delete('ttl');
  if (given.has('key_type') && !given.has('key_bits')) body.delete('key_bits');
  const client = await call.connect();
  const parent = await readIssuer(client, parentPath);
  const mount = sanitizePath(mountPath);
  const request = await orFail(
    'Error generating the request',
    client.write(`${mount}/intermediate/generate/${type}`, body),
  );
  body.set('csr', textOf(request?.data?.get('csr')));
  const signed = await orFail(
    `Error signing the request of ${mount}/key/${textOf(request?.data?.get('key_id'))}`,
    client.write(`${parent.path}/sign-intermediate`, body),
  );
  // Both endpoints get all fields, and warn of those of the other.
  if (signed)
    printWarnings(call.terminal, {
      ...signed,
      warnings: signed.warnings.filter((line) => !/unrecognized param|no parameter here/.test(line)),
    });
  const pem_bundle = [textOf(signed?.data?.get('certificate')), ...parent.chain].join('\n');
  const imported = await orFail(
    `Error importing the signed certificate ${textOf(signed?.data?.get('serial_number'))}`,
    client.write(`${mount}/issuers/import/cert`, { pem_bundle }),
  );
  const path = `${mount}/issuer/${textsOf(imported?.data?.get('imported_issuers'))[0]}`;
  return printWritten(
    call,
    path,
    issuer_name === '' ? client.read(path) : client.write(path, { issuer_name }),
  );
}

export const pkiReissue = command({
  name: 'pki reissue',
  synopsis: 'Create an intermediate CA from an existing one as a template',
  help: `
Usage: {program} pki reissue [options] PARENT TEMPLATE MOUNT [K=V...]

  Like "pki issue", but copies the subject, names, constraints, lifetime and
  key type from the issuer TEMPLATE. K=V pairs override individual values.

      $ {program} pki reissue pki/issuer/root pki_int/issuer/default pki_int
`,
  flags: issueFlags,
  output: ['field', 'format'],
  async run(call) {
    if (call.args.length < 3)
      throw new Failure(
        1,
        `Not enough arguments (expected PARENT, TEMPLATE and MOUNT, got ${call.args.length})`,
      );
    const template = await readIssuer(await call.connect(), call.args[1] ?? '');
    const { key } = template.facts;
    const source =
      call.flags.type === 'existing'
        ? { key_ref: template.keyId }
        : { key_type: key?.type, key_bits: key?.bits };
    return issueIntermediate(
      call,
      call.args.toSpliced(1, 1),
      new Map(entriesOf({ ...fieldsOf(template), ...source })),
    );
  },
});

const ATTRIBUTES = {
  organization: 'O',
  ou: 'OU',
  country: 'C',
  province: 'ST',
  locality: 'L',
  street_address: 'street',
  postal_code: 'postalCode',
};

function fieldsOf({ certificate, facts }: Issuer): Struct {
  const subject: Struct = { ...certificate.toLegacyObject().subject };
  const names = facts.alternativeNames;
  const constraints = Object.entries(facts.constraints ?? {}).flatMap(([side, of]) => [
    [`${side}_dns_domains`, of.dnsNames],
    [`${side}_email_addresses`, of.emailAddresses],
    [`${side}_uri_domains`, of.uris],
    [`${side}_ip_ranges`, of.ipAddresses.map(rangeText)],
  ]);
  return {
    // As lists: a single text would be split at its commas.
    ...Object.fromEntries([
      ...Object.entries(ATTRIBUTES).map(([field, short]) => [field, [subject[short] ?? []].flat()]),
      ...constraints,
    ]),
    common_name: facts.subjectNames.commonName,
    serial_number: facts.subjectNames.serialNumber,
    exclude_cn_from_sans: true,
    alt_names: [...names.dnsNames, ...names.emailAddresses].join(),
    ip_sans: names.ipAddresses.map(addressText),
    uri_sans: names.uris,
    max_path_length: facts.pathLengthMax,
    // In whole minutes, which leaves out the 30 s of backdating.
    ttl: `${Math.floor((facts.notAfter - facts.notBefore) / 60_000)}m`,
  };
}

function addressText(bytes: Uint8Array): string {
  return bytes.length === 4
    ? bytes.join('.')
    : Buffer.from(bytes)
        .toString('hex')
        .replace(/.{4}(?!$)/g, '$&:');
}

/** Formats an IP range, given as an address followed by its mask, in CIDR notation. */
function rangeText(bytes: Uint8Array): string {
  const half = bytes.length / 2;
  return `${addressText(bytes.subarray(0, half))}/${bytes.subarray(half).reduce((ones, byte) => ones + Math.clz32(~(byte << 24)), 0)}`;
}
