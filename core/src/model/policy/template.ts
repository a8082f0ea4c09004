/** `{{identity.…}}` in the paths of a policy. */
import type { StepMeter } from '../../base/step-meter.ts';

export type TemplateAlias = {
  readonly id: string;
  readonly mountAccessor: string;
  readonly name: string;
  readonly metadata: Readonly<Record<string, string>>;
  readonly customMetadata: Readonly<Record<string, string>>;
};

/** The entity behind a token and the groups it is in, directly or through other groups. */
export type TemplateIdentity = {
  readonly entity: {
    readonly id: string;
    readonly name: string;
    readonly metadata: Readonly<Record<string, string>>;
    readonly aliases: readonly TemplateAlias[];
  };
  readonly groups: readonly {
    readonly id: string;
    readonly name: string;
    readonly metadata: Readonly<Record<string, string>>;
    /** The group is in another namespace than the template. Only its ID selects it, as in Vault. */
    readonly isForeign?: true;
  }[];
};

/** Alternating literal text and directives. */
export type Template = readonly { readonly kind: 'text' | 'directive'; readonly text: string }[];

/** The parts of `path`, or undefined when its braces do not balance. */
export function parseTemplate(path: string): Template | undefined {
  const [first = '', ...rest] = path.split('{{');
  if (first.includes('}}')) return undefined;
  const parts: { kind: 'text' | 'directive'; text: string }[] = [{ kind: 'text', text: first }];
  for (const piece of rest) {
    const [directive = '', after, ...more] = piece.split('}}');
    if (after === undefined || more.length > 0) return undefined;
    parts.push({ kind: 'directive', text: directive.trim() }, { kind: 'text', text: after });
  }
  return parts;
}

/** The path that `parseTemplate` read. */
export function templateText(template: Template): string {
  return template.map(({ kind, text }) => (kind === 'text' ? text : `{{${text}}}`)).join('');
}

export type Rendered = {
  readonly path: string;
  /** What the directives gave. The caller checks them for the wildcards and separators of its own syntax. */
  readonly values: readonly string[];
};

/** Steps for finding the value of a directive, besides its length. */
const DIRECTIVE_STEPS = 16;

/**
 * `template` with the identity's values. Undefined when a value is missing, or empty unless it `allowsEmpty`. Each character of a
 * value costs a step, which also bounds the memory of a template that repeats it.
 */
export function renderTemplate(
  template: Template,
  identity: TemplateIdentity | undefined,
  spend: StepMeter,
  allowsEmpty = false,
): Rendered | undefined {
  let path = '';
  const values: string[] = [];
  for (const part of template) {
    if (part.kind === 'text') {
      path += part.text;
      continue;
    }
    const value = identity === undefined ? undefined : directiveValue(part.text, identity, spend);
    if (value === undefined || (value === '' && !allowsEmpty)) return undefined;
    spend(value.length);
    values.push(value);
    path += value;
  }
  return { path, values };
}

function directiveValue(directive: string, identity: TemplateIdentity, spend: StepMeter): string | undefined {
  spend(DIRECTIVE_STEPS + directive.length + identity.entity.aliases.length);
  const [root, kind, ...rest] = directive.split('.');
  if (root !== 'identity') return undefined;
  if (kind === 'entity') return entityValue(rest, identity.entity);
  if (kind === 'groups') return groupValue(rest, identity.groups, spend);
  return undefined;
}

function entityValue(selector: readonly string[], entity: TemplateIdentity['entity']): string | undefined {
  const [name, ...rest] = selector;
  if (name === 'aliases') {
    const [accessor, ...field] = rest;
    const alias = entity.aliases.find((candidate) => candidate.mountAccessor === accessor);
    if (alias === undefined) return undefined;
    if (field[0] === 'custom_metadata') return metadataValue(alias.customMetadata, field.slice(1));
    return fieldValue(alias, field);
  }
  return fieldValue(entity, selector);
}

/** `ids.<id>.name`, `names.<name>.metadata.<key>`; the name of a group may itself hold dots. */
function groupValue(
  selector: readonly string[],
  groups: TemplateIdentity['groups'],
  spend: StepMeter,
): string | undefined {
  const [by, ...rest] = selector;
  if (by !== 'ids' && by !== 'names') return undefined;
  const text = rest.join('.');
  spend(groups.length >> 2);
  for (const group of groups) {
    const key = by === 'ids' ? group.id : group.isForeign ? '' : group.name;
    if (key === '' || text[key.length] !== '.') continue;
    spend(key.length >> 5);
    if (!text.startsWith(key)) continue;
    spend(text.length);
    const value = fieldValue(group, text.slice(key.length + 1).split('.'));
    // Otherwise it may be the name of another group, which continues after this dot.
    if (value !== undefined) return value;
  }
  return undefined;
}

function fieldValue(
  holder: { readonly id: string; readonly name: string; readonly metadata: Readonly<Record<string, string>> },
  selector: readonly string[],
): string | undefined {
  const [name, ...key] = selector;
  if (name === 'metadata') return metadataValue(holder.metadata, key);
  if (key.length > 0) return undefined;
  return name === 'id' ? holder.id : name === 'name' ? holder.name : undefined;
}

/** Keys may hold dots. */
function metadataValue(
  metadata: Readonly<Record<string, string>>,
  key: readonly string[],
): string | undefined {
  const name = key.join('.');
  return Object.hasOwn(metadata, name) ? metadata[name] : undefined;
}
