/**
 * Declares the layout of a frame once. Its writer, its reader and its type all follow from that, so they cannot disagree.
 * Fields are on the wire in the order in which they are declared.
 */
import type { Bytes } from '../../../base/bytes.ts';
import { FRAME_KEY_BYTES_MAX } from '../../../base/limits.ts';
import { type FrameReader, type FrameWriter, MalformedFrame } from './wire.ts';

export type Field<T> = {
  write(to: FrameWriter, value: T): void;
  /** Throws MalformedFrame. */
  read(from: FrameReader): T;
};

export type FrameFormat<F> = Field<F> & { readonly kind: string; readonly number: number };

/** The value type of a field or a frame. */
export type Of<F extends Field<unknown>> = ReturnType<F['read']>;

type Appended = { readonly isAppended: true };
type Layout = { readonly [name: string]: Field<unknown> };
type Struct<L extends Layout> = { readonly [N in keyof L as L[N] extends Appended ? never : N]: Of<L[N]> } & {
  readonly [N in keyof L as L[N] extends Appended ? N : never]?: Of<L[N]>;
};

export const number: Field<number> = {
  write: (to, value) => to.number(value),
  read: (from) => from.number(),
};
export const signed: Field<number> = {
  write: (to, value) => to.signed(value),
  read: (from) => from.signed(),
};
export const flag: Field<boolean> = { write: (to, value) => to.flag(value), read: (from) => from.flag() };
export const bytes: Field<Bytes> = { write: (to, value) => to.bytes(value), read: (from) => from.bytes() };
export const hash: Field<string> = { write: (to, value) => to.hash(value), read: (from) => from.hash() };
export const text = textUpTo();
export const key = textUpTo(FRAME_KEY_BYTES_MAX);
/** A number whose fraction is dropped. */
export const whole = mapped(number, Math.trunc, Math.trunc);

export function textUpTo(bytesMax?: number): Field<string> {
  return { write: (to, value) => to.text(value), read: (from) => from.text(bytesMax) };
}

/** Text for terminals and logs: control characters are removed, and it is truncated to `lengthMax`. */
export function shown(lengthMax?: number): Field<string> {
  const truncated = (value: string) => value.slice(0, lengthMax);
  return mapped(text, truncated, (sent) => truncated(sent.replace(/\p{C}/gu, '')));
}

/** Sent as its position in `values`. */
export function oneOf<const T>(what: string, values: readonly T[]): Field<T> {
  const read = (at: number) => values[at] ?? malformed(`unknown ${what}`);
  return mapped<number, T>(number, (value) => values.indexOf(value), read);
}

export function list<T>(max: number, item: Field<T>): Field<readonly T[]> {
  return {
    write: (to, items) => to.list(items, (one) => item.write(to, one)),
    read: (from) => from.list(max, () => item.read(from)),
  };
}

/** A flag, and the value if it is set. */
export function optional<T>(field: Field<T>): Field<T | undefined> {
  return {
    write: (to, value) => (value === undefined ? to.flag(false) : field.write(to.flag(true), value)),
    read: (from) => (from.flag() ? field.read(from) : undefined),
  };
}

/** A trailing field that an earlier release does not send. If it is missing, it reads as `fallback`. */
export function defaulted<T>(field: Field<T>, fallback: NoInfer<T>): Field<T> {
  return { write: field.write, read: (from) => (from.more ? field.read(from) : fallback) };
}

/**
 * An optional trailing field. It reads as undefined if an earlier release did not send it, or if it is `none`. An undefined value
 * is sent as `none`.
 */
export function appended<T>(
  field: Field<T>,
  none: NoInfer<T>,
  isNone: (value: T) => boolean = (value) => value === none,
): Field<T | undefined> & Appended {
  const read = (sent: T) => (isNone(sent) ? undefined : sent);
  return {
    ...defaulted(
      mapped(field, (value) => value ?? none, read),
      undefined,
    ),
    isAppended: true,
  };
}

/** A field that is converted with `write` before it is encoded, and with `read` after it is decoded. */
export function mapped<Sent, T>(
  field: Field<Sent>,
  write: (value: T) => Sent,
  read: (sent: Sent) => T,
): Field<T> {
  return { write: (to, value) => field.write(to, write(value)), read: (from) => read(field.read(from)) };
}

/** A field whose decoded value must satisfy `isValid`. Otherwise it throws MalformedFrame with the message `otherwise`. */
export function checked<T>(field: Field<T>, isValid: (value: T) => boolean, otherwise: string): Field<T> {
  const read = (sent: T) => (isValid(sent) ? sent : malformed(otherwise));
  return mapped(field, (value) => value, read);
}

export function struct<L extends Layout>(layout: L): Field<Struct<L>> {
  const fields = Object.entries(layout).map(([name, field]) => ({ name, field }));
  return {
    write(to, value: Record<string, unknown>) {
      for (const { name, field } of fields) field.write(to, value[name]);
    },
    read(from) {
      const value: Record<string, unknown> = {};
      for (const { name, field } of fields) {
        const read = field.read(from);
        if (read !== undefined || !('isAppended' in field)) value[name] = read;
      }
      // Every name of the layout was read by its own field.
      return value as Struct<L>;
    },
  };
}

export function frame<const K extends string, L extends Layout>(
  frameNumber: number,
  kind: K,
  layout: L,
): FrameFormat<{ readonly kind: K } & Struct<L>> {
  const { write, read } = struct(layout);
  return { kind, number: frameNumber, write, read: (from) => ({ kind, ...read(from) }) };
}

function malformed(reason: string): never {
  throw new MalformedFrame(reason);
}
