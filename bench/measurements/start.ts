/** From the start of the process, through the unsealing, to the first secret that is read, and the first that is written. */
import { randomInt } from 'node:crypto';
import { measurement } from '../measurement.ts';
import { atMost } from '../results/figure.ts';
import { dataSet, serverWithSet } from '../rig/data-set.ts';
import { SECRET_BODY, secretPath } from '../rig/secrets.ts';
import { requestWorkers } from '../rig/server.ts';
import { alternate, secondsOf } from '../rig/turns.ts';
import { cpuMs, memoryOf } from '../rig/usage.ts';

/** Writes before each shutdown or kill: a server that has written nothing has nothing to recover. */
const WRITES = 500;
const ENDS = [
  ['a clean stop', 'SIGTERM'],
  ['kill -9', 'SIGKILL'],
] as const;

export const start = measurement({
  about: 'process start to first read and write with one worker, after a clean stop and after kill -9',
  sizes: { secrets: 10_000_000, rounds: 2 },
  prepare: (run, { secrets }) => dataSet(run, secrets),
  async measure(run, { secrets, rounds }) {
    const server = await serverWithSet(run, 'server', secrets, requestWorkers(1));
    await server.open();
    const any = (): string => secretPath(randomInt(secrets));
    const write = () => server.client.call('POST', any(), SECRET_BODY);
    for (const [end, signal] of ENDS) {
      const tell = await alternate(run, rounds, async () => {
        await server.client.many(Math.min(WRITES, secrets), write);
        const stopS = await secondsOf(() => server.node.stop(signal));
        const readS = await secondsOf(() => server.open().then(() => server.client.call('GET', any())));
        const used = { cpuS: cpuMs(server.pid) / 1000, ...memoryOf(server.pid) };
        const writeS = readS + (await secondsOf(write));
        return { stopS, readS, ...used, writeS, writeCpuS: cpuMs(server.pid) / 1000 };
      });
      if (signal === 'SIGTERM') tell('stopS', end, 's');
      tell('readS', `first read after ${end}`, 's', atMost(1));
      tell('writeS', `first write after ${end}`, 's', atMost(1));
      tell('cpuS', `CPU until the read after ${end}`, 's');
      tell('writeCpuS', `CPU until the write after ${end}`, 's');
      tell('rssMb', `RSS after ${end}`, 'MB');
      tell('anonymousMb', `anonymous memory after ${end}`, 'MB');
    }
  },
});
