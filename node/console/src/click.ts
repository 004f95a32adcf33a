// Guards the buttons whose meaning changes with a click, such as Run, which becomes Cancel.

/** Returns a listener that ignores the second click of a double click. */
export function singleClick(act: () => unknown): (event: MouseEvent) => void {
  return (event) => {
    if (event.detail <= 1) act();
  };
}
