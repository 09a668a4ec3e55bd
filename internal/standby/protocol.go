// Package standby holds both ends of the calls that only a data directory's socket serves.
// They complete the remote protocol for a process that waits to take over the directory.
// DESIGN.md explains the design, and the rules for changing the protocol.
package standby

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/store"
)

var root = bridge.Of[*scheduler.Scheduler, scheduler.Option, scheduler.Call, scheduler.RunFilter, scheduler.Run]()

// ErrUnsupported rejects a request that the owner understands only in part, or not at all.
var ErrUnsupported = fmt.Errorf("%w: the data directory's owner is of an earlier release, which does not support this call", scheduler.ErrFormatLevel)

// A request has exactly one field set. An owner rejects fields that it does not know,
// so a new field must be omitted unless the call depends on it.
type request struct {
	Status    bool    `json:"status,omitzero"`
	Task      *string `json:"task,omitzero"`
	Queue     *string `json:"queue,omitzero"` // or a [store.TenantQueue]
	Calendar  *string `json:"calendar,omitzero"`
	Calendars bool    `json:"calendars,omitzero"`

	Put       *command `json:"put,omitzero"`       // of a queue, tenant or calendar
	Introduce *command `json:"introduce,omitzero"` // like Put, or of a task; skipped if that exists

	Signal          *signalRequest   `json:"signal,omitzero"`
	SetSchedule     *setSchedule     `json:"set_schedule,omitzero"`
	DefineSchedule  *defineSchedule  `json:"define_schedule,omitzero"`
	ChangeSchedule  *changeSchedule  `json:"change_schedule,omitzero"`
	ChangeSchedules *changeSchedules `json:"change_schedules,omitzero"`
}

type signalRequest struct {
	Command     command `json:"command"` // sends a signal, or enqueues a run with one
	Traceparent string  `json:"traceparent,omitzero"`
	Tried       int64   `json:"tried,omitzero"` // Unix nanoseconds of an earlier try whose outcome is unknown

	// Caller is the span of an update's caller. It is not in Command, which an older owner must be able to decode.
	Caller string `json:"caller,omitzero"`
}

type setSchedule struct {
	Command  command      `json:"command"`
	ByName   store.ByName `json:"by_name,omitzero"`
	Flags    store.ByName `json:"flags,omitzero"`     // see runspec.Origin
	Explicit []string     `json:"explicit,omitempty"` // likewise
}

type defineSchedule struct {
	ID      string `json:"id"`
	Version int    `json:"version,omitzero"`
	Fields  []byte `json:"fields"`
	Zone    string `json:"zone,omitzero"` // the standby's default; empty means UTC
}

type changeSchedule struct {
	Action    reconcile.Action `json:"action"`
	ID        string           `json:"id"`
	Run       scheduler.RunID  `json:"run,omitzero"`
	Operation *scheduler.RunID `json:"operation,omitzero"`
}

type changeSchedules struct {
	Action    reconcile.Action `json:"action"`
	Filter    scheduleFilter   `json:"filter"`
	Operation *scheduler.RunID `json:"operation,omitzero"`
}

// A scheduleFilter converts to a [scheduler.ScheduleFilter]. An empty list differs from nil.
type scheduleFilter struct {
	Tenants []string `json:"tenants,omitzero"`
	Tasks   []string `json:"tasks,omitzero"`
	Queues  []string `json:"queues,omitzero"`
	Prefix  string   `json:"prefix,omitzero"`
	Text    string   `json:"text,omitzero"`
	Paused  *bool    `json:"paused,omitzero"`
	Failing bool     `json:"failing,omitzero"`
	After   string   `json:"after,omitzero"`
	Limit   int      `json:"limit,omitzero"`
}

// A response has the fields that apply to its request. Clients ignore unknown ones.
type response struct {
	Status Status                   `json:"status,omitzero"`
	Exists bool                     `json:"exists,omitzero"`
	Record []byte                   `json:"record,omitempty"` // as it is stored
	Names  []string                 `json:"names,omitempty"`
	Run    scheduler.RunID          `json:"run,omitzero"`
	Again  bool                     `json:"again,omitzero"` // the signal has no recipient yet
	Counts scheduler.ScheduleCounts `json:"counts,omitzero"`
}

// Status describes an owner.
type Status struct {
	Node  string `json:"node"`
	Level uint16 `json:"level"` // of its data
	Codec bool   `json:"codec,omitzero"`
}

// A command is encoded with the lowest format level that can hold it. So an owner accepts
// the commands of later releases unless they use a field that it lacks.
type command struct{ store.Command }

func (c command) MarshalJSON() ([]byte, error) {
	data, err := store.EncodeCommand(c.Command)
	if err != nil {
		return nil, err
	}
	return json.Marshal(data)
}

func (c *command) UnmarshalJSON(text []byte) error {
	var data []byte
	if err := json.Unmarshal(text, &data); err != nil {
		return err
	}
	batch, err := store.DecodeBatch(data)
	if err != nil {
		return err
	}
	if len(batch.Commands) != 1 {
		return errors.New("want exactly one command")
	}
	c.Command = batch.Commands[0]
	return nil
}

// DecodeStrict decodes JSON, and returns [ErrUnsupported] rather than drop a part of it.
func DecodeStrict(data []byte, v any) error {
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(v); err != nil {
		return fmt.Errorf("%w: %v", ErrUnsupported, err)
	}
	return nil
}
