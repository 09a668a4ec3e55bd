package console

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
)

type auditHTTPHandler struct {
	sched *scheduler.Scheduler
}

type auditQuery struct {
	Author string `query:"author"`
	Target string `query:"target"` // exact name or run ID
	Before uint64 `query:"before"` // "next" from the previous page
	Limit  int    `query:"limit"`  // default 50, at most 500
}

// Audit is a page of the audit log, newest first.
type Audit struct {
	Changes []Changed `json:"changes"`
	Next    uint64    `json:"next,omitempty"` // cursor for the next page; omitted on the last
}

// Changed is an audit log entry: a change, a bulk operation or a denied request.
type Changed struct {
	Index   uint64    `json:"index"`
	Time    time.Time `json:"time"`
	Until   time.Time `json:"until,omitzero"` // time of the last repetition
	Author  string    `json:"author,omitempty"`
	Note    string    `json:"note,omitempty"` // reason given by the author
	From    string    `json:"from,omitempty"` // network address
	Action  string    `json:"action"`
	Target  string    `json:"target,omitempty"` // ID or name of the changed resource; the first, if there are several
	Detail  string    `json:"detail,omitempty"`
	Count   int       `json:"count,omitempty"`
	Refused bool      `json:"refused,omitempty"`

	Filter       string           `json:"filter,omitempty"`        // of a bulk operation
	Value        *json.RawMessage `json:"value,omitempty"`         // of a signal, masked; requires read_input
	ValueOmitted bool             `json:"value_omitted,omitempty"` // the value exceeded 2 KiB, or its run was deleted

	Operation scheduler.RunID `json:"operation,omitzero"` // of a bulk pause or deletion of schedules, for schedules/undo
}

func (h *auditHTTPHandler) list(q *apiRequest, in auditQuery) (Audit, error) {
	out := Audit{Changes: []Changed{}}
	if !q.scope.unrestricted() {
		return out, errForbidden // entries may name out-of-scope resources
	}

	var events []scheduler.Event
	for e, err := range h.sched.Events(q.ctx(), scheduler.EventFilter{Kinds: []string{"changed", "refused"}, Target: in.Target}) {
		if err != nil {
			return out, err
		}
		if (in.Before == 0 || e.Index < in.Before) && (in.Author == "" || e.Author == in.Author) {
			events = append(events, e)
		}
	}

	limit := clampOrDefault(in.Limit, defaultPageSize, maxPageSize)
	for i, e := range slices.Backward(events) {
		// Events with the same Raft log index stay on one page, because the cursor is an index.
		if len(out.Changes) >= limit && e.Index != events[i+1].Index {
			out.Next = events[i+1].Index
			break
		}
		out.Changes = append(out.Changes, auditRow(redactEvent(q, e)))
	}
	return out, nil
}

func auditRow(e scheduler.Event) Changed {
	row := Changed{
		Index: e.Index, Time: e.Time, Until: e.Until, Author: e.Author, Note: e.Note, From: e.From, Action: e.Action,
		Target: e.Target, Detail: e.Detail, Count: e.Count, Refused: e.Kind == "refused", Filter: e.Filter, ValueOmitted: e.ValueOmitted,
		Operation: e.Operation,
	}
	if e.Value != "" {
		row.Value = new(json.RawMessage(e.Value))
	}
	return row
}

type auditExportQuery struct {
	From time.Time `query:"from"`
	To   time.Time `query:"to"` // default: now
}

// export streams a recording of scheduling decisions, which schedulertest.Replay reads.
func (h *auditHTTPHandler) export(q *apiRequest, in auditExportQuery) (*streamResponse, error) {
	if !q.scope.unrestricted() {
		return nil, fmt.Errorf("%w: exporting the audit log requires access to all tenants and queues", errForbidden)
	}
	f, err := os.CreateTemp("", "escapement-export-*") // buffer it, so that errors precede the response
	if err != nil {
		return nil, err
	}
	q.cleanups = append(q.cleanups, func() {
		_ = f.Close()
		_ = os.Remove(f.Name())
	})
	if err := h.sched.Export(q.ctx(), f, in.From, in.To); err != nil {
		return nil, err
	}
	return &streamResponse{
		mediaType: "application/octet-stream", filename: "escapement-" + in.From.UTC().Format("2006-01-02T1504") + ".log",
		write: func(w io.Writer, flush func() error) error {
			if _, err := f.Seek(0, io.SeekStart); err != nil {
				return err
			}
			_, err := io.Copy(w, f)
			return errors.Join(err, flush())
		},
	}, nil
}
