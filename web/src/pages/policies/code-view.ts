/**
 * CodeMirror in a shadow root. There its styles go into an adopted style sheet; in the document they would need a `style`
 * element, which the content security policy forbids. Tab is not bound, so it leaves the editor.
 */
import { defaultKeymap, history, historyKeymap } from '@codemirror/commands';
import { bracketMatching, HighlightStyle, StreamLanguage, syntaxHighlighting } from '@codemirror/language';
import { Compartment, EditorState, type Extension, RangeSet } from '@codemirror/state';
import { Decoration, EditorView, GutterMarker, gutterLineClass, keymap, lineNumbers } from '@codemirror/view';
import { tags } from '@lezer/highlight';

const theme = EditorView.theme({
  '&.cm-focused': { outline: 'none' },
  '.cm-scroller': { fontFamily: 'inherit', lineHeight: 'inherit' },
  '.cm-content': { padding: '0.5rem 0', caretColor: 'var(--text)' },
  '.cm-content[contenteditable=true]': { minHeight: '14rem' },
  '.cm-line': { padding: '0 0.75rem' },
  '.cm-gutters': { background: 'var(--sunken)', color: 'var(--muted)', border: 'none' },
  '.cm-lineNumbers .cm-gutterElement': { padding: '0 0.625rem' },
  '.cm-line.wrong': { background: 'var(--danger-soft)' },
  '.cm-gutterElement.wrong': { background: 'var(--danger-fill)', color: 'var(--on-danger)' },
  '&.cm-focused .cm-matchingBracket': { background: 'var(--pill)' },
});

class WrongNumber extends GutterMarker {
  override elementClass = 'wrong';
}

/**
 * Replaces selected text through CodeMirror instead of the browser. Chromium would keep the color of the replaced text in a
 * `style` attribute, which the content security policy forbids.
 */
const replaceSelection = EditorView.domEventHandlers({
  beforeinput(event, view) {
    const { inputType, data } = event;
    if (inputType !== 'insertText' || data === null) return false;
    // The editor learns of a selection a moment after the browser.
    const selection = view.state.selection.main.empty ? browserSelection(view) : undefined;
    if (selection !== undefined) view.dispatch({ selection });
    if (view.state.selection.main.empty) return false;
    view.dispatch(view.state.replaceSelection(data), { userEvent: 'input.type', scrollIntoView: true });
    return true;
  },
});

/** Returns the browser's current selection in the editor. Only Chromium gives a shadow root its own selection. */
function browserSelection(view: EditorView): { anchor: number; head: number } | undefined {
  const root: DocumentOrShadowRoot & Partial<Pick<Document, 'getSelection'>> = view.root;
  const selection = root.getSelection?.();
  if (!selection?.anchorNode || !selection.focusNode) return undefined;
  const anchor = view.posAtDOM(selection.anchorNode, selection.anchorOffset);
  const head = view.posAtDOM(selection.focusNode, selection.focusOffset);
  return anchor === head ? undefined : { anchor, head };
}

const refusal = new Compartment();

/** Creates the editor in `host`. Without `onChange` it is read-only. */
export function openView(
  host: HTMLElement,
  label: string,
  text: string,
  onChange?: (text: string) => void,
): EditorView {
  const root = host.shadowRoot ?? host.attachShadow({ mode: 'open' });
  const mode: Extension =
    onChange === undefined
      ? [EditorState.readOnly.of(true), EditorView.editable.of(false)]
      : [
          history(),
          replaceSelection,
          bracketMatching(),
          keymap.of([...defaultKeymap, ...historyKeymap]),
          EditorView.updateListener.of(({ docChanged, state }) => {
            if (docChanged) onChange(state.doc.toString());
          }),
        ];
  const named = EditorView.contentAttributes.of({ 'aria-label': label, tabindex: '0' });
  return new EditorView({
    root,
    parent: root,
    doc: text,
    extensions: [mode, named, lineNumbers(), EditorView.lineWrapping, policySyntax, theme, refusal.of([])],
  });
}

/** Marks the text as rejected by the server, and moves the cursor to `line` (from 1) when it is known. */
export function showRefusal(view: EditorView, line: number | undefined): void {
  const invalid = EditorView.contentAttributes.of({ 'aria-invalid': 'true' });
  view.focus();
  if (line === undefined) {
    view.dispatch({ effects: refusal.reconfigure(invalid) });
    return;
  }
  const { doc } = view.state;
  const { from } = doc.line(Math.min(line, doc.lines));
  // The marks are positions in this text, so they end with its first change.
  const marks = [
    EditorView.decorations.compute(['doc'], (state) =>
      state.doc === doc ? Decoration.set(Decoration.line({ class: 'wrong' }).range(from)) : Decoration.none,
    ),
    gutterLineClass.compute(['doc'], (state) =>
      state.doc === doc ? RangeSet.of(new WrongNumber().range(from)) : RangeSet.empty,
    ),
  ];
  view.dispatch({
    effects: refusal.reconfigure([invalid, marks]),
    selection: { anchor: from },
    scrollIntoView: true,
  });
}

export function clearRefusal(view: EditorView): void {
  view.dispatch({ effects: refusal.reconfigure([]) });
}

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

/** Highlighting of policies. JSON needs no grammar of its own: its tokens are among HCL's. Only the server parses. */
const policySyntax: Extension = [language, syntaxHighlighting(colors)];
