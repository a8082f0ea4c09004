/**
 * The disk of the embedded store: files, and ordered tables. A generation is one complete copy of the data, in its own folder. A
 * member is a node of a Raft cluster. Paths are relative, with "/". Writing methods reject with NoFreeSpace while the disk
 * accepts no writes, and with Fault after any other failure.
 */
import type { Bytes } from '../../base/bytes.ts';
import { DamagedData, type SpacePriority, type StorageEngine, type Write } from './engine.ts';

/** A file that the store cannot start without is missing or damaged. */
export class LostFile extends DamagedData {
  /** The message without its advice, which is for a single node. */
  readonly problem: string;

  constructor(problem: string, cause?: unknown) {
    super(`${problem}: promote a DR secondary, or restore a backup`, cause);
    this.problem = problem;
  }
}

export type FileSize = { readonly name: string; readonly bytes: number };

/** A file to be copied. `link` is the path of a hard link, which is opened only when the file is about to be sent. */
export type FileSource = FileSize & ({ readonly link: string } | { readonly memory: Bytes });

/** An open file. It stays readable after its name is removed. One that is never closed is closed by the garbage collector. */
export interface VolumeFile {
  /** The file descriptor, with which the other threads of this process read it. */
  readonly descriptor: number;
  size(): Promise<number>;
  /** Returns fewer bytes at the end of the file. The result may be a view of `buffer`, which has at least `length` bytes. */
  read(offset: number, length: number, buffer?: Bytes): Promise<Bytes>;
  /** Like `read`, but synchronous. */
  readNow(offset: number, length: number, buffer?: Bytes): Bytes;
  /** Writes `bytes` at `offset`. After a crash any part of them may be present, until `sync` resolves. */
  write(offset: number, bytes: Bytes): Promise<void>;
  truncate(length: number): Promise<void>;
  sync(): Promise<void>;
  close(): Promise<void>;
}

/** An ordered key-value table on the disk, whose writes become durable at `flush`. */
export interface Table extends Pick<StorageEngine, 'get' | 'range' | 'limits' | 'close'> {
  /** Whether the disk has free space for `bytes` more. If so, they are counted as written. */
  takes(bytes: number, need: SpacePriority): Promise<boolean>;
  /** After a crash any of these batches may be missing, until `flush` resolves. */
  write(writes: readonly Write[]): Promise<void>;
  flush(): Promise<void>;
  /** Rewrites its files without the deleted rows. */
  compact(): Promise<void>;
  /**
   * Creates the folder `path` with hard links of the table's files. Truncated to the returned sizes, they open as a table with
   * every write so far. Later writes do not change that part of them.
   */
  link(path: string): Promise<readonly FileSize[]>;
}

export interface Volume {
  /** The location, as shown in messages. */
  readonly location: string;
  /** Size at which a WAL segment ends. */
  readonly segmentBytes: number;
  /** CRC-32, continued from `previous`. */
  checksum(bytes: Bytes, previous?: number): number;
  /** The names in a folder; none when it is missing. */
  list(folder: string): Promise<readonly string[]>;
  makeFolder(path: string): Promise<void>;
  /** Opens a file. Returns undefined if it is missing. */
  open(path: string): Promise<VolumeFile | undefined>;
  /** Creates an empty file, replacing any other. Its name is durable. */
  create(path: string): Promise<VolumeFile>;
  /** Gives the file this content, durably. A crash leaves the old content or the new one. */
  replace(path: string, parts: readonly Bytes[]): Promise<void>;
  /** Gives a file a second name, which need not survive a crash. */
  link(from: string, to: string): Promise<void>;
  /** Removes a file, or a folder with all that is in it. */
  remove(path: string): Promise<void>;
  /** Opens the table in the folder `path`. `create` makes a missing one, which is a Fault otherwise. */
  table(path: string, options: { readonly create: boolean; readonly isSmall: boolean }): Promise<Table>;
}

/** A position in the WAL of one generation, between two commits. */
export type WalPosition = { readonly segment: number; readonly offset: number };

/** What the ledger needs of a generation's folder to keep its Merkle index there. */
export interface GenerationFolder {
  readonly volume: Volume;
  readonly path: string;
  /** Whether a table of a Raft member is too damaged to accept rows. */
  readonly isDamaged: boolean;
  /** The position after the last commit. */
  position(): WalPosition;
  /** The replicated entries that were written since `from`, commit by commit. Undefined when the WAL no longer reaches back. */
  changesSince(from: WalPosition): AsyncIterable<readonly Write[]> | undefined;
  /**
   * Makes the commits so far durable. Call it before storing anything that is derived from them. After NoFreeSpace they are
   * durable, but the derived data must still wait.
   */
  sync(): Promise<void>;
  /** Makes the next commit begin a new WAL segment. */
  rotate(): Promise<void>;
  /** Retains the WAL from `from` on. Replaces any earlier call. */
  retain(from: WalPosition): void;
  /** Whether `bytes` more can be written without using the disk's reserve. */
  hasFreeSpace(bytes: number): Promise<boolean>;
  /** Like `Table.link`, for the table with the replicated entries. Call it between two commits. */
  linkData(path: string): Promise<readonly FileSize[]>;
  /** Links both tables and the WAL into the folder `path`, while commits go on. They open with every commit before the call. */
  linkAll(path: string): Promise<readonly FileSource[]>;
}

export interface GenerationFolders {
  readonly volume: Volume;
  /** The open generations. */
  list(): readonly number[];
  isOpen(generation: number): boolean;
  /** As `GenerationFolder.hasFreeSpace`. True while no generation is open. */
  hasFreeSpace(bytes: number): Promise<boolean>;
  /** Checks the free space for a commit of `bytes`, and rejects as that commit would. */
  checkFreeSpace(generation: number, bytes: number, need: SpacePriority): Promise<void>;
  /** As `GenerationFolder.sync`. */
  sync(generation: number): Promise<void>;
  /** Returns the folder of a generation that has had a commit. */
  of(generation: number): GenerationFolder;
  /** Opens a new generation whose folder has the table that was received from a DR primary. */
  openReceived(generation: number): Promise<void>;
  /** Opens a new generation whose folder has a copy of all files of another Raft member's generation. */
  openCopied(generation: number): Promise<void>;
  /** Closes a Raft member's damaged generation and continues with an empty one. See `MemberStore.setAside`. */
  setAside(): Promise<void>;
  /** Deletes a generation whole. */
  drop(generation: number): Promise<void>;
  /** Deletes every generation, durably. */
  dropAll(): Promise<void>;
}
