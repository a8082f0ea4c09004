/** sys/import/ssh-issuer: imports an SSH CA key with its ID and name. The private key is optional. */

import { sysImportSshIssuer } from '@holdfast/api/endpoints/sys-import';
import { submittedKeyPair, submittedLine } from '../../../backends/engines/ssh/authority.ts';
import { findByKey, getIssuers, putIssuers, withIssuer } from '../../../backends/engines/ssh/issuer.ts';
import { withSubject } from '../../../model/logical/context.ts';
import { NO_CONTENT } from '../../../model/logical/request.ts';
import { systemRoute } from '../../kernel/core.ts';
import { subjectOfField } from '../mount-subject.ts';
import { idOf, mountViewAt } from './given.ts';

export const sshIssuerRoute = withSubject(
  systemRoute(sysImportSshIssuer, {
    async update({ tx, env, fields }) {
      const { view } = await mountViewAt(tx, fields.mount, 'ssh');
      const before = await getIssuers(view);
      const publicKey = submittedLine(fields.public_key);
      const halves = fields.private_key
        ? submittedKeyPair(env, publicKey, fields.private_key)
        : { publicKey, privateKey: findByKey(before, publicKey)?.privateKey ?? '' };
      putIssuers(view, withIssuer(before, { ...halves, id: idOf(fields.id), name: fields.name }));
      return NO_CONTENT;
    },
  }),
  subjectOfField,
);
