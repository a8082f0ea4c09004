/** Every folder on the way to `path`, from the top: '', `a/`, `a/b/`. */
export function foldersAbove(path: string): readonly string[] {
  const folders = [''];
  for (let slash = path.indexOf('/'); slash >= 0; slash = path.indexOf('/', slash + 1))
    folders.push(path.slice(0, slash + 1));
  return folders;
}
