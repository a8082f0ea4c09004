/**
 * auth/<mount>/oidc/callback.
 *
 * The client that started the login calls it with what the issuer gave the browser. With response mode "form_post", the browser
 * first posts that here, and then signals the page that started the login to make the call.
 */
import { jwtOidcCallback } from '@holdfast/api/endpoints/jwt';
import { type Bytes, utf8 } from '../../../../base/bytes.ts';
import { OUTAGE_STATUS, Outage, statusForFailure } from '../../../../base/outage.ts';
import { badRequest, Refusal } from '../../../../base/refusal.ts';
import { stepMeter } from '../../../../base/step-meter.ts';
import { type Context, route } from '../../../../model/logical/context.ts';
import { type ExternalContext, withExternalCall } from '../../../../model/logical/external-call.ts';
import type { Response } from '../../../../model/logical/request.ts';
import { reasonOf } from '../../jose/fetch.ts';
import type { Claims } from '../../jose/signed-token.ts';
import { type Client, checkBoundCidrs } from '../../token-parameters.ts';
import { claimAt } from '../claims.ts';
import { type Config, getConfig, hasBrowserLogins, issuerOf } from '../config.ts';
import { type Fetched, lookUp } from '../directory/lookup.ts';
import { type Discovery, discover } from '../discovery.ts';
import { grantFor } from '../identity.ts';
import { checkUnchanged } from '../login.ts';
import { getRole, type Role } from '../role.ts';
import { exchange, userInfo } from './exchange.ts';
import { verifiedClaims } from './id-token.ts';
import { attachPosted, restoreLogin, type StartedLogin, takeLogin } from './started.ts';

type Call = Context<typeof jwtOidcCallback>;

/** A placeholder for the code that a browser has already posted. */
const POSTED = 'no_code';
const NO_STATE =
  'Expired or missing OAuth state. A login attempt is single-use, and expires after 10 minutes or when the server restarts or fails over: start it again.';

export const callbackRoute = route(jwtOidcCallback, {
  read: withExternalCall({ prepare: prepareCallback, call: verifyCallback, handle }),
  update: withExternalCall({ prepare: preparePosted, call: storePosted, handle: handlePosted }),
});

type CallbackInput = {
  readonly config: Config;
  readonly state: string;
  readonly code: string;
  readonly clientNonce: string;
  readonly client: Client;
};

/** Verified claims from the issuer of this configuration. */
type VerifiedLogin = {
  readonly config: Config;
  readonly name: string;
  readonly claims: Claims;
  readonly fetched: Fetched;
};

function failed(reason: string, status = 400): Refusal {
  return new Refusal(status, `Vault login failed. ${reason}`);
}

function exchangeFailed(reason: string, status = 400): Refusal {
  return failed(`Error exchanging oidc code: "${reason}".`, status);
}

async function prepareCallback({ view, fields, request }: Call): Promise<CallbackInput> {
  const config = await getConfig(view);
  if (config === undefined) throw failed('Could not load configuration');
  const { state = '', code = '', client_nonce: clientNonce = '' } = fields;
  return { config, state, code, clientNonce, client: request };
}

async function verifyCallback(input: CallbackInput, external: ExternalContext): Promise<VerifiedLogin> {
  const { config, state, clientNonce, client } = input;
  const login = takeLogin(external, state);
  if (login === undefined || !hasBrowserLogins(config)) throw failed(NO_STATE);
  if (login.clientNonce !== '' && login.clientNonce !== clientNonce) throw badRequest('invalid client_nonce');
  const role = await external.read((view) => getRole(view, login.role));
  if (role === undefined) throw failed('Role could not be found');
  checkBoundCidrs(role.token, client);
  try {
    const discovery = await discover(external, issuerOf(external.instance, config));
    return { config, name: login.role, ...(await claimsOf(external, input, login, role, discovery)) };
  } catch (failure) {
    const reason = reasonOf(failure);
    // Clients repeat the request after a 500.
    if (failure instanceof Outage || (failure instanceof Refusal && failure.status === OUTAGE_STATUS))
      restoreLogin(external, state, login);
    throw reason === undefined ? failure : exchangeFailed(reason, statusForFailure(failure));
  }
}

async function claimsOf(
  external: ExternalContext,
  { config, code: given }: CallbackInput,
  login: StartedLogin,
  role: Role,
  discovery: Discovery,
): Promise<Pick<VerifiedLogin, 'claims' | 'fetched'>> {
  const code = given === POSTED ? (login.posted?.code ?? '') : given;
  const posted = login.posted?.idToken ?? '';
  if (code === '' && posted === '') throw failed('No code or id_token received.');
  if (code !== '' && login.redeemed?.code !== code)
    login.redeemed = { code, ...(await exchange(external, config, discovery, login, code)) };
  const { idToken, accessToken } = (code !== '' && login.redeemed) || { idToken: posted, accessToken: '' };
  const claims = await verifiedClaims(external, idToken, {
    config,
    discovery,
    role,
    login,
    accessToken,
    code,
  });
  if (typeof claims === 'string') {
    throw code === '' ? badRequest(`Token verification failed. ${claims}`) : exchangeFailed(claims);
  }
  const { nonce: _, ...tokenClaims } = claims;
  const all = { ...tokenClaims, ...(await userInfoClaims(external, discovery, accessToken, claims, role)) };
  if (role.verboseLogging) {
    external.env.log.named('auth.oidc').write('debug', 'claims of a login', { claims: JSON.stringify(all) });
  }
  const fetched = await lookUp(external, config, role, all, { token: accessToken, from: 'issuer' });
  if (role.verboseLogging && fetched.lookup !== undefined) {
    const found = JSON.stringify({ groups: fetched.groups, claims: fetched.claims });
    external.env.log.named('auth.oidc').write('debug', 'directory data of a login', { found });
  }
  return { claims: all, fetched };
}

/** Adds the UserInfo claims. A login proceeds without them, unless an outage withholds a claim that the role needs. */
async function userInfoClaims(
  external: ExternalContext,
  discovery: Discovery,
  accessToken: string,
  claims: Claims,
  role: Role,
): Promise<Claims> {
  if (discovery.userinfoEndpoint === '' || accessToken === '') return {};
  try {
    return await userInfo(external, discovery, accessToken, claims['sub']);
  } catch (failure) {
    const reason = reasonOf(failure);
    if (reason === undefined) throw failure;
    external.env.log.named('auth.oidc').write('warn', 'the issuer returned no user info', { reason });
    if (failure instanceof Outage && lacksClaim(role, claims)) throw failure;
    return {};
  }
}

function lacksClaim({ userClaim, groupsClaim, boundClaims, claimMappings }: Role, claims: Claims): boolean {
  const needed = [userClaim, groupsClaim, ...Object.keys({ ...boundClaims, ...claimMappings })];
  return needed.some((name) => name !== '' && claimAt(claims, name) === undefined);
}

async function handle(
  { view, request }: Call,
  { config: found, name, claims, fetched }: VerifiedLogin,
): Promise<Response> {
  const config = await getConfig(view);
  if (config === undefined) throw failed('Could not load configuration');
  checkUnchanged(config, found);
  const role = await getRole(view, name);
  if (role === undefined) throw failed('Role could not be found');
  checkBoundCidrs(role.token, request);
  if (role.boundSubject !== '' && role.boundSubject !== claims['sub']) {
    throw failed('sub claim does not match bound subject');
  }
  return { grant: grantFor(name, role, claims, config, fetched, stepMeter(request.charge)) };
}

type Posted = {
  readonly state: string;
  readonly code: string;
  readonly idToken: string;
};

async function preparePosted({ view, fields }: Call): Promise<Posted> {
  const config = await getConfig(view);
  if (config === undefined) throw failed('Could not load configuration.');
  if (config.responseMode !== 'form_post') throw new Refusal(405, []);
  const { state = '', code = '', id_token: idToken = '' } = fields;
  return { state, code, idToken };
}

async function storePosted({ state, code, idToken }: Posted, external: ExternalContext): Promise<boolean> {
  return attachPosted(external, state, { code, idToken });
}

async function handlePosted({ mount, fields }: Call, isStored: boolean): Promise<Response> {
  const page = isStored
    ? postedPage({ path: mount.path.replace(/\/$/, ''), code: POSTED, state: fields.state ?? '' })
    : errorPage('Vault login failed.', NO_STATE);
  return { status: isStored ? 200 : 400, raw: { contentType: 'text/html', bytes: page } };
}

// The HTML pages for a browser that posts an issuer's response here.

/**
 * Returns a page that signals the window that started the login to finish it, with the message that Vault's web UIs wait for. A
 * window that has lost its opener sends it on a channel.
 */
function postedPage(message: {
  readonly path: string;
  readonly code: string;
  readonly state: string;
}): Bytes {
  const messageJson = scriptText({ source: 'oidc-callback', ...message });
  const script = `<script>window.opener?.postMessage(${messageJson}, window.origin); new BroadcastChannel('oidc-callback').postMessage(${messageJson});</script>`;
  return page('Completing the login', 'You may close this window when the other one is logged in.', script);
}

function errorPage(summary: string, detail: string): Bytes {
  return page(summary, detail, '');
}

function page(title: string, detail: string, script: string): Bytes {
  const [head, body] = [title, detail].map(markupText);
  return utf8(
    `<!DOCTYPE html>\n<html lang="en"><head><meta charset="utf-8"><title>${head}</title></head>` +
      `<body><h1>${head}</h1><p>${body}</p>${script}</body></html>\n`,
  );
}

function markupText(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
}

/** Returns JSON that is safe inside a script element. */
function scriptText(value: unknown): string {
  return JSON.stringify(value)
    .replaceAll('<', '\\u003c')
    .replaceAll('\u2028', '\\u2028')
    .replaceAll('\u2029', '\\u2029');
}
