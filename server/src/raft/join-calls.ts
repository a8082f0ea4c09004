/** The API requests of a node that looks for its Raft cluster. They carry no token. */
import { readFile } from 'node:fs/promises';
import { certificatesPem, pemText } from '@holdfast/api/pem';
import { messageOf } from '@holdfast/api/values';
import { tryText } from '@holdfast/core/base/bytes';
import type { Signal } from '@holdfast/core/base/env';
import { tryParseJson } from '@holdfast/core/base/json';
import { badRequest, Fault } from '@holdfast/core/base/refusal';
import type { RaftHost } from '@holdfast/core/cluster/raft/host';
import type { JoinTarget, JoinTls } from '@holdfast/core/model/ha/join-target';
import { leaderOrigin } from '../config/raft-stanza.ts';
import { exchange } from '../outside/exchange.ts';
import { keyPair } from '../outside/key-pair.ts';
import type { Trust } from '../outside/trust.ts';
import { checkRequestedAutoJoin } from './discovery/auto-join.ts';
import { discover, discoveredOrigin } from './discovery/discover.ts';

const REPLY_BYTES_MAX = 1024 * 1024;
const REDIRECTS_MAX = 2;

/** Checks the target of a join request. Those of the configuration are checked when it is read. */
export async function checkTarget(target: JoinTarget): Promise<void> {
  try {
    if (target.kind === 'discovery') checkRequestedAutoJoin(target.query);
    else originOf(target.address);
    await trustOf(target.tls);
  } catch (error) {
    throw badRequest(messageOf(error));
  }
}

/** The API origins to try for a join target: its address, or the nodes that `auto_join` finds. */
export async function addressesOf(target: JoinTarget, signal: Signal): Promise<readonly string[]> {
  if (target.kind === 'address') return [originOf(target.address)];
  const found = await discover(target.query, signal);
  return found.map((address) => discoveredOrigin(address, target.scheme, target.port));
}

/** Sends one API request to another node, and follows a standby node's redirect. Returns the status and the JSON body. */
export const call: RaftHost['call'] = async ({ address, tls, path, body, timeoutMs }, signal) => {
  const timeout = AbortSignal.timeout(timeoutMs);
  const stop = new AbortController();
  const abort = () => stop.abort();
  signal.addEventListener('abort', abort, { once: true });
  if (signal.aborted) abort();
  try {
    let url = new URL(`/v1/${path}`, address);
    for (let redirects = 0; ; redirects++) {
      const request = {
        method: body === undefined ? 'GET' : 'PUT',
        url,
        headers: { 'x-vault-request': 'true', 'content-type': 'application/json' },
        body: body && JSON.stringify(body),
        tls: url.protocol === 'https:' ? await trustOf(tls) : undefined,
        replyBytesMax: REPLY_BYTES_MAX,
        isDirect: true,
      };
      const reply = await exchange(request, AbortSignal.any([timeout, stop.signal]));
      // A standby node that cannot forward names the active one.
      const next = reply.status === 307 ? URL.parse(String(reply.headers['location'])) : null;
      if (next?.protocol !== url.protocol || next.pathname !== url.pathname || redirects === REDIRECTS_MAX) {
        return { status: reply.status, json: tryParseJson(tryText(reply.body) ?? '') };
      }
      url = next;
    }
  } catch (error) {
    if (timeout.aborted) throw new Fault(`${address} did not respond within ${timeoutMs / 1000} s`);
    // OpenSSL's messages for a response that is not TLS.
    if (!/wrong version number|packet length too long/.test(messageOf(error))) throw error;
    throw new Fault(
      `${address}: server gave HTTP response to HTTPS client: use an http:// address, or auto_join_scheme = "http"`,
      error,
    );
  } finally {
    signal.removeEventListener('abort', abort);
  }
};

function originOf(address: string): string {
  const origin = leaderOrigin(address);
  if (origin === undefined) throw new Fault('"leader_api_addr" must be a URL such as "https://vault-1:8200"');
  return origin;
}

async function trustOf(tls: JoinTls): Promise<Trust> {
  const ca = await pemOf(tls.caCert, tls.caCertFile);
  const cert = await pemOf(tls.clientCert, tls.clientCertFile);
  const key = await pemOf(tls.clientKey, tls.clientKeyFile);
  if (tls.caCert + tls.caCertFile !== '' && certificatesPem(ca) === '') {
    throw new Fault(`${tls.caCertFile || '"leader_ca_cert"'} contains no PEM certificate`);
  }
  try {
    return { ca: ca || undefined, serverName: tls.serverName, ...(cert + key !== '' && keyPair(cert, key)) };
  } catch {
    throw new Fault('the leader client certificate and key must be a matching pair in PEM');
  }
}

/** As in Vault, a file takes precedence. */
async function pemOf(inline: string, file: string): Promise<string> {
  if (file === '') return inline;
  try {
    return pemText(await readFile(file));
  } catch (error) {
    throw new Fault(`cannot read ${file}: ${messageOf(error)}`, error);
  }
}
