/** `status`: seal and leadership of a server. Needs no token. */
import { exactly } from '../arguments.ts';
import { type BaseCall, command } from '../command.ts';
import { Failure, orFail } from '../failure.ts';
import { printSealStatus, type SealStatus, sealStatus, sealStatusField } from '../output/seal-status.ts';

export const status = command({
  name: 'status',
  synopsis: 'Print seal and HA status',
  help: `
Usage: {program} status [options]

  Shows whether the server is initialized and unsealed, its storage type, and
  the active node of its cluster. No token is required. Also works on a sealed
  server and on a DR secondary.

  The exit code reflects the seal status:

      - 0 - unsealed
      - 1 - error
      - 2 - sealed
`,
  output: ['field', 'format'],
  async run(call) {
    exactly(0, call.args);
    const status = await readSealStatus(call);
    if (call.field === '') printSealStatus(call.terminal, status);
    else sealStatusField(call.terminal, status, call.field);
    return status.seal.get('sealed') === true ? 2 : 0;
  },
});

/**
 * Reads the seal status without a namespace: the seal belongs to the whole server, and a namespace would hide it while sealed.
 * Every error is Failure 1, because exit code 2 means "sealed" here.
 */
async function readSealStatus(call: BaseCall): Promise<SealStatus> {
  try {
    const plain = (await call.connectWithoutToken()).inNamespace('');
    const seal = await orFail('Error checking seal status', plain.json('GET', 'sys/seal-status'));
    return await sealStatus(plain, seal, call.terminal.format === 'table' && call.field === '');
  } catch (error) {
    throw error instanceof Failure ? new Failure(1, error.message) : error;
  }
}
