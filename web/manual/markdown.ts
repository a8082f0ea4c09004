/** How Markdown becomes HTML. Nothing in a page is markup or a template, and the result has no inline style. */
import type { Markdown, Token } from '@11ty/eleventy';
import { pairedShortcode } from '@11ty/eleventy-plugin-syntaxhighlight';
import { outline } from './outline.ts';
import type { Section } from './search/content.ts';
import { siteLink } from './sources.ts';

/** Prism's names. The plugin does not escape code in a language that it does not know, so it gets only these. */
const LANGUAGES = new Map([
  ...['go', 'hcl', 'js', 'json', 'python', 'sql', 'yaml'].map((name) => [name, name] as const),
  ['sh', 'bash'],
  ['terraform', 'hcl'],
]);

const UNBROKEN_LENGTH_MAX = 20;

export function escaped(text: string): string {
  return text.replace(/[&<>"]/g, (character) => `&#${character.charCodeAt(0)};`);
}

/** Each page that `markdown` renders from now on leaves its sections in `outlines`. */
export function configureMarkdown(markdown: Markdown, outlines: Map<string, readonly Section[]>): void {
  markdown.set({ html: false });
  markdown.core.ruler.push('manual', ({ tokens, env }) => {
    outlines.set(env.permalink, outline(tokens));
    tokens.forEach(adapt);
  });
  const { rules } = markdown.renderer;
  rules['fence'] = (tokens, at) => codeBlock(tokens[at]?.content ?? '', tokens[at]?.info ?? '');
  rules['code_inline'] = (tokens, at) => inlineCode(tokens[at]?.content ?? '');
  rules['table_open'] = () => '<div class="table" tabindex="0"><table>';
  rules['table_close'] = () => '</table></div>\n';
  rules['heading_close'] = (tokens, at) => {
    const open = tokens[at - 2];
    if (open?.tag === 'h1') return '</h1>\n';
    return `<a class="anchor" href="#${open?.attrGet('id')}" aria-label="Link to this section"></a></${open?.tag}>\n`;
  };
}

function adapt(token: Token, at: number, tokens: readonly Token[]): void {
  const alignment = token.attrGet('style')?.replace('text-align:', '');
  if (alignment !== undefined) token.attrs = [['class', alignment]];
  if (token.type === 'link_open') token.attrSet('href', siteLink(token.attrGet('href') ?? ''));
  if (token.type === 'blockquote_open' && tokens[at + 2]?.content.startsWith('**Warning')) {
    token.attrSet('class', 'warning');
  }
  token.children?.forEach(adapt);
}

/** A flag must not break after its dash, and a long name must be able to break, or it would squeeze a table's other columns. */
function inlineCode(code: string): string {
  if (code.length <= UNBROKEN_LENGTH_MAX) return `<code class="unbroken">${escaped(code)}</code>`;
  return `<code>${escaped(code).replace(/[_/](?=\w)/g, '$&<wbr>')}</code>`;
}

function codeBlock(content: string, info: string): string {
  // With its last line break, a pasted command would run before the reader has edited it.
  const code = content.trimEnd();
  const language = LANGUAGES.get(info);
  const block =
    language === undefined
      ? `<pre tabindex="0"><code>${escaped(code)}</code></pre>`
      : pairedShortcode(code, language, '', {
          trim: false,
          lineSeparator: '\n',
          preAttributes: { tabindex: '0' },
        });
  return `<div class="code${info === 'text' ? ' output' : ''}">${block}</div>\n`;
}
