/** Positions in configuration files, and the errors and warnings that are found while reading them. */
import { withInvisibleNamed } from '@holdfast/api/invisible';
import type { HclPosition } from '@holdfast/core/base/hcl/ast';

export type SourcePosition = { readonly file: string; readonly line: number; readonly column: number };

/** A setting's value, with the position at which it was written. */
export type Positioned<T> = { readonly value: T; readonly place: SourcePosition };

/** Formats a position as `config.hcl:3:7`. */
export function positionText(place: SourcePosition): string {
  return `${place.file}:${place.line}:${place.column}`;
}

export function sourcePosition(file: string, position: HclPosition): SourcePosition {
  return { file, line: position.line, column: position.column };
}

/** Stops the start. `problems` are all mistakes that were found, each with its position. */
export class ConfigError extends Error {
  override readonly name = 'ConfigError';
  readonly problems: readonly string[];
  constructor(problems: readonly string[]) {
    super(withInvisibleNamed(problems.join('\n')));
    this.problems = problems.map(withInvisibleNamed);
  }
}

/** Collects errors and warnings while a configuration is read, so that the operator sees every mistake at once. */
export class Findings {
  readonly #problems: { readonly place: SourcePosition | undefined; readonly text: string }[] = [];
  readonly #warnings: string[] = [];
  readonly #unobeyed: string[] = [];
  readonly #needless = new Set<string>();

  /** Records a mistake, which stops the start. */
  problem(place: SourcePosition | undefined, message: string): void {
    this.#problems.push({ place, text: located(place, message) });
  }

  /** Records a mistake without a position: something is missing, or a flag or environment variable is wrong. */
  generalProblem(message: string): void {
    this.problem(undefined, message);
  }

  warning(place: SourcePosition, message: string): void {
    this.#warnings.push(located(place, message));
  }

  /**
   * Records a setting that is valid, but lacks something on this host now, such as the file of a secret. A new node refuses to
   * start with it. An initialized one only warns, because it may have to serve in a disaster.
   */
  unavailable(place: SourcePosition | undefined, message: string): void {
    const text = located(place, message);
    this.#warnings.push(text);
    this.#unobeyed.push(text);
  }

  /** Records a setting or variable of Vault Enterprise that is not needed here. All of them share one note. */
  needless(name: string): void {
    this.#needless.add(name);
  }

  get note(): string | undefined {
    if (this.#needless.size === 0) return undefined;
    return `these settings of Vault Enterprise are not needed and have no effect: ${[...this.#needless].join(', ')}`;
  }

  /** The messages of all settings that are `unavailable`. */
  get unobeyed(): readonly string[] {
    return this.#unobeyed.map(withInvisibleNamed);
  }

  /** Whether there is any problem so far. */
  get any(): boolean {
    return this.#problems.length > 0;
  }

  get warnings(): readonly string[] {
    return this.#warnings.map(withInvisibleNamed);
  }

  /** Throws ConfigError if there was any problem. The problems are sorted by file and position. */
  stopOnProblems(): void {
    if (this.#problems.length === 0) return;
    const files = [...new Set(this.#problems.map(({ place }) => place?.file))];
    const sorted = this.#problems.toSorted(
      ({ place: a }, { place: b }) =>
        files.indexOf(a?.file) - files.indexOf(b?.file) ||
        (a && b ? a.line - b.line || a.column - b.column : 0),
    );
    throw new ConfigError(sorted.map(({ text }) => text));
  }
}

function located(place: SourcePosition | undefined, message: string): string {
  return place === undefined ? message : `${positionText(place)}: ${message}`;
}
