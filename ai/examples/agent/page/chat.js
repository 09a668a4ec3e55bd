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
  element("messages").append(...paragraphs.slice(element("messages").childElementCount));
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
  return source;
}

function follow() {
  subscribe("tokens").onmessage = (event) => {
    const { step, attempt, value } = JSON.parse(event.data);
    if (drafts.get(step)?.attempt !== attempt) drafts.set(step, { attempt, text: "" }); // a retry starts over
    drafts.get(step).text += value;
    renderDraft();
  };

  const views = subscribe("views");
  views.addEventListener("view", (event) => {
    view = JSON.parse(event.data);
    connected = true;
    render();
  });
  views.addEventListener("end", (event) => {
    ended = JSON.parse(event.data);
    render();
  });
  views.onerror = () => {
    connected = false;
    if (views.readyState === EventSource.CLOSED) ended ||= "not available";
    render();
  };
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
element("approve").onclick = () => post("decisions", { step: view.approval.step, approved: true });
element("deny").onclick = () => post("decisions", { step: view.approval.step, approved: false });
element("cancel").onclick = () => post("cancel", {});
window.onhashchange = () => location.reload();

if (chat) follow();
render();
