import { computed, signal } from '@preact/signals';
import type { VNode } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { type Kids, h } from './h';
import { route } from './router';
import { t } from './words';

// What floats above a page: dialogs, menus, notes at its foot, and the tooltip.

type Open = { key: number; title: string; draw: (close: () => void) => Kids; class?: string };
const dialogs = signal<Open[]>([]);
let count = 0;

// dialog opens a dialog. Its content is a component, so it may ask, wait and change.
export function dialog(title: string, draw: (close: () => void) => Kids, cls?: string) {
  dialogs.value = [...dialogs.peek(), { key: ++count, title, draw, class: cls }];
}

export const dialogOpen = () => dialogs.peek().length > 0;

// A dialog belongs to the page that opened it.
const closeDialogs = () => {
  dialogs.value = [];
};
addEventListener('popstate', closeDialogs);
computed(() => route.value.path.join('/')).subscribe(closeDialogs);

// submitOnEnter presses a dialog's primary button when Enter is pressed in a text field, as in a form. Enter keeps
// its own meaning in a list of suggestions and in an input method, and a key held since the dialog opened is ignored.
function submitOnEnter(ev: KeyboardEvent) {
  const field = ev.target;
  if (ev.key !== 'Enter' || ev.repeat || ev.isComposing || ev.keyCode === 229) return;
  if (!(field instanceof HTMLInputElement) || field.type !== 'text' || field.form || field.list) return;
  ev.preventDefault(); // the key must not reach the button that regains focus
  (ev.currentTarget as Element).querySelector<HTMLElement>('.dialog-foot .primary')?.click();
}

function Dialog({ open }: { open: Open }) {
  const ref = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const before = document.activeElement as HTMLElement | null;
    ref.current!.showModal();
    return () => before?.focus?.({ preventScroll: true });
  }, []);
  const gone = () => {
    dialogs.value = dialogs.peek().filter(d => d !== open);
  };
  const close = () => ref.current?.close();
  return h(
    'dialog',
    {
      ref,
      class: open.class,
      'aria-label': open.title,
      onclose: gone,
      onkeydown: submitOnEnter,
      onclick: (ev: Event) => {
        if (ev.target === ref.current && open.class) close(); // a click beside the palette closes it; a form is not lost that way
      },
    },
    !open.class && h('div.dialog-head', h('h2', open.title)),
    open.draw(close),
  );
}

export const dialogBody = (...kids: Kids[]) => h('div.dialog-body', kids);
export const dialogFoot = (...kids: Kids[]) => h('div.dialog-foot', kids);

type Menu = { key: number; anchor: Element; items: () => Kids };
const menu = signal<Menu | null>(null);

// openMenu shows a menu below what was pressed. The browser closes it with Escape and with a click elsewhere.
export function openMenu(anchor: EventTarget | null, items: () => Kids) {
  menu.value = { key: ++count, anchor: anchor as Element, items };
}

function MenuBox({ open }: { open: Menu }) {
  const ref = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const box = ref.current!;
    box.showPopover();
    const a = open.anchor.getBoundingClientRect();
    const below = a.bottom + 6 + box.offsetHeight < innerHeight || a.top < innerHeight / 2;
    box.style.left = `${Math.max(8, Math.min(a.left, innerWidth - box.offsetWidth - 12))}px`;
    box.style.top = `${below ? a.bottom + 6 : Math.max(8, a.top - box.offsetHeight - 6)}px`;
    box.querySelector<HTMLElement>('button, a')?.focus({ preventScroll: true });
  }, []);
  const keys = (ev: KeyboardEvent) => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[ev.key];
    if (!step) return;
    ev.preventDefault();
    const all = [...ref.current!.querySelectorAll<HTMLElement>('button, a')];
    all[(all.indexOf(document.activeElement as HTMLElement) + step + all.length) % all.length]?.focus();
  };
  return h(
    'div.menu',
    {
      ref,
      popover: 'auto',
      role: 'menu',
      onkeydown: keys,
      onclick: () => ref.current?.hidePopover(),
      ontoggle: (ev: ToggleEvent) => {
        if (ev.newState === 'closed' && menu.peek() === open) menu.value = null;
      },
    },
    open.items(),
  );
}

type Note = { key: number; text: Kids; act?: { text: string; run: () => void } };
const notes = signal<Note[]>([]);

// toast says shortly what has happened, with a next step beside it if there is one.
export function toast(text: Kids, act?: Note['act']) {
  const note = { key: ++count, text, act };
  notes.value = [...notes.peek().slice(-2), note];
  setTimeout(() => drop(note), act ? 9000 : 5000);
}
const drop = (note: Note) => {
  notes.value = notes.peek().filter(n => n !== note);
};

export function Floats(): VNode {
  return h(
    'div',
    dialogs.value.map(open => h(Dialog, { key: open.key, open })),
    menu.value && h(MenuBox, { key: menu.value.key, open: menu.value }),
    h(
      'div.toasts',
      { role: 'status', 'aria-live': 'polite' },
      notes.value.map(note =>
        h(
          'div',
          { key: note.key },
          h('span', note.text),
          note.act &&
            h(
              'button',
              {
                type: 'button',
                onclick: () => {
                  drop(note);
                  note.act!.run();
                },
              },
              note.act.text,
            ),
        ),
      ),
    ),
    h('div.tip', { id: 'tip', role: 'tooltip', hidden: true }),
  );
}

// One tooltip serves everything that has data-tip; it also shows on focus, and Escape hides it.
function showTip(el: Element | null | undefined) {
  const tip = document.getElementById('tip');
  if (!tip) return;
  const text = el?.getAttribute('data-tip');
  tip.hidden = !text;
  if (!el || !text) return;
  tip.textContent = text;
  const r = el.getBoundingClientRect();
  tip.style.left = `${Math.max(8, Math.min(r.left + r.width / 2 - tip.offsetWidth / 2, innerWidth - tip.offsetWidth - 8))}px`;
  tip.style.top = `${r.bottom + tip.offsetHeight + 14 > innerHeight ? r.top - tip.offsetHeight - 7 : r.bottom + 7}px`;
}
const tipOf = (ev: Event) => (ev.target as Element).closest?.('[data-tip]');
addEventListener('pointerover', ev => showTip(tipOf(ev)));
addEventListener('focusin', ev => showTip((ev.target as Element).matches(':focus-visible') ? tipOf(ev) : null));
addEventListener('pointerdown', () => showTip(null));
addEventListener('keydown', ev => {
  if (ev.key === 'Escape') showTip(null);
});

// ask is a dialog with a question and one way to say yes. "Not now" closes it: runs are canceled, dialogs are not.
export function ask(title: string, say: Kids, yes: string, act: () => unknown, danger = false, more?: Kids) {
  dialog(title, close => [
    dialogBody(h('p', say), more),
    dialogFoot(
      h('button.btn.quiet', { type: 'button', onclick: close }, t('Go back')),
      h(
        'button.btn.primary',
        {
          type: 'button',
          class: danger ? 'danger' : '',
          autofocus: true,
          onclick: () => {
            close();
            act();
          },
        },
        yes,
      ),
    ),
  ]);
}
