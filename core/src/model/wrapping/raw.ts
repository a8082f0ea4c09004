/**
 * Encodes a plugin's raw HTTP response for storage inside a wrapping token. The `is_raw` marker is outside `data`, so a client's
 * data cannot imitate it.
 */
import { isObject } from '@holdfast/api/values';
import { type Bytes, EMPTY, fromBase64, toBase64 } from '../../base/bytes.ts';
import type { Json, Response } from '../logical/request.ts';

export function rawEnvelope(status: number, contentType: string, bytes: Bytes): Json {
  const data = { http_status_code: status, http_content_type: contentType, http_raw_body: toBase64(bytes) };
  return { is_raw: true, data };
}

/** The inverse of `rawEnvelope`. Undefined for an ordinary wrapped response. */
export function rawResponseIn({ is_raw: isRaw, data }: Json): Response | undefined {
  if (isRaw !== true || !isObject(data)) return undefined;
  const { http_status_code: status, http_content_type: type, http_raw_body: body } = data;
  return {
    status: Number(status),
    raw: { contentType: String(type), bytes: fromBase64(String(body)) ?? EMPTY },
  };
}
