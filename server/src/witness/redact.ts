/** The errors of a witness appear in the DR status, which needs no token. They must not reveal whose credentials it uses. */
import type { WitnessConfig } from '../config/witness-stanza.ts';

/** What the configuration does not name: ARNs, AWS key IDs, service accounts, and the role behind a pooler. */
const IDENTITIES = /\barn:[^\s"']+|\bA[KS]IA[A-Z\d]+|[\w.+-]{1,64}@[\w.-]+|(?<=\b(?:user|role) ")[^"]+/g;

/** Replaces user names, key IDs and other identities in `message` with "[redacted]". */
export function withoutIdentities(message: string, config: WitnessConfig): string {
  const names = namesIn(config).flatMap((name) => name?.replace(/\W/g, '\\$&') || []);
  const patterns = [IDENTITIES, ...names.map((name) => new RegExp(`(?<!\\w)${name}(?!\\w)`, 'g'))];
  return patterns.reduce((text, pattern) => text.replace(pattern, '[redacted]'), message);
}

function namesIn(config: WitnessConfig): readonly (string | undefined)[] {
  switch (config.type) {
    case 'etcd':
      return [config.login?.username];
    case 'postgresql':
      return [config.address.user];
    case 's3':
      return [config.bucket.aws_access_key_id, config.bucket.aws_s3_kms_key];
  }
}
