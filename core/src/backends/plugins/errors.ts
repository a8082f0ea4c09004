/** A plugin's errors, with the status and text that Vault gives them. */
import { OUTAGE_STATUS } from '../../base/outage.ts';
import {
  type PluginError,
  PluginFailure,
  type PluginReply,
  type PluginResponse,
} from '../../base/plugins.ts';
import { errorList, Refusal, RefusalWithHeaders } from '../../base/refusal.ts';
import { type MountEntry, publicType } from '../../model/mounts/mount.ts';
import { WrongCredentials } from '../auth/lockout/wrong-credentials.ts';

const INVALID_CREDENTIALS = 'invalid credentials';
const MESSAGE_CHARACTERS_MAX = 16 * 1024;
/** A plugin may not return this status. Between nodes it means that the request did nothing, and must be sent again. */
const MISDIRECTED = 421;

const STATUS_OF_KIND: Partial<Record<PluginError['kind'], number>> = {
  'bad-request': 400,
  'invalid-request': 400,
  'permission-denied': 403,
  'unsupported-path': 404,
  'unsupported-operation': 405,
};

/** The SDK's other errors arrive as their text alone. */
const STATUS_OF_TEXT: ReadonlyMap<string, number> = new Map([
  ['invalid request', 400],
  [INVALID_CREDENTIALS, 400],
  ['relative paths not supported', 400],
  ['wrapping token is not valid or does not exist', 400],
  ['permission denied', 403],
  ['unsupported path', 404],
  ['functionality on this path has been removed', 404],
  ['unsupported operation', 405],
  ['required index state not present', 412],
  ['http: request body too large', 413],
  ['lease count quota exceeded', 429],
  ['rate limit quota exceeded', 429],
  ['upstream rate limited', 502],
  ['overloaded, try again later', 503],
  ['Vault is sealed', 503],
]);

/**
 * Converts a reply's error to a Refusal, or returns undefined for a success. With `isFramed` the text is formatted as an error
 * list, as Vault does on paths that need a token.
 */
export function refusalIn(
  { response, error }: PluginReply,
  { isFramed = false, headers = {} }: { isFramed?: boolean; headers?: Record<string, string> } = {},
): Refusal | undefined {
  const responseError = errorText(response);
  const message = (responseError ?? error?.message)?.slice(0, MESSAGE_CHARACTERS_MAX);
  if (message === undefined) return undefined;
  const text = isFramed && responseError === undefined ? errorList([message]) : message;
  if (error?.message === INVALID_CREDENTIALS && error.kind !== 'coded')
    return new WrongCredentials(text, true);
  const isCoded = responseError === undefined && error?.kind === 'coded' && isStatus(error.code);
  const status = isCoded
    ? error.code
    : error && (STATUS_OF_KIND[error.kind] ?? STATUS_OF_TEXT.get(error.message));
  const data = responseError === undefined ? undefined : response?.data?.['data'];
  return new RefusalWithHeaders(status ?? (response ? 400 : 500), text, headers, data ? { data } : undefined);
}

/** Returns the response in a successful reply, and throws the Refusal of a failed one. */
export function responseIn(reply: PluginReply): PluginResponse | undefined {
  const refusal = refusalIn(reply);
  if (refusal !== undefined) throw refusal;
  return reply.response;
}

/** Whether `code` is an HTTP status that a plugin may return. */
export function isStatus(code: unknown): code is number {
  return (
    typeof code === 'number' && Number.isInteger(code) && code >= 200 && code < 600 && code !== MISDIRECTED
  );
}

export function invalidResponse(mount: MountEntry, reason: string): Refusal {
  return new Refusal(500, `plugin "${publicType(mount)}" returned an invalid response: ${reason}`);
}

/** Converts the failure of a call that got no reply to a Refusal that names the plugin. Other errors are returned unchanged. */
export function explained(mount: MountEntry, failure: unknown): unknown {
  if (!(failure instanceof PluginFailure)) return failure;
  const text = `plugin "${publicType(mount)}" failed: ${failure.message}`;
  if (failure.kind === 'unknown') return new Refusal(502, `${text}; the request may have been carried out`);
  return new Refusal(failure.kind === 'unreached' ? OUTAGE_STATUS : 500, text);
}

/** A response is an error if it has nothing but `error`, and perhaps `data`. */
function errorText(response: PluginResponse | undefined): string | undefined {
  const { data = {} } = response ?? {};
  if (typeof data['error'] !== 'string') return undefined;
  return Object.keys(data).length === ((data['data'] ?? null) === null ? 1 : 2) ? data['error'] : undefined;
}
