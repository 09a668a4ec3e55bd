// Runs the calls of docs/console.md through a client generated from openapi.json.
// TestOpenAPI_GeneratedClient provides the server.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import createClient from 'openapi-fetch';
import type { components, paths } from './api.js';

type Schemas = components['schemas'];

const api = createClient<paths>({
  baseUrl: process.env.API_URL,
  headers: { Authorization: `Bearer ${process.env.API_TOKEN}` },
  querySerializer: { object: { style: 'form', explode: true } },
});

/** Returns the body of a response, which must be successful. */
async function ok<T>(call: Promise<{ data?: T; error?: unknown }>): Promise<T> {
  const { data, error } = await call;
  assert.equal(error, undefined);
  return data as T;
}

/** Enqueues a run and returns it once it has finished. */
async function execute(body: Schemas['Submission']): Promise<Schemas['Run']> {
  return finished((await ok(api.POST('/runs', { body }))).id);
}

async function finished(id: string): Promise<Schemas['Run']> {
  for (;;) {
    const run = await ok(api.GET('/runs/{id}', { params: { path: { id } } }));
    if (run.finished) return run;
    await setTimeout(10);
  }
}

const email = { task: 'email.send', input: { to: 'a@example.com' }, timeout: '30s' };

test('enqueues idempotently', async () => {
  const request = { body: email, params: { header: { 'Idempotency-Key': randomUUID() } } };
  const first = await ok(api.POST('/runs', request));
  assert.equal((await ok(api.POST('/runs', request))).id, first.id);
});

test('searches runs', async () => {
  await execute({ ...email, meta: { order: '1' } });
  const { id } = await execute({ ...email, meta: { order: '4711' } });
  const byMeta = await ok(api.GET('/runs', { params: { query: { meta: { 'meta.order': '4711' } } } }));
  const byID = await ok(api.GET('/runs', { params: { query: { id: [id.slice(-6)] } } }));
  assert.deepEqual([...byMeta.runs, ...byID.runs].map((run) => run.id), [id, id]);
});

test('retries in bulk', async () => {
  await execute({ ...email, input: {}, attempts: 1 });
  const query = { state: ['failed'], task: ['email.send'] };
  const page = await ok(api.GET('/runs', { params: { query: { ...query, state: ['failed', 'retrying'], limit: 20 } } }));
  assert.equal(page.runs.length, 1);
  assert.equal((await ok(api.GET('/runs/preview', { params: { query: { ...query, action: 'retry' } } }))).matching, 1);

  const { id } = await ok(api.POST('/runs/retry', { params: { query }, body: { first: 10 } }));
  assert.equal((await ok(api.GET('/operations/{id}', { params: { path: { id } } }))).action, 'retry');
  await ok(api.DELETE('/operations/{id}', { params: { path: { id } } }));
});

test('creates, updates and explains a schedule', async () => {
  const path = { id: 'digest' };
  const { version } = await ok(api.POST('/schedules', { body: { ...email, ...path, cron: '0 9 * * MON-FRI', zone: 'Asia/Shanghai' } }));
  const params = { path, header: { 'If-Match': `"${version}"` } };
  const updated = await ok(api.PUT('/schedules/{id}', { params, body: { timeout: '5m', note: 'the new report takes longer' } }));
  assert.match(updated.definition?.timeout ?? '', /^5m/);

  const stale = await api.PUT('/schedules/{id}', { params, body: { timeout: null } });
  assert.equal(stale.error?.status, 412);
  await ok(api.PUT('/schedules/{id}', { params: { path }, body: { timeout: null } }));
  assert.equal((await ok(api.GET('/schedules/{id}', { params: { path } }))).definition?.timeout, undefined);
  await ok(api.GET('/schedules/{id}/explain', { params: { path, query: { at: '2026-01-05T09:00:00Z' } } }));
});

test('pauses a queue and reads its own write', async () => {
  const path = { name: 'default' };
  const { response } = await api.POST('/queues/{name}/pause', { params: { path } });
  const header = { 'Escapement-Index': Number(response.headers.get('Escapement-Index')) };
  const queue = await ok(api.GET('/queues/{name}', { params: { path, header } }));
  await ok(api.POST('/queues/{name}/resume', { params: { path } }));
  assert.equal(queue.paused, true);
});

test('sends an approval', async () => {
  const { id } = await ok(api.POST('/runs', { body: { task: 'release', input: 'v1' } }));
  await ok(api.POST('/runs/{id}/signals/{name}', { params: { path: { id, name: 'go-live' } }, body: { approved: true, note: 'checked' } }));
  assert.equal((await finished(id)).result, 'checked');
});

test('reads logs and events', async () => {
  const events = await ok(api.GET('/events', { params: { query: { topics: ['runs', 'schedule:digest'] } }, parseAs: 'stream' }));
  const { id } = await execute(email);
  const reader = events?.getReader();
  assert.equal((await reader?.read())?.done, false);
  await reader?.cancel();

  assert.match(await ok(api.GET('/runs/{id}/log', { params: { path: { id }, query: { as: 'text' } }, parseAs: 'text' })), /sending/);
  assert.match(await ok(api.GET('/journal', { params: { query: { after: 0, wait: '20s', run: id } }, parseAs: 'text' })), new RegExp(id));
});
