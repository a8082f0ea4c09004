/** A development server of HashiCorp's Vault, or of OpenBao. */
import assert from 'node:assert/strict';
import type { AnyJson } from '../../../tools/cluster/api.ts';
import { needVault } from '../../../tools/need.ts';
import type { Cleanup } from '../../acceptance/site.ts';
import { devServer } from './openbao/beside.ts';

/** `config` is the text of a configuration file. */
export async function vaultServer(t: Cleanup, config?: string, program = needVault()) {
  const server = await devServer(t, program, config === undefined ? undefined : () => config);
  const must = async (method: string, path: string, body?: object): Promise<AnyJson> => {
    const { status, json } = await server.ask({ method, path, body, token: server.rootToken, headers: {} });
    assert.ok(status < 300, `${method} ${path}: ${status} ${json.errors}`);
    return json;
  };
  return { ...server, must };
}
