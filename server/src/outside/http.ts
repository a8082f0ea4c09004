/** Asks servers outside of this cluster over HTTP: bounded in time by its caller, in size here. Knows the pod it runs in. */
import { Agent, type IncomingMessage, request as requestPlain } from 'node:http';
import { request as requestTls, Agent as TlsAgent } from 'node:https';
import type { Signal } from '@holdfast/core/base/env';
import {
  HTTP_REPLY_BYTES_MAX,
  type HttpQuestion,
  type HttpReply,
  type Outside,
} from '@holdfast/core/base/outside';
import { Fault } from '@holdfast/core/base/refusal';
import { checkedLookup, hostOf } from './addresses.ts';
import { trusting, trustingMachine } from './authorities.ts';
import { readPodFiles } from './pod-files.ts';
import { validation } from './validation.ts';

const REDIRECTS_MAX = 10;
const REDIRECTS: ReadonlySet<number> = new Set([301, 302, 303, 307, 308]);

/** HTTPS_PROXY, HTTP_PROXY and NO_PROXY hold here as they do for Vault. */
const proxied = { proxyEnv: process.env, keepAlive: false };
const plainAgent = new Agent(proxied);
const tlsAgent = new TlsAgent(proxied);

export const httpOutside: Outside = {
  validation,
  podFiles: () => readPodFiles(),
  async http(question, signal) {
    let url = parseUrl(question.url);
    for (let hop = 0; hop <= REDIRECTS_MAX; hop++) {
      const reply = await ask(url, question, signal);
      if (question.unverified) return reply;
      const { location } = reply.headers;
      if (question.method !== 'GET' || !REDIRECTS.has(reply.status) || location === undefined) return reply;
      const next = parseUrl(new URL(location, url).href);
      if (url.protocol === 'https:' && next.protocol !== 'https:') {
        throw new Fault(`${url.host} redirects from https to plain http`);
      }
      // A token that was meant for one server is not shown to another.
      if (next.origin !== url.origin && question.headers?.['authorization'] !== undefined) {
        throw new Fault(`${url.host} redirects to ${next.host}`);
      }
      url = next;
    }
    throw new Fault(`${url.host} redirects more than ${REDIRECTS_MAX} times`);
  },
};

function parseUrl(text: string): URL {
  const url = URL.parse(text);
  if (url === null || (url.protocol !== 'https:' && url.protocol !== 'http:')) {
    throw new Fault('the address is no URL like https://host/path');
  }
  return url;
}

async function ask(url: URL, question: HttpQuestion, signal: Signal): Promise<HttpReply> {
  const host = hostOf(url);
  const body = question.bytes ?? question.body;
  const { caPem: ca } = question;
  const trust = url.protocol === 'https:' && (ca ? trusting(ca) : { secureContext: await trustingMachine() });
  return new Promise((resolve, reject) => {
    const options = {
      method: question.method,
      hostname: host,
      port: url.port,
      path: url.pathname + url.search,
      headers: {
        accept: 'application/json',
        ...question.headers,
        ...(body !== undefined && { 'content-length': String(Buffer.byteLength(body)) }),
      },
      lookup: checkedLookup,
    };
    const receive = (response: IncomingMessage) =>
      collect(url, response, question.replyBytesMax ?? HTTP_REPLY_BYTES_MAX).then(resolve, reject);
    const sent =
      url.protocol === 'https:'
        ? requestTls(
            {
              ...options,
              agent: tlsAgent,
              // Said here too: an environment variable (NODE_TLS_REJECT_UNAUTHORIZED) must not decide it.
              rejectUnauthorized: question.unverified !== true,
              ...trust,
            },
            receive,
          )
        : requestPlain({ ...options, agent: plainAgent }, receive);
    const stop = () => sent.destroy(new Error('the call was ended'));
    if (signal.aborted) stop();
    signal.addEventListener('abort', stop, { once: true });
    sent.on('close', () => signal.removeEventListener('abort', stop));
    sent.on('error', (error) => reject(new Fault(`${url.host} does not answer: ${error.message}`, error)));
    sent.end(body);
  });
}

function collect(url: URL, response: IncomingMessage, bytesMax: number): Promise<HttpReply> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    let bytes = 0;
    response.on('data', (chunk: Buffer) => {
      bytes += chunk.length;
      if (bytes > bytesMax) response.destroy(new Error('the answer is too large'));
      else chunks.push(chunk);
    });
    response.on('end', () => {
      const body = Buffer.concat(chunks, bytes);
      resolve({
        status: response.statusCode ?? 0,
        headers: Object.fromEntries(
          Object.entries(response.headers).map(([name, value]) => [name, String(value)]),
        ),
        // The same memory: an answer may be large.
        body: new Uint8Array(body.buffer, body.byteOffset, body.length),
      });
    });
    response.on('error', (error) =>
      reject(new Fault(`the answer of ${url.host} was cut: ${error.message}`, error)),
    );
  });
}
