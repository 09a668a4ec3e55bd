import { type Signal, useSignal } from '@preact/signals';
import { Problem } from './api';
import { toast } from './floats';
import { type Kids, h, visible } from './h';
import { type Icon, icon } from './icons';
import type { Data } from './live';
import { mark } from './marks';
import { prefs } from './prefs';
import { complaint } from './reasons';
import { homeOf, mount, site, to } from './router';
import { has } from './session';
import { clock, full, now, relative, span } from './time';
import { type Key, t } from './words';

// Small parts that all pages use.

type ButtonOptions = { kind?: string; icon?: Icon; tip?: string; disabled?: boolean; [attribute: string]: unknown };

export const button = (text: Kids, act: (ev: Event) => unknown, { kind = '', icon: name, tip, ...rest }: ButtonOptions = {}) =>
  h('button.btn', { type: 'button', class: kind, onclick: act, 'data-tip': tip, ...rest }, name && icon(name), text);

// input is a field of text that keeps what is written in a signal.
export const input = (value: Signal<string>, attributes: Record<string, unknown> = {}) =>
  h('input', {
    type: 'text',
    autocomplete: 'off',
    ...attributes,
    value: value.value,
    oninput: (ev: Event) => {
      value.value = (ev.target as HTMLInputElement).value;
    },
  });

export const link = (href: string, text: Kids, cls = '') => h('a.link', { href, class: cls }, text);

function write(text: string) {
  navigator.clipboard?.writeText(text).then(
    () => toast(t('Copied')),
    () => toast(t('The browser blocked clipboard access')),
  );
}

export const copy = (text: string, what = t('Copy')) =>
  h('button.copy', { type: 'button', 'aria-label': what, 'data-tip': what, onclick: () => write(text) }, icon('copy', 13));

// When is a moment, relative or absolute as the reader prefers; the other form is its tooltip. It keeps itself right.
export function When({ at, abs }: { at: number; abs?: boolean }) {
  if (!at) return h('span.faint', '–');
  return h(
    'time.num.nowrap',
    { datetime: new Date(at).toISOString(), 'data-tip': full(at) },
    (abs ?? prefs.abs.value) ? clock(at) : relative(at),
  );
}
export const when = (at: number, abs?: boolean) => h(When, { at, abs });

// Since is how long something lasts that has not ended.
export function Since({ from }: { from: number }) {
  return h('span.num.nowrap', { 'data-tip': full(from) }, span(Math.max(0, now.value - from)));
}

// A run's ID begins with its time; its last eight digits tell it apart.
export const short = (id: string) => id.slice(-8);
export const runID = (id: string, linked = true) =>
  h(
    'span.run-id.over',
    linked ? h('a.id', { href: to('runs', id), 'data-tip': id }, short(id)) : h('span.id', { 'data-tip': id }, short(id)),
    copy(id, t('Copy ID')),
  );

export const pageHead = (title: Kids, under: Kids, ...acts: Kids[]) =>
  h('div.page-head', h('div.stack.tight', h('h1', title), under), acts.length > 0 && h('div.row.wrap', acts));

export const facts = (...list: ([Key, Kids] | false | null | undefined | 0 | '')[]) =>
  h(
    'dl.facts',
    list.filter(x => !!x).flatMap(([k, v]) => [h('dt', { key: k }, t(k)), h('dd', { key: `${k}=` }, v)]),
  );

// Skeletons come after 200 ms, never before: what is quick does not flicker.
export const skeleton = () =>
  h(
    'div.stack.loose',
    { 'aria-busy': true },
    h('h1.sr', t('Loading')),
    h('span.skeleton', { style: { width: '38%', height: '30px' } }),
    h('span.skeleton', { style: { width: '60%' } }),
    h('span.skeleton', { style: { height: '132px' } }),
    Array.from({ length: 9 }, (_, i) => h('span.skeleton', { style: { width: `${92 - ((i * 17) % 40)}%` } })),
  );

// pending stands in for a chart or number that has not loaded, so that it does not read as empty or zero.
export const pending = (data: Data<unknown>, size: { width?: string; height?: string } = {}) =>
  data.problem
    ? h('span.faint.small', { 'data-tip': complaint(data.problem) }, t('unavailable'))
    : scanning(data) || h('span.skeleton', { role: 'img', 'aria-label': t('Loading'), style: size });

const scanning = ({ progress: p }: Data<unknown>) =>
  p?.total ? h('p.faint', { role: 'status' }, t('Reading schedules: {n} of at most {m}', { n: p.read ?? 0, m: p.total })) : null;

// waiting is what a page shows as long as it has nothing to show: nothing, a skeleton, or what is wrong.
export function waiting(data: Data<unknown>): Kids {
  if (data.problem instanceof Problem && data.problem.status === 404) return missing();
  if (data.problem) return trouble(data.problem, data.reload);
  return data.slow ? scanning(data) || skeleton() : null;
}

export const missing = () =>
  h(
    'div.empty',
    h('h1', t('Page not found')),
    h('p', t('Check the address. Finished runs are deleted after the retention period.')),
    h('a.btn', { href: homeOf(site) }, t('Go to overview')),
  );

export function trouble(err: Error, again: () => unknown) {
  const refused = err instanceof Problem && err.status === 403;
  return h(
    'div.empty',
    h('h1', refused ? t('Permission denied') : t('Could not load this page')),
    h('p', complaint(err)),
    !refused && button(t('Try again'), again),
  );
}

// failed says in a note that an action did not work, and why.
export const failed = (err: unknown) => toast([h('b', t('Action failed')), ': ', complaint(err)]);

// Snippet shows the same call in Go and over HTTP, to be copied. Users of "escapement serve" get only the latter.
export function Snippet({ go, http: local }: { go: string; http: string }) {
  const http = site ? local.replace(/^[A-Z]+ .*/, line => `${line}${line.includes('?') ? '&' : '?'}site=${encodeURIComponent(site)}`) : local;
  const which = useSignal('Go');
  const text = which.value === 'Go' ? go : http;
  if (has('serve') || !go) return http ? h('div.always.code-box', h('pre.code.wrap', { tabindex: 0 }, http), copy(http)) : null;
  return h(
    'div.stack.tight',
    h(
      'div.row',
      h(
        'div.seg',
        ['Go', 'HTTP'].map(k =>
          h(
            'button',
            {
              type: 'button',
              key: k,
              'aria-pressed': String(k === which.value),
              onclick: () => {
                which.value = k;
              },
            },
            k,
          ),
        ),
      ),
      h('span.always.row', copy(text)),
    ),
    h('pre.code.wrap', { tabindex: 0 }, text),
  );
}
export const snippet = (go: string, http: string) => h('details', h('summary.small', t(has('serve') || !go ? 'Equivalent HTTP request' : 'Equivalent Go and HTTP calls')), h(Snippet, { go, http }));

// runCall is the snippet of a change of one run.
export const runCall = (id: string, go: string, path: string, body: unknown = {}) =>
  snippet(`id, err := scheduler.ParseRunID("${id}")\n\n${go}`, `POST ${mount}api/v1/runs/${id}/${path}\n\n${JSON.stringify(body)}`);

// empty is a page or list without content. It says what would be here, and gives the code that brings it about.
export const empty = (title: string, say: string, go = '', http = '') =>
  h('div.empty', h('h2', title), h('p', say), go && h(Snippet, { go, http }));

const isRaw = (x: unknown) => !!(JSON as any).isRawJSON?.(x);

// json shows a value with colours, made of text nodes. Secrets were masked before they left the server: the mask is shown.
export function json(value: unknown) {
  const out: Kids[] = [];
  const put = (text: string, cls?: string) => out.push(cls ? h('span', { class: cls }, text) : visible(text));
  const walk = (x: any, pad: string) => {
    if (x === '••••') return put('"••••"', 'f');
    if (typeof x === 'string') return put(JSON.stringify(x), 's');
    if (x === null || typeof x !== 'object' || isRaw(x)) return put(JSON.stringify(x), 'n');
    const list = Array.isArray(x);
    const keys = Object.keys(x);
    put(list ? '[' : '{');
    keys.forEach((k, i) => {
      put(`${i ? ',' : ''}\n${pad}  `);
      if (!list) {
        put(JSON.stringify(k), 'k');
        put(': ');
      }
      walk(x[k], `${pad}  `);
    });
    put((keys.length ? `\n${pad}` : '') + (list ? ']' : '}'));
  };
  walk(value, '');
  return h('pre.code', { tabindex: 0 }, out);
}

export const note = (kind: '' | 'amber' | 'ruby' | 'blue' | 'green' | 'brass', name: string, ...say: Kids[]) =>
  h('div.note', { class: kind }, mark(name), h('div.grow', say));
