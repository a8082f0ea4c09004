/** The `login` of the auth methods whose renewals need only the metadata of a token. */
import type { Converter } from '../../contract/converter.ts';

/** `repeated` are the fields of Vault's `internal_data` that say what the metadata says too. */
export function renewedByMetadata(...repeated: readonly string[]): NonNullable<Converter['login']> {
  return async (_item, { internal }) => {
    internal.ignore(...repeated);
    return undefined;
  };
}
