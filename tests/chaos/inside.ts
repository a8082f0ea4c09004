/** Runs the main part of a scenario in a process inside its network of namespaces, because the clients must be on that network. */
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { Broken } from './check.ts';
import type { Event } from './history.ts';
import { Lan } from './namespaces.ts';
import type { World } from './world.ts';

/** The one argument of inside-main.ts, as JSON. */
export type InsideRequest = {
  readonly scenario: string;
  readonly seed: number;
  readonly workers: number;
  readonly prefix: string;
  readonly hosts: readonly string[];
  readonly words: readonly string[];
  readonly reportFile: string;
};

export type Report = {
  readonly held: boolean;
  readonly notes: string;
  readonly tally: object;
  readonly events: readonly Event[];
};

export const CLIENTS = 'cli';
const MAIN = fileURLToPath(new URL('inside-main.ts', import.meta.url));

/** Creates a network of `servers` and a host for clients, and runs the `inside` of `scenario` on that host. */
export async function runInside(
  world: World,
  scenario: string,
  servers: readonly string[],
  words: readonly string[] = [],
): Promise<string> {
  const hosts = [...servers, CLIENTS];
  const lan = Lan.make(world, hosts);
  const reportFile = join(world.folder('report'), 'report.json');
  const { seed, workers } = world;
  const order: InsideRequest = { scenario, seed, workers, prefix: lan.prefix, hosts, words, reportFile };
  const [program = '', ...args] = lan.enter(CLIENTS);
  const child = spawn(program, [...args, process.execPath, MAIN, JSON.stringify(order)], {
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  child.stdout.pipe(process.stderr);
  const closed = new Promise<number | null>((resolve) => child.once('close', resolve));
  world.after(async () => {
    child.kill('SIGTERM');
    await closed;
  });
  const said = await text(child.stderr);
  if ((await closed) !== 0) throw new Broken(`the clients ended early: ${said.trim()}`);
  const { held, notes, tally, events }: Report = JSON.parse(readFileSync(reportFile, 'utf8'));
  Object.assign(world.tally, tally);
  const history = world.history();
  for (const event of events) history.add(event);
  if (!held) throw new Broken(notes);
  return notes;
}
