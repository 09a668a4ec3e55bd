package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"
)

// scheduleChunk is the number of schedules that are printed, and aligned, together.
const scheduleChunk = 5000

func (a *app) listSchedules(ctx context.Context, r *apiRequest, _ []string) error {
	if cmp.Or(r.query.Get("limit"), "0") == "0" {
		return a.streamSchedules(ctx, r)
	}

	var doc json.RawMessage
	if err := a.client.call(ctx, r, &doc); err != nil {
		return err
	}
	if next := jsonField(doc, "next"); next != nil && !a.json {
		defer a.notef("More schedules match. Continue with --after %s", next)
	}
	return a.print(doc, table("schedules", scheduleColumns...))
}

// streamSchedules prints a list of any length as it arrives. The request timeout
// applies to the wait for each schedule.
func (a *app) streamSchedules(ctx context.Context, r *apiRequest) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	idle := time.AfterFunc(a.client.timeout, func() { cancel(context.DeadlineExceeded) })
	defer idle.Stop()
	body, err := a.client.open(ctx, r, "application/json")
	if err != nil {
		return err
	}
	defer body.Close() //nolint:errcheck // read-only

	dec := json.NewDecoder(body)
	chunk, first := []json.RawMessage{}, true
	readErr := expectTokens(dec, json.Delim('{'), "schedules", json.Delim('['))
	for readErr == nil && dec.More() {
		if len(chunk) == scheduleChunk {
			idle.Stop() // a pager may block the output
			if err := a.printSchedules(chunk, first, false); err != nil {
				return err
			}
			chunk, first = chunk[:0], false
		}
		idle.Reset(a.client.timeout)
		chunk = append(chunk, nil)
		readErr = dec.Decode(&chunk[len(chunk)-1])
	}
	if readErr == nil {
		readErr = expectTokens(dec, json.Delim(']'))
	}
	if readErr != nil {
		return r.lostResponseError(fmt.Errorf("the list is incomplete: read response: %w", readErr))
	}
	return a.printSchedules(chunk, first, true)
}

func expectTokens(dec *json.Decoder, tokens ...json.Token) error {
	for _, want := range tokens {
		got, err := dec.Token()
		if err != nil {
			return err
		}
		if got != want {
			return fmt.Errorf("got %v, want %v", got, want)
		}
	}
	return nil
}

// printSchedules prints one part of a table or JSON document.
func (a *app) printSchedules(chunk []json.RawMessage, first, last bool) error {
	if !a.json || first && last {
		return a.print(map[string]any{"schedules": chunk}, func(doc json.RawMessage) [][]string {
			rows := table("schedules", scheduleColumns...)(doc)
			if !first {
				return rows[1:]
			}
			return rows
		})
	}

	var out strings.Builder
	for i, item := range chunk {
		if first && i == 0 {
			out.WriteString("{\n  \"schedules\": [")
		} else {
			out.WriteString(",")
		}
		out.WriteString(strings.ReplaceAll("\n"+indent(item), "\n", "\n    "))
	}
	if last {
		out.WriteString("\n  ]\n}\n")
	}
	return a.printJSON(out.String())
}
