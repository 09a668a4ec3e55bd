package console

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
)

// auditHandler serves the audit log and replay recordings.
type auditHandler struct {
	sched *scheduler.Scheduler
}

type auditQuery struct {
	Author string `query:"author"`
	Before uint64 `query:"before"` // "next" from the previous page
	Limit  int    `query:"limit"`  // default 50, at most 500
}

// Audit is a page of the audit log, newest first.
type Audit struct {
	Changes []Changed `json:"changes"`
	Next    uint64    `json:"next,omitempty"` // cursor for the next page; omitted on the last
}

// Changed is an audit log entry for a change or a denied request. Repetitions share
// one entry.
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
}

func (h *auditHandler) list(q *request, in auditQuery) (Audit, error) {
	out := Audit{Changes: []Changed{}}
	if !q.scope.unrestricted() {
		return out, errForbidden // entries may name out-of-scope resources
	}

	for e, err := range h.sched.Events(q.ctx(), scheduler.EventFilter{Kinds: []string{"changed", "refused"}}) {
		if err != nil {
			return out, err
		}

		if in.Before != 0 && e.Index >= in.Before || in.Author != "" && e.Author != in.Author {
			continue
		}
		out.Changes = append(out.Changes, Changed{
			Index: e.Index, Time: e.Time, Until: e.Until, Author: e.Author, Note: e.Note, From: e.From, Action: e.Action,
			Target: e.Target, Detail: maskText(e.Detail), Count: e.Count, Refused: e.Kind == "refused",
		})
	}

	slices.Reverse(out.Changes)
	if limit := clampOrDefault(in.Limit, defaultPageSize, maxPageSize); len(out.Changes) > limit {
		// The cursor is a log index, so rows that share one must share a page.
		for limit < len(out.Changes) && out.Changes[limit].Index == out.Changes[limit-1].Index {
			limit++
		}
		if limit < len(out.Changes) {
			out.Changes, out.Next = out.Changes[:limit], out.Changes[limit-1].Index
		}
	}
	return out, nil
}

type exportQuery struct {
	From time.Time `query:"from"`
	To   time.Time `query:"to"` // default: now
}

// export returns a recording for schedulertest.Replay.
func (h *auditHandler) export(q *request, in exportQuery) (*stream, error) {
	if !q.scope.unrestricted() {
		return nil, fmt.Errorf("%w: export requires an unrestricted scope", errForbidden)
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
	return &stream{
		media: "application/octet-stream", file: "escapement-" + in.From.UTC().Format("2006-01-02T1504") + ".log",
		write: func(w io.Writer, flush func() error) error {
			if _, err := f.Seek(0, io.SeekStart); err != nil {
				return err
			}
			_, err := io.Copy(w, f)
			return errors.Join(err, flush())
		},
	}, nil
}
