/** The change of the configuration file that a seal migration needs. Pure. */

type SealType = { readonly label: string; readonly example: Readonly<Record<string, string>> };

export const SHAMIR = 'shamir';

/** The settings are those of docs/seal-types.md. */
export const SEAL_TYPES: Readonly<Record<string, SealType>> = {
  awskms: { label: 'AWS KMS', example: { region: 'eu-central-1', kms_key_id: 'alias/holdfast' } },
  gcpckms: {
    label: 'Google Cloud KMS',
    example: { project: 'my-project', region: 'global', key_ring: 'holdfast', crypto_key: 'unseal' },
  },
  azurekeyvault: { label: 'Azure Key Vault', example: { vault_name: 'my-vault', key_name: 'unseal' } },
  transit: {
    label: 'Transit engine of another cluster',
    example: {
      address: 'https://keys.example.com:8200',
      token: 'file:///etc/holdfast/transit-token',
      mount_path: 'transit/',
      key_name: 'unseal',
    },
  },
  pkcs11: {
    label: 'PKCS#11 HSM',
    example: {
      lib: '/usr/lib/hsm/libpkcs11.so',
      pin: 'file:///etc/holdfast/hsm.pin',
      token_label: 'holdfast',
      key_label: 'unseal',
    },
  },
  static: {
    label: 'Static key',
    example: { current_key_id: 'first', current_key: 'file:///etc/holdfast/seal.key' },
  },
  [SHAMIR]: { label: 'Shamir (unseal keys)', example: {} },
};

/** Returns the seal stanzas for a migration between two seal types. A Shamir seal has no stanza. */
export function migrationStanzas(from: string, to: string): string {
  const example = Object.entries(SEAL_TYPES[to]?.example ?? {});
  const width = Math.max(...example.map(([name]) => name.length));
  const settings = example.map(([name, value]) => `${name.padEnd(width)} = "${value}"`);
  return [
    from !== SHAMIR && stanza(from, ['# Keep the current settings, and add:', 'disabled = "true"']),
    to !== SHAMIR && stanza(to, settings),
  ]
    .filter(Boolean)
    .join('\n\n');
}

function stanza(type: string, lines: readonly string[]): string {
  return [`seal "${type}" {`, ...lines.map((line) => `  ${line}`), '}'].join('\n');
}
