/** The endpoints that read, rename and delete issuers, and set the default. */
import {
  sshConfigIssuers,
  sshIssuer,
  sshIssuerPublicKey,
  sshIssuers,
  sshPublicKey,
} from '@holdfast/api/endpoints/ssh';
import { utf8 } from '../../../base/bytes.ts';
import { badRequest } from '../../../base/refusal.ts';
import { type Context, type Route, route } from '../../../model/logical/context.ts';
import { nothingEndedWarning } from '../../../model/logical/ended.ts';
import { pageOf } from '../../../model/logical/page.ts';
import { NO_CONTENT, type Response, warned } from '../../../model/logical/request.ts';
import {
  DEFAULT_REF,
  findIssuer,
  getIssuers,
  type Issuer,
  issuerOf,
  putIssuers,
  shownIssuer,
  withIssuer,
} from './issuer.ts';

export const issuerRoutes: readonly Route[] = [
  route(sshIssuers, { list }),
  route(sshIssuer, {
    read: async ({ view, fields }) => ({
      data: shownIssuer(issuerOf(await getIssuers(view), fields.issuer_ref)),
    }),
    update: rename,
    delete: remove,
  }),
  route(sshConfigIssuers, {
    read: async ({ view }) => ({ data: { default: issuerOf(await getIssuers(view), DEFAULT_REF).id } }),
    update: choose,
  }),
  route(sshPublicKey, { read: async ({ view }) => asText(findIssuer(await getIssuers(view), DEFAULT_REF)) }),
  route(sshIssuerPublicKey, {
    read: async ({ view, fields }) => asText(issuerOf(await getIssuers(view), fields.issuer_ref)),
  }),
];

function asText(issuer: Issuer | undefined): Response {
  return issuer === undefined ? {} : { raw: { contentType: 'text/plain', bytes: utf8(issuer.publicKey) } };
}

async function list({ view, fields }: Context<typeof sshIssuers>): Promise<Response> {
  const { all, defaultId } = await getIssuers(view);
  const { after = '', limit } = pageOf(fields);
  const page = all
    .filter(({ id }) => id > after)
    .sort((a, b) => (a.id < b.id ? -1 : 1))
    .slice(0, limit);
  const rows = page.map(({ id, name, publicKey }) => [
    id,
    { is_default: id === defaultId, issuer_name: name, public_key: publicKey },
  ]);
  return { data: { key_info: Object.fromEntries(rows), keys: page.map(({ id }) => id) } };
}

async function rename({ view, fields }: Context<typeof sshIssuer>): Promise<Response> {
  const issuers = await getIssuers(view);
  const issuer = { ...issuerOf(issuers, fields.issuer_ref), name: fields.issuer_name ?? '' };
  putIssuers(view, withIssuer(issuers, issuer));
  return { data: shownIssuer(issuer) };
}

async function remove({ view, fields }: Context<typeof sshIssuer>): Promise<Response> {
  const issuers = await getIssuers(view);
  const gone = findIssuer(issuers, fields.issuer_ref);
  if (gone === undefined) return warned([nothingEndedWarning('issuer')]);
  putIssuers(view, { ...issuers, all: issuers.all.filter((issuer) => issuer !== gone) });
  if (gone.id !== issuers.defaultId) return NO_CONTENT;
  return { status: 200, warnings: ['This was the default issuer. Choose another one at config/issuers.'] };
}

async function choose({ view, fields }: Context<typeof sshConfigIssuers>): Promise<Response> {
  if (!fields.default || fields.default === DEFAULT_REF) {
    throw badRequest("invalid issuer specification; must be non-empty and can't be 'default'.");
  }
  const issuers = await getIssuers(view);
  const { id } = issuerOf(issuers, fields.default);
  putIssuers(view, { ...issuers, defaultId: id });
  return { data: { default: id } };
}
