/** Reads information about the machine from Linux's /proc, with the field names that Vault takes from gopsutil. */
import { readdir, readFile } from 'node:fs/promises';

type Fields = Readonly<Record<string, string | number | readonly string[]>>;

/** The memory fields of `sys/host-info`, with their names in /proc/meminfo. */
const MEMORY: Readonly<Record<string, string>> = {
  total: 'MemTotal',
  available: 'MemAvailable',
  free: 'MemFree',
  active: 'Active',
  inactive: 'Inactive',
  buffers: 'Buffers',
  writeback: 'Writeback',
  dirty: 'Dirty',
  writebacktmp: 'WritebackTmp',
  shared: 'Shmem',
  slab: 'Slab',
  sreclaimable: 'SReclaimable',
  sunreclaim: 'SUnreclaim',
  pagetables: 'PageTables',
  swapcached: 'SwapCached',
  commitlimit: 'CommitLimit',
  committedas: 'Committed_AS',
  hightotal: 'HighTotal',
  highfree: 'HighFree',
  lowtotal: 'LowTotal',
  lowfree: 'LowFree',
  swaptotal: 'SwapTotal',
  swapfree: 'SwapFree',
  mapped: 'Mapped',
  vmalloctotal: 'VmallocTotal',
  vmallocused: 'VmallocUsed',
  vmallocchunk: 'VmallocChunk',
  hugepagestotal: 'HugePages_Total',
  hugepagesfree: 'HugePages_Free',
  hugepagesize: 'Hugepagesize',
};

/** The file as text; '' where the system has none. */
export async function systemFile(path: string): Promise<string> {
  return readFile(path, 'utf8').catch(() => '');
}

/** Parses /proc/meminfo into bytes by field. A field that it lacks is 0, as are two that only BSD has. */
export function memoryOf(meminfo: string): Readonly<Record<string, number>> {
  const given = new Map<string, number>();
  for (const [, name = '', amount = '', unit] of meminfo.matchAll(/^([^:\n]+):\s+(\d+)( kB)?$/gm)) {
    given.set(name, Number(amount) * (unit === undefined ? 1 : 1024));
  }
  const read = Object.entries(MEMORY).map(([field, name]) => [field, given.get(name) ?? 0]);
  const cached = (given.get('Cached') ?? 0) + (given.get('SReclaimable') ?? 0);
  return { ...Object.fromEntries(read), cached, wired: 0, laundry: 0 };
}

/** One row for each processor of /proc/cpuinfo. */
export function processorsOf(cpuinfo: string): readonly Fields[] {
  const blocks = cpuinfo.split(/\n\s*\n/).filter((block) => /^processor\s*:/m.test(block));
  return blocks.map((block) => {
    const value = (name: string) => new RegExp(`^${name}\\s*:\\s*(.*)$`, 'm').exec(block)?.[1]?.trim() ?? '';
    const number = (name: string) => Number.parseFloat(value(name)) || 0;
    return {
      vendorId: value('vendor_id'),
      family: value('cpu family'),
      model: value('model'),
      stepping: number('stepping'),
      physicalId: value('physical id'),
      coreId: value('core id'),
      cacheSize: number('cache size'),
      flags: value('flags').split(' ').filter(Boolean),
      microcode: value('microcode'),
      ...(number('cpu MHz') > 0 && { mhz: number('cpu MHz') }),
    };
  });
}

/** Each processor's iowait, softirq, steal and guest times in seconds, parsed from /proc/stat, which counts hundredths. */
export function waitsOf(stat: string): readonly Fields[] {
  const rows = [...stat.matchAll(/^cpu\d+ (.*)$/gm)];
  return rows.map(([, text = '']) => {
    const [, , , , iowait = 0, , softirq = 0, steal = 0, guest = 0, guestNice = 0] = text
      .split(' ')
      .map((ticks) => Number(ticks) / 100);
    return { iowait, softirq, steal, guest, guestNice };
  });
}

/** Distribution and identity of the machine. */
export async function machineOf(): Promise<Fields> {
  const release = await systemFile('/etc/os-release');
  const value = (name: string) => new RegExp(`^${name}="?([^"\\n]*)`, 'm').exec(release)?.[1] ?? '';
  const id = (await systemFile('/etc/machine-id')).trim();
  const processes = await readdir('/proc').catch(() => []);
  return {
    ...(value('ID') !== '' && { platform: value('ID') }),
    platformFamily: value('ID_LIKE').split(' ')[0] || value('ID'),
    ...(value('VERSION_ID') !== '' && { platformVersion: value('VERSION_ID') }),
    procs: processes.filter((name) => /^\d+$/.test(name)).length,
    hostid: id.replace(/^(.{8})(.{4})(.{4})(.{4})(.{12})$/, '$1-$2-$3-$4-$5'),
  };
}
