/** Runs what every start runs, so that V8 compiles it: a server on a socket file, and commands that ask it. */
import { existsSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

export type Main = (args: readonly string[]) => Promise<number>;

/** The exit code of a command that meets a sealed server. */
const SEALED = 2;

/** Relative paths, because the path of a socket may have only 107 bytes. */
const CONFIGURATION = `
ui           = true
pid_file     = "pid"
api_addr     = "http://127.0.0.1:8200"
cluster_addr = "https://127.0.0.1:8201"
storage "raft" {
  path = "data"
}
listener "unix" {
  address     = "api"
  tls_disable = true
}`;

/** The server lives in `folder`, and runs until the process ends. */
export async function rehearse(main: Main, folder: string): Promise<void> {
  process.chdir(folder);
  process.env['VAULT_MAX_RETRIES'] = '0';
  writeFileSync('server.hcl', CONFIGURATION);
  void main(['server', '-config=server.hcl']).then((code) => {
    throw new Error(`the built server ended with exit code ${code}`);
  });
  while (!existsSync('pid')) await sleep(20);
  // The second command makes the server load its handlers.
  for (const command of [['status'], ['secrets', 'list']]) {
    const code = await main([...command, '-address=unix://api']);
    if (code !== SEALED)
      throw new Error(`the built command "${command.join(' ')}" ended with exit code ${code}`);
  }
}
