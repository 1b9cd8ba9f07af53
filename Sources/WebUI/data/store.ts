import { useSyncExternalStore } from "react";

/** A value outside of any view. */
export class Store<Value> {
  private listeners = new Set<() => void>();

  constructor(public value: Value) {}

  set(value: Value): void {
    if (value === this.value) return;
    this.value = value;
    for (const listener of [...this.listeners]) listener();
  }

  subscribe = (listener: () => void): (() => void) => {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  };
}

export function useStore<Value>(store: Store<Value>): Value {
  return useSyncExternalStore(store.subscribe, () => store.value);
}

/** A text that the browser keeps, and shares between its tabs. */
export function remembered(name: string, usual = ""): Store<string> {
  const key = `proconsul.${name}`;
  const store = new Store(usual);
  try {
    const read = () => store.set(localStorage.getItem(key) ?? usual);
    read();
    store.subscribe(() =>
      store.value === usual ? localStorage.removeItem(key) : localStorage.setItem(key, store.value),
    );
    addEventListener("storage", read);
  } catch {
    // Without storage it lasts as long as the page.
  }
  return store;
}
