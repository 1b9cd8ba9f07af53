import { useEffect, useState } from "react";
import { Dialog } from "../parts/Dialog";
import { places } from "./places";
import { go, page } from "./route";

function moveFocus(step: number): void {
  const rows = [...document.querySelectorAll<HTMLElement>("a.row, a.cause")];
  const place = rows.indexOf(document.activeElement as HTMLElement);
  const row = rows[place < 0 ? 0 : place + step];
  row?.focus({ preventScroll: true });
  row?.scrollIntoView({ block: "nearest" });
}

function focusSearch(): void {
  const field = document.querySelector<HTMLElement>("[type=search]");
  if (field) field.focus();
  else go(page("search"));
}

/** The keys of all pages, and the button that lists them. */
export function Keyboard(): JSX.Element {
  const [showsHelp, setShowsHelp] = useState(false);
  useEffect(() => {
    let previous = "";
    const pressed = (event: KeyboardEvent) => {
      const target = event.target as HTMLElement;
      if ((event.ctrlKey || event.metaKey) && event.key === "k") {
        event.preventDefault();
        return go(page("search"));
      }
      if (event.ctrlKey || event.metaKey || event.altKey || document.querySelector("dialog[open]")) return;
      if (target.closest("input, textarea, select, [contenteditable]")) {
        if (event.key === "Escape") target.blur();
        if (target.matches("[type=search]") && ["ArrowDown", "Enter"].includes(event.key)) {
          event.preventDefault();
          moveFocus(1);
        }
        return;
      }
      const place = previous === "g" && places.find(({ key }) => key === event.key);
      previous = event.key;
      if (place) go(page(place.path));
      else if (event.key === "/") focusSearch();
      else if (event.key === "j" || event.key === "k") moveFocus(event.key === "j" ? 1 : -1);
      else if (event.key === "Escape") document.querySelector<HTMLElement>("a.back")?.click();
      else if (event.key === "?") setShowsHelp(true);
      else return;
      event.preventDefault();
    };
    addEventListener("keydown", pressed);
    return () => removeEventListener("keydown", pressed);
  }, []);
  const keys = [
    ["/", "Search this list"],
    ["Ctrl K", "Search everything"],
    ["j k", "Next and previous row"],
    ["Enter", "Open"],
    ["Esc", "Back"],
    ...places.map(({ key, title }) => [`g ${key}`, title]),
  ];
  return (
    <>
      <button className="plain wide-only" onClick={() => setShowsHelp(true)}>
        Shortcuts <kbd>?</kbd>
      </button>
      {showsHelp && (
        <Dialog title="Keyboard shortcuts" close={() => setShowsHelp(false)}>
          <dl className="facts">
            {keys.map(([key, meaning]) => (
              <div key={key}>
                <dt>
                  <kbd>{key}</kbd>
                </dt>
                <dd>{meaning}</dd>
              </div>
            ))}
          </dl>
        </Dialog>
      )}
    </>
  );
}
