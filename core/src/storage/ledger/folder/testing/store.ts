/** The embedded store on a volume in memory. */
import { memoryEngine } from '../../../engine/memory.ts';
import { memoryVolume, type VolumeDisk } from '../../../engine/testing/memory-volume.ts';
import { convertStore } from '../conversion.ts';
import { FolderEngine, type FolderEnv } from '../engine.ts';

export async function openFolderEngine(
  disk: VolumeDisk,
  env: FolderEnv,
  options: Parameters<typeof memoryVolume>[1] & { readonly type?: string } = {},
): Promise<FolderEngine> {
  const root = memoryEngine(options.type ?? 'file', disk.root);
  const volume = memoryVolume(disk, options);
  await convertStore(root, volume, env);
  return FolderEngine.open(root, volume, env);
}
