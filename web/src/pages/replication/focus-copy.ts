/** A ref for what replaces a sent form: the focus goes from the button that is gone to the first that copies. */
export function focusCopy(element: HTMLElement | null): void {
  element?.querySelector<HTMLElement>('.copy button')?.focus();
}
