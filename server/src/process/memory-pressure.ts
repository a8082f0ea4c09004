/**
 * A small process spends memory to save time, and a large one does the opposite (docs/decisions/0131-memory-pressure.md).
 * It returns freed memory to the system, and with a large heap it also collects garbage sooner.
 */
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { HEAP_GROWTH_FLAG, TIGHT_HEAP_GROWTH_FLAG } from './v8-flags.ts';

const MIB = 1024 * 1024;
const LOOK_MS = 500;
/** Of the main thread's heap with its garbage. KV writes alone stay below it. The gap keeps a process from alternating. */
const LARGE_HEAP_BYTES = 128 * MIB;
const SMALL_HEAP_BYTES = 88 * MIB;
/** Resident memory, with some 60 MB of mapped program files. A smaller process has little to return. */
const TRIM_BYTES_MIN = 192 * MIB;
/** A trim locks the allocator for a few milliseconds, so it waits until the process has grown by this much. */
const TRIM_GROWTH_BYTES = 8 * MIB;

/** The event on `process` before compiled code is loaded: V8 accepts that only under the flags of the build. */
const LOADING_CODE = 'holdfast:loading-code';

export function beforeLoadingCode(): void {
  const events: NodeJS.EventEmitter = process;
  events.emit(LOADING_CODE);
}

export type Runtime = {
  residentBytes(): number;
  heapBytes(): number;
  setFlag(flag: string): void;
  trim(): Promise<void>;
};

export class MemoryPressure {
  readonly #runtime: Runtime;
  #isLarge = false;
  #flag = HEAP_GROWTH_FLAG;
  /** Since the last trim. */
  #leastBytes = 0;

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
  }

  async look(): Promise<void> {
    this.#isLarge = this.#runtime.heapBytes() > (this.#isLarge ? SMALL_HEAP_BYTES : LARGE_HEAP_BYTES);
    this.#use(this.#isLarge ? TIGHT_HEAP_GROWTH_FLAG : HEAP_GROWTH_FLAG);
    const bytes = this.#runtime.residentBytes();
    this.#leastBytes = Math.min(this.#leastBytes, bytes);
    if (bytes < TRIM_BYTES_MIN || bytes < this.#leastBytes + TRIM_GROWTH_BYTES) return;
    await this.#runtime.trim();
    this.#leastBytes = this.#runtime.residentBytes();
  }

  /** Until the next look. */
  restoreFlags(): void {
    this.#use(HEAP_GROWTH_FLAG);
  }

  #use(flag: string): void {
    if (flag !== this.#flag) this.#runtime.setFlag(flag);
    this.#flag = flag;
  }
}

export function watchMemoryPressure(): void {
  // The launcher leaves the flags out for a Node.js that does not know them.
  if (!process.execArgv.includes(HEAP_GROWTH_FLAG)) return;
  let trim: ((keptBytes: number) => void) | undefined;
  const pressure = new MemoryPressure({
    residentBytes: process.memoryUsage.rss,
    heapBytes: () => getHeapStatistics().used_heap_size,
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
  const timer = setInterval(() => pressure.look().catch(() => undefined), LOOK_MS).unref();
  process.on(LOADING_CODE, () => {
    pressure.restoreFlags();
    timer.refresh();
  });
}
