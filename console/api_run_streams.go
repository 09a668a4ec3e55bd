package console

import (
	"encoding/json"

	"github.com/escapement-go/scheduler"
)

// runStreamList lists the streams of a run. A step has none.
type runStreamList struct {
	Streams []runStream `json:"streams"` // in the order of their first items
}

// runStream describes a stream to which a run or its steps have appended.
type runStream struct {
	Name  string `json:"name"`
	Items int64  `json:"items"` // number of committed items
}

type runStreamQuery struct {
	runPathParams
	Name   string `path:"name"`
	Offset int    `query:"offset"` // of the first item, from 0; Last-Event-ID takes precedence
	As     string `query:"as"`     // "events" for server-sent "item" events and a final "end"; default JSON Lines of the items so far
}

// runStreamItem is an item of a run's stream. As a server-sent event, its ID is its offset.
type runStreamItem struct {
	Offset  int64           `json:"offset"`          // from 0, without gaps
	Run     scheduler.RunID `json:"run"`             // the run or task step whose handler appended it
	Step    string          `json:"step,omitempty"`  // name of the innermost step
	Attempt int             `json:"attempt"`         // a step was retried if this or "run" changes
	Value   json.RawMessage `json:"value,omitempty"` // omitted if the caller may not read that step's results

	Checkpoint int64 `json:"checkpoint,omitempty"` // a retry supersedes the step's earlier items from this offset on; 0 without a checkpoint
}
