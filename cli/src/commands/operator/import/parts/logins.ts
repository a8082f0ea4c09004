/**
 * Imports the token, userpass, JWT, Kubernetes and cert auth methods from a Vault or OpenBao server (the source). Each generator
 * yields sections, a section being the items of one kind. If an item of a `restricting` section is not imported, the later
 * sections are not either. `raw` reads the source's storage, and exists only with -source-raw. `HIDDEN` is a placeholder for a
 * secret that could not be read.
 */
import { randomBytes } from 'node:crypto';
import { tokenRole } from '@holdfast/api/endpoints/auth-token';
import { certCertificate, certConfig, certRevocationList } from '@holdfast/api/endpoints/cert';
import { jwtConfig, jwtRole } from '@holdfast/api/endpoints/jwt';
import { kubernetesConfig, kubernetesRole } from '@holdfast/api/endpoints/kubernetes';
import { userpassUser } from '@holdfast/api/endpoints/userpass';
import { firstKeys } from '@holdfast/api/import-ignored';
import { NEEDS_OID, NO_CEL } from '@holdfast/api/import-rule';
import { mapOf, type TreeMap, textOf, textsOf } from '../../../../output/tree.ts';
import { pick, plus } from '../fields.ts';
import type { ImportContext, Item, Section } from '../section.ts';
import type { Listed } from '../settings.ts';
import {
  bodyOf,
  HIDDEN,
  leaveAll,
  listedSection,
  namedSection,
  restricting,
  singleSection,
  withCappedPeriod,
} from '../settings.ts';
import { isSourceHoldfast } from './policies.ts';

export function* token(context: ImportContext): Iterable<Section> {
  // A read omits these while they are empty, and a write without them keeps the previous values.
  yield namedSection(
    context,
    tokenRole,
    (role) => new Map([['token_bound_cidrs', []], ['token_num_uses', 0], ...role]),
  );
}

export function* userpass(context: ImportContext): Iterable<Section> {
  yield listedSection(context, userpassUser, userOf);
}

export async function* jwt(context: ImportContext): AsyncIterable<Section> {
  const { raw, report, mount } = context;
  yield singleSection(context, jwtConfig, async (shown) => {
    const config = await withTrustedKeys(context, shown, 'jwt_validation_pubkeys');
    const provider = mapOf(config.get('provider_config'));
    if (provider.get('provider') === 'azure' && provider.get('fetch_groups') && !context.fromHoldfast)
      report.note(`${mount}config`, NEEDS_OID);
    const isGoogle = provider.get('provider') === 'gsuite';
    const hasClient = Boolean(config.get('oidc_client_id'));
    if (raw !== undefined && (hasClient || isGoogle))
      return new Map([
        ...config,
        ...pick(await raw.json('config'), ['oidc_client_secret', 'provider_config']),
      ]);
    if (isGoogle)
      report.note(
        `${mount}config`,
        'gsuite_service_account is not readable; if the source has one, write the configuration again with it, or use -source-raw',
      );
    if (!hasClient) return config;
    report.note(
      `${mount}config`,
      'oidc_client_secret is not readable; write the configuration again with it, or use -source-raw',
    );
    return plus(config, { oidc_client_secret: HIDDEN });
  });
  yield namedSection(context, jwtRole, (role, name) => withCappedPeriod(context, role, name));
  await leaveAll(context, 'cel/role/', NO_CEL);
}

export function* kubernetes(context: ImportContext): Iterable<Section> {
  const { raw, report, mount } = context;
  yield singleSection(context, kubernetesConfig, async (shown) => {
    const config = await withTrustedKeys(context, shown, 'pem_keys');
    if (config.get('token_reviewer_jwt_set') === false) return config;
    if (raw === undefined)
      report.note(
        `${mount}config`,
        'token_reviewer_jwt is not readable; write the configuration again with it, or use -source-raw',
      );
    return plus(config, { token_reviewer_jwt: (await raw?.json('config'))?.get('token_reviewer_jwt') });
  });
  yield namedSection(context, kubernetesRole, (role, name) =>
    withCappedPeriod(context, plus(role, { audience: role.get('audience') ?? '' }), name),
  );
}

export function* cert(context: ImportContext): Iterable<Section> {
  // A size of 0 means unset, and no write accepts it.
  yield restricting(
    singleSection(context, certConfig, (config) => new Map([...config].filter(([, value]) => value !== 0))),
  );
  yield restricting(listedSection(context, certRevocationList, revocationListOf));
  yield namedSection(context, certCertificate);
}

/** Returns `config` with only those public keys in `field` that the source trusts. */
async function withTrustedKeys(context: ImportContext, config: TreeMap, field: string): Promise<TreeMap> {
  const notes: string[] = [];
  const keys = firstKeys(field, textsOf(config.get(field)), (text) => notes.push(text));
  if (notes.length === 0 || (await isSourceHoldfast(context))) return config;
  for (const note of notes) context.report.note(`${context.mount}config`, note);
  return plus(config, { [field]: keys });
}

/** Loads a CRL. The source stores its URL, or else only its serial numbers. */
async function revocationListOf(
  context: ImportContext,
  { name, shown: list }: Listed,
): Promise<Item | undefined> {
  const { target, mount } = context;
  const url = mapOf(list.get('cdp')).get('url');
  if (url) return { content: url, write: () => target.write(`${mount}crls/${name}`, { url }) };
  const serials = [...mapOf(list.get('serials')).keys()];
  return {
    content: serials,
    write: () => target.write('sys/import/revocation-list', { mount, name, serials }),
  };
}

async function userOf(
  context: ImportContext,
  { name, path, shown: user }: Listed,
): Promise<Item | undefined> {
  const stored = await context.raw?.json(`user/${name}`);
  const hash = Buffer.from(textOf(stored?.get('PasswordHash')), 'base64').toString() || undefined;
  if (hash === undefined)
    context.report.note(
      path,
      'the password is not readable, so the user needs a new one; -source-raw imports it',
    );
  const body = bodyOf(context, userpassUser, path, user);
  return {
    content: [user, hash ?? ''],
    write: (present) =>
      context.target.write(
        path,
        plus(body, { password_hash: hash ?? (present ? undefined : hashOfNoPassword()) }),
      ),
  };
}

/**
 * Returns a bcrypt hash that no password matches, with a random salt and digest. Each ends in ".", so that its spare bits are
 * zero.
 */
function hashOfNoPassword(): string {
  const digits = randomBytes(26).toString('hex');
  return `$2a$10$${digits.slice(0, 21)}.${digits.slice(22)}.`;
}
