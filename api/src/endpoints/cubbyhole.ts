/** The cubbyhole: storage that belongs to one token and is deleted with it. */
import { declare } from '../endpoint.ts';
import { LIST_PAGE } from './paging.ts';

export const cubbyholeSecret = declare({
  backend: 'cubbyhole',
  path: '{path...}',
  synopsis: 'Stores documents that only the calling token can see.',
  description: `Stores documents that are private to the calling token. No other token can access them, not even
root, and they are deleted when the token is revoked or expires. Wrapped responses are stored in the
cubbyhole of their wrapping token.

Batch tokens have no cubbyhole.`,
  freeForm: true,
  fields: {
    path: { type: 'string', in: 'path', description: 'Path of the document in the cubbyhole.' },
    ...LIST_PAGE,
  },
  operations: {
    read: { summary: 'Read the document at a path.', access: 'token' },
    update: { summary: 'Write a document, replacing what is there.', access: 'token', status: 204 },
    delete: { summary: 'Delete the document at a path.', access: 'token', status: 204 },
    list: { summary: 'List the names directly below a path.', access: 'token' },
  },
});
