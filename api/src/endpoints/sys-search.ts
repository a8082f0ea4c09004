import { declareSys } from '../endpoint.ts';

export const sysSearch = declareSys({
  path: 'search',
  inNamespaces: true,
  synopsis: 'Finds secrets by name.',
  description: `Looks through the names in all key-value engines, and shows those that the calling token could find
by listing folder after folder. It needs a token and no rule for this path. It reads no values. Each item of "matches" has a
"mount" and a "path". A response whose
"next" is not null is partial, and possibly empty: repeat the request with that value as "after".`,
  fields: {
    query: {
      type: 'string',
      default: '',
      description: 'Words that all occur in the path, ignoring case.',
    },
    path: {
      type: 'string',
      default: '',
      description: 'Only below this mount or folder: "secret/team".',
    },
    limit: { type: 'int', default: 100, description: 'Maximum matches per response, up to 1000.' },
    after: { type: 'string', default: '', description: 'The "next" of the previous response.' },
  },
  operations: {
    read: { summary: 'Search the names of secrets.', access: 'unauthenticated', refusesEndedToken: true },
  },
});
