// Package forward carries HTTP requests from a hub to a site, which accepts no connections.
//
// The hub's node that received a request keeps it, and announces a [Ticket] on the site's
// stream. The site then sends messages to that node, through any other:
//
//	Server (the site's leader)           Router (the caller's node)
//	│◀─ ticket, repeated until fetched ──│
//	│── message 0 ──────────────────────▶│ reply: the request
//	│── questions ──────────────────────▶│ reply: yes or no
//	│── head, data, end ────────────────▶│
//
// Each message is accepted once, and only while the caller waits. A request is therefore
// executed at most once, and never if the hub reported that the site was offline. An idle
// site needs no stream, goroutine or timer.
//
// The JSON forms of the types in this file are part of the protocol.
package forward

import (
	"encoding/json"
	"net/http"
	"time"
)

// A Ticket identifies a forwarded request.
type Ticket struct {
	Session uint64 `json:"session"` // of the site
	Node    string `json:"node"`
	ID      string `json:"id"` // if empty, an announcement only checks the link
}

// A Request is an HTTP request without its body.
type Request struct {
	Method  string          `json:"method"`
	URI     string          `json:"uri"`
	Header  http.Header     `json:"header"`
	Size    int             `json:"size"` // of the body
	Timeout time.Duration   `json:"timeout"`
	Caller  json.RawMessage `json:"caller"` // defined by package console, as are questions
}

// A Head is the start of a response.
type Head struct {
	Status int         `json:"status"`
	Header http.Header `json:"header"`
}

// A Message goes from the site to the hub. An empty one fetches data or is a keepalive.
type Message struct {
	Ticket   Ticket          `json:"ticket,omitzero"`
	Seq      int             `json:"seq"`
	Denied   bool            `json:"denied,omitzero"` // the site grants no access
	Want     int             `json:"want,omitzero"`   // bytes of the request's body; at least minPart are sent
	Question json.RawMessage `json:"question,omitempty"`
	Head     *Head           `json:"head,omitempty"`
	Data     []byte          `json:"data,omitempty"`
	End      bool            `json:"end,omitzero"`
	Aborted  bool            `json:"aborted,omitzero"` // the response is incomplete
}

// A Reply responds to a [Message].
type Reply struct {
	Accepted bool     `json:"accepted"` // if false, the site abandons the request
	Request  *Request `json:"request,omitempty"`
	Data     []byte   `json:"data,omitempty"` // the next part of the request's body
	Answer   bool     `json:"answer,omitzero"`
}

// A LinkState is the result of announcing a ticket. Of several nodes' results, the highest applies.
type LinkState int

// The states of a site's link.
const (
	Offline  LinkState = iota
	Outdated           // connected, but with a release that serves no requests
	Online
)

// MaxResponse limits the bytes that a site may send for one request.
const MaxResponse = 16 << 20

const (
	minPart = 8 << 10 // bytes; a second on the slowest supported link
	maxPart = 256 << 10

	keepalive  = 5 * time.Second
	maxSilence = 25 * time.Second
)
