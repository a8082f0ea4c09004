/** Token conversion for the auth methods whose renewals need only a token's metadata. */
import type { Converter } from '../../contract/converter.ts';

/**
 * Returns a converter's `login` function that keeps no internal data. `repeated` are the fields of Vault's `internal_data` that
 * only repeat the metadata.
 */
export function renewedByMetadata(...repeated: readonly string[]): NonNullable<Converter['login']> {
  return async (_item, { internal }) => {
    internal.ignore(...repeated);
    return undefined;
  };
}
