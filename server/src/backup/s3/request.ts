/** One signed request to S3. The keys are those of the settings: nothing looks for others in files or on the network. */
import { subtle } from 'node:crypto';
import { type Settings, usesPathStyle } from '@holdfast/core/backup/settings';
import { type Bytes, EMPTY, text } from '@holdfast/core/base/bytes';
import type { Signal } from '@holdfast/core/base/env';
import type { HttpQuestion, HttpReply } from '@holdfast/core/base/outside';
import { Fault } from '@holdfast/core/base/refusal';
import { createScope } from '@holdfast/core/replication/scope';
import { parseXml, XmlElement } from '@rgrove/parse-xml';
import aws4 from 'aws4';
import { httpOutside } from '../../outside/http.ts';
import { systemTimers } from '../../process/world.ts';

export type S3Request = {
  readonly method: HttpQuestion['method'];
  /** '' for the bucket itself. */
  readonly key: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Bytes;
};

/** Of one upload or download. S3 takes parts from 5 MiB on. */
export const PART_BYTES: number = 8 * 1024 * 1024;

/** The pauses before the second and the third try. */
const RETRY_MS = [200, 1000];
/** Three tries of a small request end before the client of a configuration gives up. */
const SMALL_MS_MAX = 15_000;
const SMALL_BYTES_MAX = 64 * 1024;
const LARGE_MS_MAX = 300_000;
const REASON_CHARACTERS_MAX = 300;

/** Fault with S3's own words unless it succeeds. A lost connection and a busy server get more tries. */
export async function askS3(settings: Settings, request: S3Request, signal: Signal): Promise<HttpReply> {
  for (let tries = 0; ; tries++) {
    const pauseMs = RETRY_MS[tries];
    const reply = await send(settings, request, signal).catch((error: unknown) => {
      if (pauseMs === undefined) throw error;
    });
    if (reply && reply.status < 300) return reply;
    if (reply && (pauseMs === undefined || (reply.status < 500 && reply.status !== 429)))
      throw faultOf(reply);
    await systemTimers().sleep(pauseMs ?? 0, signal);
  }
}

/** The root element `name` of an answer. S3 may send an error behind status 200. */
export function documentOf(reply: HttpReply, name: string): XmlElement {
  const root = rootOf(reply);
  if (root?.name !== name) throw faultOf(reply);
  return root;
}

export function childrenOf(parent: XmlElement, name: string): readonly XmlElement[] {
  return parent.children.filter(
    (child): child is XmlElement => child instanceof XmlElement && child.name === name,
  );
}

export function textIn(parent: XmlElement, name: string): string {
  return childrenOf(parent, name)[0]?.text ?? '';
}

export function urlFor(settings: Settings, { key, query = {} }: Pick<S3Request, 'key' | 'query'>): URL {
  const { aws_s3_endpoint, aws_s3_region, aws_s3_bucket, aws_s3_disable_tls } = settings;
  const endpoint = aws_s3_endpoint || `s3.${aws_s3_region}.amazonaws.com`;
  const { protocol, host } = new URL(
    endpoint.includes('://') ? endpoint : `${aws_s3_disable_tls ? 'http' : 'https'}://${endpoint}`,
  );
  // No name can stand before a numeric address.
  const inPath = usesPathStyle(settings) || /^(?:\[|[\d.:]+$)/.test(host);
  const bucket = inPath ? `${host}/${aws_s3_bucket}` : `${aws_s3_bucket}.${host}`;
  const url = new URL(`${protocol}//${bucket}/${key.split('/').map(escaped).join('/')}`);
  url.search = Object.entries(query)
    .map(([name, value]) => `${name}=${escaped(value)}`)
    .join('&');
  return url;
}

async function send(settings: Settings, request: S3Request, signal: Signal): Promise<HttpReply> {
  const { method, body } = request;
  const url = urlFor(settings, request);
  const question: HttpQuestion = {
    method,
    url: url.href,
    headers: await signedHeaders(settings, url, request),
    caPem: settings.aws_s3_ca_certificate,
    replyBytesMax: PART_BYTES,
    ...(body && { bytes: body }),
  };
  const isLarge = method === 'POST' || (body?.length ?? 0) > SMALL_BYTES_MAX || request.headers?.['range'];
  const msMax = isLarge ? LARGE_MS_MAX : SMALL_MS_MAX;
  const call = createScope(signal);
  const deadline = setTimeout(() => void call.end(), msMax);
  try {
    return await httpOutside.http(question, call.signal);
  } catch (error) {
    throw call.signal.aborted ? new Fault(`${url.host} gave no answer within ${msMax / 1000} s`) : error;
  } finally {
    clearTimeout(deadline);
    await call.end();
  }
}

async function signedHeaders(
  settings: Settings,
  url: URL,
  request: S3Request,
): Promise<Record<string, string>> {
  // The signature covers the content, so S3 refuses a part that changed on its way. Nothing here shares its memory.
  const hash = await subtle.digest('SHA-256', (request.body ?? EMPTY) as Uint8Array<ArrayBuffer>);
  const { headers = {} } = aws4.sign(
    {
      service: 's3',
      region: settings.aws_s3_region,
      method: request.method,
      host: url.host,
      path: url.pathname + url.search,
      headers: { ...request.headers, 'X-Amz-Content-Sha256': Buffer.from(hash).toString('hex') },
    },
    {
      accessKeyId: settings.aws_access_key_id,
      secretAccessKey: settings.aws_secret_access_key,
      sessionToken: settings.aws_session_token,
    },
  );
  const signed = Object.entries(headers).map(([name, value]) => [name.toLowerCase(), String(value)]);
  return { accept: 'application/xml', ...Object.fromEntries(signed) };
}

/** As Signature Version 4 wants it: everything but the unreserved characters of RFC 3986. */
function escaped(part: string): string {
  return encodeURIComponent(part).replace(
    /[!'()*]/g,
    (sign) => `%${sign.charCodeAt(0).toString(16).toUpperCase()}`,
  );
}

function rootOf({ body }: HttpReply): XmlElement | undefined {
  try {
    return parseXml(text(body).trim()).root ?? undefined;
  } catch {
    return undefined;
  }
}

function faultOf(reply: HttpReply): Fault {
  const root = rootOf(reply);
  if (root?.name !== 'Error')
    return new Fault(`the endpoint answers with status ${reply.status}, and not as S3 does`);
  const reason = `${textIn(root, 'Code')}: ${textIn(root, 'Message')}`;
  return new Fault(`S3 answers ${reason.slice(0, REASON_CHARACTERS_MAX)}`);
}
