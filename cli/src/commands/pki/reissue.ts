/** `pki reissue PARENT TEMPLATE MOUNT [K=V...]`. */
import { command } from '../../command.ts';
import { Failure } from '../../failure.ts';
import { entriesOf, type Struct } from '../../output/tree.ts';
import { issueFlags, issueIntermediate } from './issue.ts';
import { type Issuer, readIssuer } from './issuer.ts';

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
