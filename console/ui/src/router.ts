import { signal } from '@preact/signals';

// mount is where the application has put the console, with a slash at its end.
export const mount = document.querySelector<HTMLMetaElement>('meta[name=mount]')?.content ?? '/';

// api is where the API is. It has a host, since a page whose address has a password may ask for no path alone.
export const api = `${location.origin}${mount}api/v1/`;

// site is the site to which the hub forwards this page's requests, or ''. Another site is another page load, so that no cached
// data, log index or open dialog carries over.
const siteIn = (search: string): string => new URLSearchParams(search).get('site') ?? '';
export const site = siteIn(location.search);

/** Returns the address of a top-level page at a site, or at the hub if name is ''. */
export const homeOf = (name: string, page = ''): string => mount + encodeURIComponent(page) + (name && `?site=${encodeURIComponent(name)}`);

/** Returns the URL of an API path at the selected site. Only the list of sites always comes from the hub. */
export function apiURL(path: string): string {
  const url = new URL(api + path);
  if (site && !path.startsWith('sites?')) url.searchParams.set('site', site);
  return url.href;
}

export type Route = { path: string[]; query: URLSearchParams };

const read = (): Route => ({
  path: location.pathname
    .slice(mount.length)
    .split('/')
    .map(part => decodeURIComponent(part))
    .filter((part, i) => part || i === 0),
  query: new URLSearchParams(location.search),
});

// route is the address: everything worth sending to somebody is in it.
export const route = signal<Route>(read());

// asOf is the moment of the past that all pages show, '' for the present. It is part of the address, and links lead on in the past.
export const asOf = () => route.value.query.get('as_of') ?? '';

type Query = URLSearchParams | Record<string, string> | string | null | undefined;

// listParams are the parameters that the server splits at commas. Each has an exact form, which it does not split.
export const listParams = ['task', 'queue', 'tenant', 'worker', 'topics'];

export const exactParam = (key: string): string => `${key}_exact`;

/** Returns the parameter that passes one name. It uses the exact form only if it must, since a site of an older release lacks it. */
export const nameParam = (key: string, name: string): [string, string] => [listParams.includes(key) && name.includes(',') ? exactParam(key) : key, name];

/** Returns a query in which each value is one name, never a list. */
export const namesQuery = (names: Record<string, string>): URLSearchParams => new URLSearchParams(Object.entries(names).map(([key, name]) => nameParam(key, name)));

// to is the address of a page: to('schedules', id, 'versions') or to('runs', {state: 'failed'}). A record's values are names, not lists.
export function to(...parts: (string | Exclude<Query, string>)[]): string {
  const path = parts.filter((p): p is string => typeof p === 'string');
  const query = parts.find(p => p && typeof p !== 'string') as URLSearchParams | Record<string, string> | undefined;
  return addressOf(mount + path.map(encodeURIComponent).join('/'), query instanceof URLSearchParams ? new URLSearchParams(query) : namesQuery(query ?? {}), asOf());
}

function addressOf(path: string, query: URLSearchParams, past: string): string {
  if (past) query.set('as_of', past);
  else query.delete('as_of');
  if (site) query.set('site', site);
  const text = query.toString();
  return path + (text ? `?${text}` : '');
}

// seenAt is the address of this page as it was at a moment; 0 is the present.
export const seenAt = (at: number) => addressOf(location.pathname, new URLSearchParams(route.value.query), at ? new Date(at).toISOString() : '');

export function go(address: string, replace = false) {
  if (replace) history.replaceState(null, '', address);
  else history.pushState(null, '', address);
  route.value = read();
}

addEventListener('popstate', () => {
  route.value = read();
});

// Links are links: they can be opened in another tab, copied and sent. Only a plain click stays in this page.
addEventListener('click', ev => {
  const link = (ev.target as Element).closest?.('a');
  if (!link || ev.defaultPrevented || ev.button || ev.ctrlKey || ev.metaKey || ev.shiftKey || ev.altKey) return;
  if (link.target || link.hasAttribute('download') || link.origin !== location.origin) return;
  if (!link.pathname.startsWith(mount) || link.pathname.startsWith(`${mount}api/`) || link.hash) return;
  if (siteIn(link.search) !== site) return;
  ev.preventDefault();
  if (link.href !== location.href) go(link.href);
});
