/**
 * Parses the `hook` stanzas, which call a URL or run a program on replication events. Error messages never quote a URL, a header,
 * a variable or a secret.
 */
import { HOOK_EVENT_TYPES, HOOK_TIMEOUT_MS_MAX, type HookEventType } from '@holdfast/api/hooks';
import { didYouMean } from '@holdfast/api/suggest';
import { isObject } from '@holdfast/api/values';
import type { BlockReader } from './block-reader.ts';
import { type Findings, positionText, type SourcePosition } from './findings.ts';

type Texts = Readonly<Record<string, string>>;

export type HttpHookConfig = {
  readonly type: 'http';
  readonly url: string;
  readonly secret: { readonly text: string } | { readonly file: string };
  /** HTTP headers, with lowercase names. */
  readonly headers: Texts;
  readonly tls: { readonly [name in 'caFile' | 'certFile' | 'keyFile' | 'serverName']: string | undefined };
};

export type ExecHookConfig = {
  readonly type: 'exec';
  readonly program: string;
  readonly args: readonly string[];
  readonly env: Texts;
  /** The variables of the server that the program gets too. */
  readonly passEnv: readonly string[];
};

export type HookConfig = (HttpHookConfig | ExecHookConfig) & {
  readonly place: SourcePosition;
  readonly name: string;
  readonly events: readonly HookEventType[];
  readonly timeoutMs: number;
};

type Refuse = (message: string) => undefined;

const HOOKS_MAX = 16;
const TIMEOUT_MS = { http: 10_000, exec: 30_000 } as const;

const NAME = /^[a-z\d][\w.-]{0,63}$/i;
const MAPS = {
  env: { name: /^[a-z_]\w*$/i, value: /^[^\0]*$/ },
  headers: { name: /^(?!webhook-|content-|transfer-encoding$)[\w-]+$/i, value: /^[ -~]*$/ },
} as const;

/** Reads the `hook` stanzas of one file. Mistakes go to its findings. */
export function readHooks(file: BlockReader): readonly HookConfig[] {
  return file.blocks('hook', 1).flatMap(({ labels, body, place }) => {
    const type = (labels[0] ?? '').toLowerCase();
    const refuse: Refuse = (message) => void file.findings.problem(place, `hook "${type}": ${message}`);
    if (type !== 'http' && type !== 'exec') return refuse('the type must be "http" or "exec"') ?? [];
    const reader = file.inner(body, ` in hook "${type}"`);
    const name = reader.given('name')?.value ?? type;
    if (!NAME.test(name)) refuse('"name" must have up to 64 letters, digits, ".", "-" and "_"');
    const timeoutMs = reader.duration('timeout')?.value ?? TIMEOUT_MS[type];
    if (timeoutMs === 0 || timeoutMs > HOOK_TIMEOUT_MS_MAX)
      refuse('"timeout" must be above 0 and at most "5m"');
    const events = readEvents(reader, refuse);
    const target = type === 'http' ? readHttp(reader, place, refuse) : readExec(reader, refuse);
    reader.finish('refuse');
    return target === undefined ? [] : { ...target, place, name, events, timeoutMs };
  });
}

/**
 * Checks the number of hooks in all files, and that their names are unique. The stored delivery state identifies a hook by its
 * name.
 */
export function checkHooks(hooks: readonly HookConfig[], findings: Findings): void {
  for (const [at, { name, place }] of hooks.entries()) {
    const other = hooks.slice(0, at).find((earlier) => earlier.name === name);
    if (other)
      findings.problem(
        place,
        `the hook at ${positionText(other.place)} is called "${name}" too: set another "name"`,
      );
    if (at === HOOKS_MAX) findings.problem(place, `at most ${HOOKS_MAX} "hook" blocks are permitted`);
  }
}

/**
 * Reads `events`. An entry is a full name (`dr.promote`), a wildcard (`dr.*`, `*`), or a bare name (`promote`) for both kinds of
 * replication.
 */
function readEvents(reader: BlockReader, refuse: Refuse): readonly HookEventType[] {
  const wanted = reader.list('events')?.value.map((word) => word.toLowerCase()) ?? ['*'];
  const namesOf = (type: string) => ['*', type, type.replace(/\..*/, '.*'), type.replace(/.*\./, '')];
  const known = HOOK_EVENT_TYPES.flatMap(namesOf);
  if (wanted.length === 0) refuse('"events" is empty: leave it out to get all events');
  for (const word of wanted)
    if (!known.includes(word)) refuse(`unknown event "${word}"${didYouMean(word, known)}`);
  return HOOK_EVENT_TYPES.filter((type) => namesOf(type).some((name) => wanted.includes(name)));
}

function readHttp(reader: BlockReader, place: SourcePosition, refuse: Refuse): HttpHookConfig | undefined {
  const given = (name: string) => reader.given(name)?.value;
  const url = URL.parse(reader.secret('url', 'url')?.value ?? '');
  const [inline, file] = [reader.secret('secret'), given('secret_file')];
  const headers = readMap(reader, 'headers', refuse).map(([name, written]) => {
    const { value } = reader.resolved(name, { value: written, place });
    if (value !== written && !isText(value, MAPS.headers.value))
      refuse(`"headers" has an invalid value for "${name}"`);
    return [name.toLowerCase(), value];
  });
  const tls = {
    caFile: given('tls_ca_file'),
    certFile: given('tls_cert_file'),
    keyFile: given('tls_key_file'),
    serverName: given('tls_server_name'),
  };
  if (url === null || !/^https?:$/.test(url.protocol))
    return refuse('"url" must be a URL such as "https://example.com/hook"');
  if (url.protocol === 'http:' && Object.values(tls).some(Boolean))
    refuse('TLS settings need an https "url"');
  if (!tls.certFile !== !tls.keyFile) refuse('set both "tls_cert_file" and "tls_key_file", or neither');
  const path = inline?.file ?? file;
  const secret = path ? { file: path } : inline && { text: inline.value };
  if (secret === undefined || (inline && file))
    return refuse('set either "secret" or "secret_file", to sign the requests');
  return { type: 'http', url: url.href, secret, headers: Object.fromEntries(headers), tls };
}

function readExec(reader: BlockReader, refuse: Refuse): ExecHookConfig | undefined {
  const given = reader.plain('command');
  const env = Object.fromEntries(readMap(reader, 'env', refuse));
  const passEnv = reader.list('pass_env')?.value ?? [];
  if (!passEnv.every((name) => MAPS.env.name.test(name))) refuse('"pass_env" must list names of variables');
  const words = typeof given === 'string' && /\s/.test(given) ? [] : [given].flat();
  const [program, ...args] = words.map(String);
  if (!program || !words.every((word) => isText(word, MAPS.env.value)))
    return refuse(
      '"command" must list a program and its arguments, such as ["/bin/notify", "--all"]; no shell runs it',
    );
  return { type: 'exec', program, args, env, passEnv };
}

function readMap(
  reader: BlockReader,
  setting: keyof typeof MAPS,
  refuse: Refuse,
): readonly [string, string][] {
  const given = reader.plain(setting) ?? {};
  if (!isObject(given)) return refuse(`"${setting}" must be an object such as { NAME = "value" }`) ?? [];
  return Object.entries(given).map(([name, value]) => {
    if (!MAPS[setting].name.test(name)) refuse(`"${setting}" cannot set "${name}"`);
    else if (!isText(value, MAPS[setting].value)) refuse(`"${setting}" has an invalid value for "${name}"`);
    return [name, String(value)];
  });
}

function isText(value: unknown, pattern: RegExp): boolean {
  return ['string', 'number', 'boolean'].includes(typeof value) && pattern.test(String(value));
}
