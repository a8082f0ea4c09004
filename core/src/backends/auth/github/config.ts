/** auth/<mount>/config, and the configuration as it is stored: `config` in the mount's own storage. */
import { githubConfig } from '@holdfast/api/endpoints/github';
import { badRequest, errorList, Refusal } from '../../../base/refusal.ts';
import { type Context, route } from '../../../model/logical/context.ts';
import { type ExternalContext, withExternalCall } from '../../../model/logical/external-call.ts';
import { defaultsOf, type Entry, rowsOf, SAME, shownFields } from '../../../model/logical/field-table.ts';
import { NO_CONTENT, type Response } from '../../../model/logical/request.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import { baseUrl as withoutSlashes } from '../jose/base-url.ts';
import { reasonOf } from '../jose/fetch.ts';
import { oldNamesAfter, shownTokenSettings, type TokenSettings, tokenAfter } from '../old-token-fields.ts';
import { NO_PARAMETERS } from '../token-parameters.ts';
import { getOrganization } from './rest-api.ts';

const field = rowsOf(githubConfig.fields);

export const CONFIG_FIELDS = {
  organization: field('organization', { vault: SAME }),
  /**
   * Logins check this: the name of a renamed or deleted organization can be claimed by anyone. It is stored as 0 only from the
   * snapshot of a Vault that had not looked it up, until the first login.
   */
  organizationId: field('organization_id', { vault: SAME }),
  /** Ends in a slash; empty for github.com. */
  baseUrl: field('base_url', { vault: SAME }),
};

export type Config = Entry<typeof CONFIG_FIELDS> & TokenSettings;

type Call = Context<typeof githubConfig>;

export const CONFIG = 'config';

const EMPTY: Config = { ...defaultsOf(CONFIG_FIELDS), token: NO_PARAMETERS, oldNames: [] };

export function getConfig(view: ReadTx): Promise<Config | undefined> {
  return getJson<Config>(view, CONFIG);
}

export function putConfig(view: Tx, config: Config): void {
  putJson(view, CONFIG, config);
}

export const configRoute = route(githubConfig, {
  read: async ({ view }) => {
    const config = await getConfig(view);
    if (config === undefined) return {};
    return { data: { ...shownFields(CONFIG_FIELDS, config), ...shownTokenSettings(config) } };
  },
  update: withExternalCall({
    async tryLocal(call: Call) {
      const config = await changedConfig(call);
      return config.organizationId === 0 ? undefined : store(call, config);
    },
    prepare: changedConfig,
    call: withOrganizationId,
    async handle(call, found) {
      const config = await changedConfig(call);
      if (!isSameOrganization(config, found))
        throw new Refusal(503, 'the configuration was changed during the request; try again');
      return store(call, { ...config, organizationId: config.organizationId || found.organizationId });
    },
  }),
});

/**
 * Stores the configuration, and warns if the name changed but the ID did not. Terraform resends the ID that it has read, even
 * with a new name, which is right only for a renamed organization.
 */
async function store({ view, given }: Call, config: Config): Promise<Response> {
  const before = await getConfig(view);
  putConfig(view, config);
  const repeatsId = given.has('organization_id') && before?.organizationId === config.organizationId;
  if (!repeatsId || isSameOrganization(before, config)) return NO_CONTENT;
  const warning = `organization_id is still that of "${before.organization}", and logins check only the ID; write organization_id=0 to look it up again`;
  return { status: 200, warnings: [warning] };
}

/** The stored configuration with the given fields. Its `organizationId` is 0 when it must be looked up. Refusal 400. */
async function changedConfig({ view, fields }: Call): Promise<Config> {
  const before = (await getConfig(view)) ?? EMPTY;
  const organization = fields.organization ?? before.organization;
  if (organization === '') throw badRequest('organization is a required parameter');
  if (!/^[\x20-\x7e]+$/.test(organization) || /^\.+$/.test(organization))
    throw badRequest("organization must be the name in the address of the organization's page");
  const baseUrl = fields.base_url === undefined ? before.baseUrl : parseBaseUrl(fields.base_url);
  // Another organization resets the ID. Vault keeps it, so that there the members of the previous organization still log in.
  const keptId = isSameOrganization(before, { organization, baseUrl }) ? before.organizationId : 0;
  const organizationId = fields.organization_id ?? keptId;
  if (organizationId < 0) throw badRequest('organization_id cannot be negative');
  // Reads show the policies as they were written, as in Vault.
  const policies = fields.token_policies ?? before.token.policies;
  const token = { ...tokenAfter(before.token, fields), policies };
  return { organization, organizationId, baseUrl, token, oldNames: oldNamesAfter(before.oldNames, fields) };
}

function isSameOrganization(a: Config, b: Pick<Config, 'organization' | 'baseUrl'>): boolean {
  return a.baseUrl === b.baseUrl && a.organization.toLowerCase() === b.organization.toLowerCase();
}

/** Parses the base URL. One with a password is refused, because login errors show the URL to anyone. */
function parseBaseUrl(given: string): string {
  if (given.trim() === '') return '';
  const url = `${withoutSlashes(given)}/`;
  if (/^https?:\/\/[\w.:[\]-]+\/[^\s?#@\\]*$/i.test(url) && !/%(?![\da-f]{2})/i.test(url)) return url;
  throw badRequest(
    'error parsing given base_url: it must be like https://github.example.com/api/v3/, without user or query',
  );
}

/**
 * Looks up the organization's ID if it is unset. The call is anonymous: the server's own credentials never go to an address that
 * a mount's administrator chose.
 */
async function withOrganizationId(config: Config, external: ExternalContext): Promise<Config> {
  if (config.organizationId !== 0) return config;
  try {
    const { id } = await getOrganization(
      { external, baseUrl: config.baseUrl, token: '' },
      config.organization,
    );
    return { ...config, organizationId: id };
  } catch (failure) {
    const reason = reasonOf(failure);
    if (reason === undefined) throw failure;
    const advice = 'unable to fetch the organization_id, you must manually set it in the config';
    throw new Refusal(500, errorList([`${advice}: ${reason}`]));
  }
}
