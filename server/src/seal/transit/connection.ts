/** Requests to the server that has the transit engine. */
import { readFile } from 'node:fs/promises';
import { pastedText, withoutBom } from '@holdfast/api/text';
import { SealError } from '@holdfast/core/storage/seal/key-wrapper';
import { quoted } from '../../outside/configured.ts';
import { type JsonReply, postJson } from '../http.ts';
import type { TransitConfig } from './settings.ts';

/** A standby node redirects once. A leader change can add another. */
const REDIRECTS_MAX = 3;

export class TransitConnection {
  readonly #config: TransitConfig;

  constructor(config: TransitConfig) {
    this.#config = config;
  }

  /**
   * Returns the current token. Its file is read each time, because Vault Agent may replace it. While the file is missing or
   * empty, the initial token is used.
   */
  async token(): Promise<string> {
    const { token, tokenFile } = this.#config;
    if (tokenFile === undefined) return token;
    return pastedText(withoutBom(await readFile(tokenFile, 'utf8').catch(() => ''))) || token;
  }

  async post(
    path: string,
    body: object,
    signal: AbortSignal,
    { isRetriedByCaller = false } = {},
  ): Promise<JsonReply> {
    const { address, namespace, tls } = this.#config;
    const token = await this.token();
    const headers = {
      // An agent with require_request_header refuses requests without it.
      'x-vault-request': 'true',
      ...(token !== '' && { 'x-vault-token': token }),
      ...(namespace !== undefined && { 'x-vault-namespace': namespace }),
    };
    let socketPath = /^unix:\/\/(.+)$/.exec(address)?.[1];
    const escaped = path.split('/').map(encodeURIComponent).join('/');
    let url = new URL(`${socketPath === undefined ? address : 'http://localhost'}/v1/${escaped}`);
    for (let redirects = 0; redirects <= REDIRECTS_MAX; redirects++) {
      const reply = await postJson({ url, headers, tls, socketPath, isRetriedByCaller }, body, signal);
      const { location } = reply.headers;
      if (location === undefined || reply.status < 301 || reply.status > 308) return reply;
      const next = URL.parse(location, url.href);
      if (next === null || (next.protocol !== 'https:' && next.protocol !== url.protocol))
        throw new SealError('unreachable', `${url.host} redirects to an address that is not https`);
      if (next.origin !== url.origin) socketPath = undefined;
      url = next;
    }
    throw new SealError('unreachable', `${address} redirects more than ${REDIRECTS_MAX} times`);
  }
}

/** The messages of an error response, without the frame of Vault's error lists. */
export function reasonOf({ json }: JsonReply): string {
  const { errors } = json;
  return quoted(Array.isArray(errors) ? errors.join('; ').replace(/\d+ errors? occurred:\s*\* /g, '') : '');
}
