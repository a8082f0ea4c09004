/**
 * One signed POST, as the Standard Webhooks specification describes it. The MAC covers the event's ID, the time of this attempt
 * and the body, so a receiver can reject both a forged request and a replayed one. A redirect is a failure.
 */
import { createHmac } from 'node:crypto';
import { readFileSync } from 'node:fs';
import type { HookEvent } from '@holdfast/api/hooks';
import { isCertificate, pemBlocks, pemText } from '@holdfast/api/pem';
import { messageOf } from '@holdfast/api/values';
import type { Bytes } from '@holdfast/core/base/bytes';
import type { Signal } from '@holdfast/core/base/env';
import { Fault } from '@holdfast/core/base/refusal';
import type { HookOutcome } from '@holdfast/core/replication/operations/hooks/edge';
import type { HttpHookConfig } from '../config/hook-stanza.ts';
import { streamed } from '../outside/exchange.ts';
import { keyPair } from '../outside/key-pair.ts';
import { basicAuthOf } from '../outside/proxy.ts';
import type { Trust } from '../outside/trust.ts';
import { OUTPUT_BYTES_MAX, outputText } from './output.ts';

const KEY_PREFIX = 'whsec_';

/** Posts one event. The connection stays open until `signal` is aborted. */
export async function postEvent(
  config: HttpHookConfig,
  event: HookEvent,
  nowMs: number,
  signal: Signal,
): Promise<HookOutcome> {
  try {
    const { key, tls } = readCredentials(config);
    const url = new URL(config.url);
    const body = JSON.stringify(event);
    const timestamp = String(Math.floor(nowMs / 1000));
    const mac = createHmac('sha256', key).update(`${event.id}.${timestamp}.${body}`).digest('base64');
    const authorization = basicAuthOf(url);
    const headers = {
      ...(authorization && { authorization }),
      ...config.headers,
      'content-type': 'application/json',
      'webhook-id': event.id,
      'webhook-timestamp': timestamp,
      'webhook-signature': `v1,${mac}`,
    };
    const reply = await streamed({ method: 'POST', url, headers, body, tls, isConfigured: true }, signal);
    if (reply.status >= 200 && reply.status < 300) return { error: null, output: '' };
    return { error: `HTTP ${reply.status}`, output: await beginningOf(reply.body).catch(messageOf) };
  } catch (error) {
    return {
      error: error instanceof Fault ? 'connection failed' : 'unusable credentials',
      output: messageOf(error),
    };
  }
}

/** Reads the signing key and the TLS files. Each attempt reads the files again, so that they can be rotated. Throws Error. */
export function readCredentials({ secret, tls }: HttpHookConfig): {
  readonly key: Buffer;
  readonly tls: Trust;
} {
  const read = (file: string) => pemText(readFileSync(file), file);
  const [ca, cert, key] = [tls.caFile, tls.certFile, tls.keyFile].map((file) => file && read(file));
  if (ca !== undefined && !pemBlocks(ca).some(isCertificate))
    throw new Error('"tls_ca_file" has no certificate');
  return {
    key: signingKey(('text' in secret ? secret.text : read(secret.file)).trim()),
    tls: { ca, serverName: tls.serverName, ...(cert !== undefined && keyPair(cert, key ?? '')) },
  };
}

/** The specification's form is base64 after a prefix. Any other text is the key itself. */
function signingKey(secret: string): Buffer {
  if (secret === '') throw new Error('the secret is empty');
  if (secret.includes('\uFFFD') || secret.includes('\0'))
    throw new Error(`the secret is not text: write a binary key as "${KEY_PREFIX}" and base64`);
  if (!secret.startsWith(KEY_PREFIX)) return Buffer.from(secret);
  const encoded = secret.slice(KEY_PREFIX.length).replace(/\s/g, '');
  if (!/^[\w+/-]{2,}={0,2}$/.test(encoded)) throw new Error(`the secret is not base64 after "${KEY_PREFIX}"`);
  return Buffer.from(encoded, 'base64');
}

async function beginningOf(body: AsyncIterable<Bytes>): Promise<string> {
  let bytes = Buffer.alloc(0);
  for await (const chunk of body) {
    bytes = Buffer.concat([bytes, chunk]);
    if (bytes.length >= OUTPUT_BYTES_MAX) break;
  }
  return outputText(bytes);
}
