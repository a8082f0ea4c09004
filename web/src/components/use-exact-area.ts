import { type ClipboardEvent, type TextareaHTMLAttributes, useRef } from 'react';
import { edited, selected, spliced, withLf } from './line-ends.ts';

/** Earlier values that are remembered, because the browser's undo restores text without its CRs. */
const UNDO_STEPS_MAX = 200;

/** Returns the props for a text area that preserves every character that the user did not edit, such as CRLF line endings. */
export function useExactArea(
  value: string,
  onChange: (value: string) => void,
): Pick<TextareaHTMLAttributes<HTMLTextAreaElement>, 'value' | 'onChange' | 'onPaste' | 'onCopy' | 'onCut'> {
  const earlier = useRef<readonly string[]>([]);
  // The browser would copy the dots of a masked value.
  const copy = (event: ClipboardEvent<HTMLTextAreaElement>): void => {
    const { selectionStart: start, selectionEnd: end } = event.currentTarget;
    if (start === end) return;
    event.preventDefault();
    event.clipboardData.setData('text/plain', selected(value, start, end));
    // Delete through the browser instead of setting the value, so that the user can undo the cut.
    if (event.type === 'cut') document.execCommand('delete');
  };
  return {
    onCopy: copy,
    onCut: copy,
    value: withLf(value),
    onChange: ({ target, nativeEvent }) => {
      const isUndo = nativeEvent instanceof InputEvent && nativeEvent.inputType.startsWith('history');
      const restored = isUndo ? earlier.current.findLast((old) => withLf(old) === target.value) : undefined;
      if (value.includes('\r')) earlier.current = [...earlier.current, value].slice(-UNDO_STEPS_MAX);
      onChange(restored ?? edited(value, target.value, target.selectionEnd));
    },
    onPaste: (event) => {
      const text = event.clipboardData.getData('text/plain');
      if (event.isDefaultPrevented() || text === '' || !/[\r\0]/.test(value + text)) return;
      event.preventDefault();
      const { selectionStart: start, selectionEnd: end } = event.currentTarget;
      event.currentTarget.setRangeText(withLf(text), start, end, 'end');
      onChange(spliced(value, start, end, text));
    },
  };
}
