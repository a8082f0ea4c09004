/** Logging in as a member of a GitHub organization. */
import { declareIn } from '../endpoint.ts';
import { OLD_TOKEN_FIELDS } from './old-token-fields.ts';
import { LIST_PAGE } from './paging.ts';
import { TOKEN_FIELDS } from './token-fields.ts';

const declare = declareIn('github');

export const githubConfig = declare({
  path: 'config',
  synopsis: 'Configures the GitHub organization.',
  description: `Sets the organization whose members may log in, and the tokens they get.

A write changes only the fields that it names.`,
  fields: {
    organization: {
      type: 'string',
      name: true,
      description: 'Required in the first write. Name of the organization.',
    },
    organization_id: {
      type: 'int',
      description:
        'Logins check this ID, not the name. Without it, a new name or base URL is looked up at GitHub.',
    },
    base_url: {
      type: 'string',
      description:
        'API address of a GitHub Enterprise Server, such as https://github.example.com/api/v3/. Empty for github.com.',
    },
    ...TOKEN_FIELDS,
    ttl: OLD_TOKEN_FIELDS.ttl,
    max_ttl: OLD_TOKEN_FIELDS.max_ttl,
  },
  operations: {
    read: { summary: 'Show the configuration.', access: 'token' },
    update: { summary: 'Change the configuration.', access: 'token', status: 204 },
  },
});

function mappings(kind: 'team' | 'user') {
  const listing = { summary: `List the ${kind} mappings.`, access: 'token' } as const;
  return declare({
    path: `map/${kind}s`,
    synopsis: `Lists the ${kind} mappings.`,
    description: `Lists the ${kind}s that have policies assigned.`,
    fields: { ...LIST_PAGE },
    operations: { read: listing, list: listing },
  });
}

function mapping(kind: 'team' | 'user', name: string) {
  return declare({
    path: `map/${kind}s/{key}`,
    synopsis: `Assigns policies to a GitHub ${kind}.`,
    description: `A mapping assigns policies to a GitHub ${kind}, by its ${name}. The mapping "default" applies to every login.`,
    fields: {
      key: {
        type: 'string',
        in: 'path',
        compared: 'caseless',
        description: `The ${name} of the ${kind}, in any letter case.`,
      },
      value: { type: 'string', compared: 'policies', description: 'Policy names, separated by commas.' },
    },
    operations: {
      read: { summary: 'Show a mapping. A missing one has no data.', access: 'token' },
      update: { summary: 'Create or replace a mapping.', access: 'token', status: 204 },
      delete: { summary: 'Delete a mapping.', access: 'token', status: 204 },
    },
  });
}

export const githubTeams = mappings('team');
export const githubTeam = mapping('team', 'slug');
export const githubUsers = mappings('user');
export const githubUser = mapping('user', 'username');

export const githubLogin = declare({
  path: 'login',
  synopsis: 'Logs a GitHub user in.',
  description: 'Returns a token if the owner of the personal access token is a member of the organization.',
  fields: {
    token: {
      type: 'string',
      pasted: true,
      sensitive: true,
      description: 'Required. A personal access token with the scope read:org.',
    },
  },
  operations: { update: { summary: 'Log a GitHub user in.', access: 'login' } },
});
