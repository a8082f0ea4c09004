/** Facts of the host for `sys/host-info`, with the field names that Vault takes from gopsutil. */
import { statfs } from 'node:fs/promises';
import {
  arch,
  cpus,
  freemem,
  hostname,
  platform,
  release,
  type as systemType,
  totalmem,
  uptime,
  version,
} from 'node:os';
import { machineOf, memoryOf, processorsOf, systemFile, waitsOf } from './proc-files.ts';

const HUNDREDTH_MS = 10;

/** Names of file systems by the numbers that statfs gives them. */
const FILE_SYSTEMS: ReadonlyMap<number, string> = new Map([
  [0xef53, 'ext2/ext3'],
  [0x58465342, 'xfs'],
  [0x9123683e, 'btrfs'],
  [0x01021994, 'tmpfs'],
  [0x794c7630, 'overlayfs'],
  [0x2fc12fc1, 'zfs'],
  [0x6969, 'nfs'],
]);

/**
 * Returns the data of `sys/host-info`. `diskPaths` are the folders whose file systems are shown. A file system that cannot be
 * read is left out.
 */
export async function hostInfo(
  now: number,
  diskPaths: readonly string[],
): Promise<Readonly<Record<string, unknown>>> {
  const disks = await Promise.all([...new Set(diskPaths)].map(diskInfo));
  return {
    timestamp: new Date(now).toISOString(),
    cpu: cpuInfo(await systemFile('/proc/cpuinfo')),
    cpu_times: cpuTimes(await systemFile('/proc/stat')),
    disk: disks.filter((disk) => disk !== undefined),
    host: {
      hostname: hostname(),
      uptime: Math.floor(uptime()),
      bootTime: Math.floor(now / 1000 - uptime()),
      procs: 0,
      os: platform(),
      platform: systemType().toLowerCase(),
      platformFamily: '',
      platformVersion: version(),
      kernelVersion: release(),
      kernelArch: arch() === 'x64' ? 'x86_64' : arch(),
      virtualizationSystem: '',
      virtualizationRole: '',
      hostid: '',
      ...(await machineOf()),
    },
    memory: memoryInfo(await systemFile('/proc/meminfo')),
  };
}

function cpuInfo(cpuinfo: string): readonly unknown[] {
  const processors = processorsOf(cpuinfo);
  return cpus().map((cpu, index) => ({
    cpu: index,
    vendorId: '',
    family: '',
    model: '',
    stepping: 0,
    physicalId: '',
    coreId: '',
    cores: 1,
    modelName: cpu.model,
    mhz: cpu.speed,
    cacheSize: 0,
    flags: [],
    microcode: '',
    ...processors[index],
  }));
}

function cpuTimes(stat: string): readonly unknown[] {
  const waits = waitsOf(stat);
  const seconds = (ms: number): number => Math.round(ms / HUNDREDTH_MS) / 100;
  return cpus().map((cpu, index) => ({
    cpu: `cpu${index}`,
    user: seconds(cpu.times.user),
    system: seconds(cpu.times.sys),
    idle: seconds(cpu.times.idle),
    nice: seconds(cpu.times.nice),
    iowait: 0,
    irq: seconds(cpu.times.irq),
    softirq: 0,
    steal: 0,
    guest: 0,
    guestNice: 0,
    ...waits[index],
  }));
}

function memoryInfo(meminfo: string): Readonly<Record<string, number>> {
  const read = memoryOf(meminfo);
  const total = read['total'] || totalmem();
  const available = read['available'] || freemem();
  const used = total - available;
  return {
    ...read,
    total,
    available,
    used,
    usedPercent: (100 * used) / total,
    free: read['free'] || available,
  };
}

async function diskInfo(path: string): Promise<Readonly<Record<string, unknown>> | undefined> {
  try {
    const stats = await statfs(path);
    const total = stats.blocks * stats.bsize;
    const free = stats.bavail * stats.bsize;
    const used = (stats.blocks - stats.bfree) * stats.bsize;
    const inodesUsed = stats.files - stats.ffree;
    return {
      path,
      fstype: FILE_SYSTEMS.get(stats.type) ?? '',
      total,
      free,
      used,
      usedPercent: used + free === 0 ? 0 : (100 * used) / (used + free),
      inodesTotal: stats.files,
      inodesUsed,
      inodesFree: stats.ffree,
      inodesUsedPercent: stats.files === 0 ? 0 : (100 * inodesUsed) / stats.files,
    };
  } catch {
    return undefined;
  }
}
