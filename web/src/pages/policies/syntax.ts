/** Highlighting of policies. JSON needs no grammar of its own: its tokens are among HCL's. Only the server parses. */
import { HighlightStyle, StreamLanguage, syntaxHighlighting } from '@codemirror/language';
import type { Extension } from '@codemirror/state';
import { tags } from '@lezer/highlight';

/** The first that matches names the token. */
const TOKENS: readonly (readonly [RegExp, string])[] = [
  [/^(?:#|\/\/).*/, 'comment'],
  [/^(?:path\b|"path"(?=\s*:))/, 'keyword'],
  [/^"(?:deny|sudo)"/, 'atom'],
  [/^"(?:[^"\\]|\\.)*"(?=\s*[:=])/, 'propertyName'],
  [/^"(?:[^"\\]|\\.)*"?/, 'string'],
  [/^(?:-?\d[\w.]*|(?:true|false|null)\b)/, 'number'],
  [/^[A-Za-z_][\w-]*/, 'propertyName'],
];

const language = StreamLanguage.define({
  startState: () => ({ inComment: false }),
  token(stream, state) {
    if (state.inComment || stream.match('/*')) {
      state.inComment = !stream.match(/^.*?\*\//);
      if (state.inComment) stream.skipToEnd();
      return 'comment';
    }
    const token = TOKENS.find(([pattern]) => stream.match(pattern))?.[1];
    if (token === undefined) stream.next();
    return token ?? null;
  },
  languageData: { commentTokens: { line: '#' } },
});

const colors = HighlightStyle.define([
  { tag: tags.comment, color: 'var(--muted)', fontStyle: 'italic' },
  { tag: tags.keyword, color: 'var(--info)', fontWeight: '600' },
  { tag: tags.propertyName, color: 'var(--info)' },
  { tag: tags.string, color: 'var(--success)' },
  { tag: tags.number, color: 'var(--warning)' },
  { tag: tags.atom, color: 'var(--danger)', fontWeight: '600' },
]);

export const policySyntax: Extension = [language, syntaxHighlighting(colors)];
