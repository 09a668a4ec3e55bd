// The chat's ID is in the URL, so a reload shows the same conversation. Text from
// the model and the tools is untrusted, and is only ever assigned to textContent.

const element = (id) => document.getElementById(id);
const randomID = () => crypto.getRandomValues(new BigUint64Array(2)).join("-");

let chat = location.hash.slice(1);
let view = { messages: [], idle: !chat };
let ended = ""; // the final state of the run
let connected = true;
let sending = false;
let messageKey = randomID();
const drafts = new Map(); // the streamed text and its attempt, by step
let sources = []; // the open event streams
let reopenTimer;

function paragraph(kind, text) {
  return Object.assign(document.createElement("p"), { className: kind, textContent: text });
}

function status() {
  if (ended) return `The chat has ended: ${ended}.`;
  if (!connected) return "Reconnecting…";
  if (view.approval) return "Waiting for your decision.";
  return view.idle ? "Ready." : "Working…";
}

function renderDraft() {
  const text = drafts.get(view.writing)?.text ?? "";
  Object.assign(element("draft"), { textContent: text, hidden: !text });
}

function render() {
  const paragraphs = view.messages.flatMap((message) => [
    ...(message.text ? [paragraph(message.role, message.text)] : []),
    ...(message.calls ?? []).map((call) => paragraph("call", `${call.tool} ${call.arguments}`)),
  ]);
  const shown = element("messages");
  if ([...shown.children].some((p, i) => p.textContent !== paragraphs[i]?.textContent)) shown.replaceChildren(); // the chat started again
  shown.append(...paragraphs.slice(shown.childElementCount));
  renderDraft();

  element("approval").hidden = !view.approval || Boolean(ended);
  element("request").textContent = view.approval?.text ?? "";
  element("status").textContent = status();
  element("send").disabled = sending || !view.idle || Boolean(ended);
  element("cancel").disabled = !location.hash || Boolean(ended);
}

function subscribe(name) {
  const source = new EventSource(`chats/${encodeURIComponent(chat)}/${name}`);
  source.addEventListener("end", () => source.close());
  source.onerror = () => {
    connected = false;
    render();
    // The browser reconnects by itself, except after an error status, as from a proxy.
    if (source.readyState === EventSource.CLOSED) reopenTimer ??= setTimeout(follow, 2000);
  };
  source.onopen = () => {
    connected = !reopenTimer && sources.every((s) => s.readyState !== EventSource.CONNECTING);
    render();
  };
  sources.push(source);
  return source;
}

// Opens the event streams from their start. A hidden page closes them instead, because a
// browser allows only six connections per host.
function follow() {
  clearTimeout(reopenTimer);
  reopenTimer = undefined;
  for (const source of sources) source.close();
  sources = [];
  if (document.hidden || ended || !location.hash) return;

  drafts.clear();
  subscribe("tokens").onmessage = (event) => {
    const { step, attempt, value } = JSON.parse(event.data);
    if (drafts.get(step)?.attempt !== attempt) drafts.set(step, { attempt, text: "" }); // a retry starts over
    drafts.get(step).text += value;
    renderDraft();
  };

  const views = subscribe("views");
  views.addEventListener("view", (event) => {
    view = JSON.parse(event.data);
    render();
  });
  views.addEventListener("end", (event) => {
    ended = JSON.parse(event.data);
    render();
  });
}

// Returns true if the request succeeded. An unanswered one may have taken effect.
async function post(name, body) {
  let problem = "";
  try {
    const response = await fetch(`chats/${encodeURIComponent(chat)}/${name}`, { method: "POST", body: JSON.stringify(body) });
    if (!response.ok) problem = await response.text();
    if (name === "messages" && response.status < 500) messageKey = randomID();
  } catch {
    problem = "The server did not respond. Try again.";
  }
  Object.assign(element("problem"), { textContent: problem, hidden: !problem });
  return !problem;
}

element("form").onsubmit = async (event) => {
  event.preventDefault();
  chat ||= randomID();
  sending = true;
  render();
  if (await post("messages", { key: messageKey, text: element("text").value })) {
    element("text").value = "";
    if (!location.hash) {
      history.replaceState(null, "", `#${chat}`);
      view.idle = false;
      follow();
    }
  }
  sending = false;
  render();
};
element("approve").onclick = () => post("decisions", { id: view.approval.id, approved: true });
element("deny").onclick = () => post("decisions", { id: view.approval.id, approved: false });
element("cancel").onclick = () => post("cancel", {});
window.onhashchange = () => location.reload();
document.onvisibilitychange = follow;

follow();
render();
