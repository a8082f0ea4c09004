/**
 * LevelDB maps its tables into memory, so each page that it ever read counts as resident: after an initial sync, a server's
 * resident size is as large as its folder. With plain reads these pages stay in the kernel's cache alone. LevelDB has a switch
 * for that and its binding has no option, so the switch is called by its name in the library.
 */
import { readFile } from 'node:fs/promises';
import { hasDescriptorsForTables } from '../process/descriptors.ts';

/** leveldb::EnvPosixTestHelper::SetReadOnlyMMapLimit(int). It aborts a process that has opened a database. */
const SWITCH = '_ZN7leveldb18EnvPosixTestHelper20SetReadOnlyMMapLimitEi';

let decided: Promise<void> | undefined;

/**
 * Disables memory mapping where possible, once per process. Await it before opening any database, even a small one, which a
 * restore or an initial sync may fill.
 */
export function decideMapping(): Promise<void> {
  // On another platform or build of LevelDB the tables stay mapped, which is equally correct.
  decided ??= hasDescriptorsForTables() ? disableMapping().catch(() => undefined) : Promise.resolve();
  return decided;
}

/** Calls LevelDB's switch. Throws if the binding lacks it. */
export async function disableMapping(): Promise<void> {
  const [library] = /\/.*classic.level[^/\n]*\.node$/m.exec(await readFile('/proc/self/maps', 'utf8')) ?? [];
  if (library === undefined) return;
  const { default: koffi } = await import('koffi');
  koffi.load(library).func(SWITCH, 'void', ['int'])(0);
}
