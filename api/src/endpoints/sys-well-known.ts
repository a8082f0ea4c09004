/** sys/well-known: engines that answer below /.well-known/. There are none. */
import { declareSys } from '../endpoint.ts';

export const sysWellKnown = declareSys({
  path: 'well-known',
  synopsis: 'Lists the engines that answer below /.well-known/.',
  description: 'By label, the first segment below /.well-known/. No engine of this server has one.',
  operations: {
    read: { summary: 'Show the labels with their engines.', access: 'token' },
    list: { summary: 'List the labels.', access: 'token' },
  },
});

export const sysWellKnownLabel = declareSys({
  path: 'well-known/{label}',
  synopsis: 'Shows the engine that answers below one label of /.well-known/.',
  description: 'As sys/well-known, for one label.',
  fields: { label: { type: 'string', in: 'path', description: 'The first segment below /.well-known/.' } },
  operations: { read: { summary: 'Show the engine of a label.', access: 'token' } },
});
