/**
 * Keeps garbage and freed memory small where that costs little time (docs/decisions/0131-memory-pressure.md): it sets how far
 * the heap may grow between two full collections, and returns freed memory to the system.
 */
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';
import { HEAP_GROWTH_FLAG, HEAP_GROWTH_PERCENT_MAX, heapGrowthFlag } from './v8-flags.ts';

const MIB = 1024 * 1024;
const CHECK_INTERVAL_MS = 500;
/** The heap may grow by what survives in this time. A full collection then takes about 2% of a core. */
const COLLECTION_INTERVAL_MS = 4000;
/** The most that the heap may grow between two full collections. */
const GARBAGE_BYTES_MAX = 32 * MIB;
/** The heap may always grow by this percentage, even if that exceeds GARBAGE_BYTES_MAX. */
const GROWTH_PERCENT_MIN = 10;
/** Resident memory, with some 60 MB of mapped program files. A smaller process has little to return. */
const TRIM_BYTES_MIN = 192 * MIB;
/** A trim locks the allocator for a few milliseconds, so it waits until the process has grown by this much. */
const TRIM_GROWTH_BYTES = 8 * MIB;

/** The event on `process` before compiled code is loaded: V8 accepts that only under the flags of the build. */
const LOADING_CODE = 'holdfast:loading-code';

/** Call it before loading a V8 code cache. It restores the V8 flags of the build. */
export function beforeLoadingCode(): void {
  const events: NodeJS.EventEmitter = process;
  events.emit(LOADING_CODE);
}

export type Runtime = {
  residentBytes(): number;
  /** The old generation of the main thread, with its garbage. */
  heapBytes(): number;
  /** Request workers have heaps of their own, which the same flag governs. */
  hasWorkers(): boolean;
  setFlag(flag: string): void;
  trim(): Promise<void>;
};

/** Each `check` adjusts V8's heap growth flag, and returns freed memory to the system (a trim) if the process has grown. */
export class MemoryPressure {
  readonly #runtime: Runtime;
  #heapBytes = 0;
  /** The moving average of the bytes that survive per check, without the checks that followed a collection. */
  #survivedBytes = 0;
  #flag = HEAP_GROWTH_FLAG;
  /** The lowest resident size since the last trim. */
  #leastBytes = 0;

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
  }

  async check(): Promise<void> {
    this.#use(heapGrowthFlag(this.#growthPercent(this.#runtime.heapBytes())));
    const bytes = this.#runtime.residentBytes();
    this.#leastBytes = Math.min(this.#leastBytes, bytes);
    if (bytes < TRIM_BYTES_MIN || bytes < this.#leastBytes + TRIM_GROWTH_BYTES) return;
    await this.#runtime.trim();
    this.#leastBytes = this.#runtime.residentBytes();
  }

  /** Restores the build's V8 flags until the next check. */
  restoreFlags(): void {
    this.#use(HEAP_GROWTH_FLAG);
  }

  #growthPercent(heapBytes: number): number {
    const grown = heapBytes - this.#heapBytes;
    if (grown >= 0) this.#survivedBytes = (this.#survivedBytes + grown) / 2;
    this.#heapBytes = heapBytes;
    const survives = (this.#survivedBytes * COLLECTION_INTERVAL_MS) / CHECK_INTERVAL_MS;
    const allowed = this.#runtime.hasWorkers() ? GARBAGE_BYTES_MAX : Math.min(GARBAGE_BYTES_MAX, survives);
    const percent = Math.round((100 * allowed) / heapBytes);
    return Math.min(HEAP_GROWTH_PERCENT_MAX, Math.max(GROWTH_PERCENT_MIN, percent));
  }

  #use(flag: string): void {
    if (flag !== this.#flag) this.#runtime.setFlag(flag);
    this.#flag = flag;
  }
}

/** Starts the periodic check for this process. */
export function watchMemoryPressure(): void {
  // The launcher leaves the flags out for a Node.js that does not know them.
  if (!process.execArgv.includes(HEAP_GROWTH_FLAG)) return;
  let trim: ((keptBytes: number) => void) | undefined;
  let hasWorkers = false;
  process.on('worker', ({ threadName }) => {
    hasWorkers ||= threadName === 'requests';
  });
  const pressure = new MemoryPressure({
    residentBytes: process.memoryUsage.rss,
    heapBytes: () =>
      getHeapSpaceStatistics().reduce(
        (sum, space) => sum + (space.space_name.startsWith('new_') ? 0 : space.space_used_size),
        0,
      ),
    hasWorkers: () => hasWorkers,
    setFlag: setFlagsFromString,
    async trim() {
      trim ??= await import('koffi')
        .then(({ default: koffi }) => koffi.load(null).func('int malloc_trim(size_t pad)'))
        // Only glibc has the function.
        .catch(() => () => undefined);
      trim(0);
    },
  });
  // Reading the resident memory needs a free descriptor.
  const timer = setInterval(() => pressure.check().catch(() => undefined), CHECK_INTERVAL_MS).unref();
  process.on(LOADING_CODE, () => {
    pressure.restoreFlags();
    timer.refresh();
  });
}
