/** sys/import/ssh-issuer. */
import { sysImportSshIssuer } from '@holdfast/api/endpoints/sys-import';
import { submittedHalves } from '../../engines/ssh/authority.ts';
import { getIssuers, putIssuers, withIssuer } from '../../engines/ssh/issuer.ts';
import { systemRoute } from '../../kernel/core.ts';
import { NO_CONTENT } from '../../logical/request.ts';
import { idOf, placeAt } from './given.ts';

export const sshIssuerRoute = systemRoute(sysImportSshIssuer, {
  async update({ tx, env, fields }) {
    const { view } = await placeAt(tx, fields.mount, 'ssh');
    const halves = submittedHalves(env, fields.public_key, fields.private_key);
    putIssuers(
      view,
      withIssuer(await getIssuers(view), { ...halves, id: idOf(fields.id), name: fields.name }),
    );
    return NO_CONTENT;
  },
});
