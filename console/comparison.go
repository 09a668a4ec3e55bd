package console

import (
	"errors"
	"time"

	"github.com/escapement-go/scheduler"
)

// runComparison describes how a run differs from the last success before it.
type runComparison struct {
	LastSuccess    scheduler.RunID `json:"last_success,omitzero"` // absent if the caller can see none
	SucceededAt    time.Time       `json:"succeeded_at,omitzero"`
	Changes        []Change        `json:"changes,omitempty"`        // of the command, schedule_version, release and worker
	NewLines       []string        `json:"new_lines,omitempty"`      // up to 20 log lines that the success did not have
	OmittedLines   int             `json:"omitted_lines,omitzero"`   // the number of other new lines
	LogsIncomplete bool            `json:"logs_incomplete,omitzero"` // part of either log was dropped or unreachable
	LogsHidden     bool            `json:"logs_hidden,omitzero"`     // the command and lines need read_input for both runs
}

func (h *runHTTPHandler) compare(q *apiRequest, in runPathParams) (out runComparison, _ error) {
	c, err := h.sched.CompareWithLastSuccess(q.ctx(), in.ID)
	if err != nil || c.LastSuccess.IsZero() {
		return out, err
	}

	// The success may have had another task or queue.
	success, err := (&runPathParams{ID: c.LastSuccess}).load(q, h.sched)
	if err != nil && !errors.Is(err, scheduler.ErrNotFound) {
		return out, err
	}
	visible := err == nil && q.authorize(Read, success) == nil
	if !visible {
		return out, nil
	}

	out.LastSuccess, out.SucceededAt = c.LastSuccess, c.SucceededAt
	out.LogsHidden = q.authorize(ReadInput, runTarget(&in.run)) != nil || q.authorize(ReadInput, success) != nil
	for _, change := range c.Changes {
		if change.Field != "command" || !out.LogsHidden { // commands are masked when they are recorded
			out.Changes = append(out.Changes, Change(change))
		}
	}
	if !out.LogsHidden {
		out.OmittedLines, out.LogsIncomplete = c.OmittedLines, c.LogsIncomplete
		for _, line := range c.NewLines {
			out.NewLines = append(out.NewLines, maskText(line))
		}
	}
	return out, nil
}
