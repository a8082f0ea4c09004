/**
 * Converts an external plugin's mount from Vault or OpenBao. Only the plugin can read its entries, leases and logins, so they are
 * copied unchanged, except that client tokens are removed.
 */
import { putEntry } from '../../backends/plugins/entries.ts';
import type { Converter, Section } from '../contract/converter.ts';
import { jsonOf, Stored } from '../source/stored.ts';

const SECTIONS: readonly Section[] = [
  // The keys of a plugin may be confidential, so the report names only the mount.
  { entries: '', path: () => '', convert: ({ view, env, name, value }) => putEntry(view, env, name, value) },
];

export const pluginConverter: Converter = {
  sections: () => SECTIONS,
  async lease({ value }, { internal }) {
    internal.rest();
    return new Stored(jsonOf(value)).ignore('client_token').rest();
  },
  login: async (_item, { auth }) => ({ auth: new Stored(auth).ignore('client_token').rest() }),
};
