// Package sitestatus defines the status that a site sends to its hub, and derives the hub's
// health problems and alerts from it. A status is a complete snapshot, so a lost one needs
// no recovery.
package sitestatus

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/store"
)

// MaxBytes limits an encoded [Status].
const MaxBytes = maxSummaryBytes + maxAlertBytes + maxAttemptBytes

const (
	maxSummaryBytes = 64 << 10 // everything but alerts, attempts and waits
	maxAlertBytes   = 64 << 10
	maxAttemptBytes = 32 << 10 // shared with waits, since older hubs enforce MaxBytes
)

// A Status is a site's description of itself. Its JSON form is part of the protocol.
type Status struct {
	Access      string           `json:"access,omitzero"`
	File        string           `json:"file,omitzero"`
	FileVersion string           `json:"file_version,omitzero"`
	Problems    []health.Problem `json:"problems,omitempty"`
	Schedules   []Schedule       `json:"schedules,omitempty"`
	Omitted     int              `json:"omitted,omitzero"` // schedules

	// Evaluated is set if Alerts is the current result of an [AlertSource]. Otherwise, as
	// for a site of 0.6.0, Problems stand in for it.
	Evaluated bool    `json:"evaluated,omitzero"`
	Alerts    []Alert `json:"alerts,omitempty"`

	Attempts []Attempt `json:"attempts,omitempty"`
	Waits    []Wait    `json:"waits,omitempty"`
}

// A Wait lists delegated runs whose copies are due, but cannot start for the same reason.
type Wait struct {
	Reason string   `json:"r"`
	Fences []uint64 `json:"f"` // of the hub's leases
}

// An Attempt describes the unfinished copy of a delegated run, once an attempt has failed.
type Attempt struct {
	Run    store.RunID `json:"r"`
	Fence  uint64      `json:"f"`
	Number int         `json:"n"` // the running attempt, or else the last one
	Error  string      `json:"e"`

	Waiting string `json:"-"` // the reason of its [Wait], even before any attempt
}

// AttemptOf returns the attempt and wait of the hub's run r, or else the zero value.
func (s *Status) AttemptOf(r *store.Run) (a Attempt) {
	if i := slices.IndexFunc(s.Attempts, func(a Attempt) bool { return a.Run == r.ID && a.Fence == r.Fence }); i >= 0 {
		a = s.Attempts[i]
	}
	if i := slices.IndexFunc(s.Waits, func(w Wait) bool { return slices.Contains(w.Fences, r.Fence) }); i >= 0 {
		a.Waiting = s.Waits[i].Reason
	}
	return a
}

// A Schedule has the fields of scheduler.SiteSchedule.
type Schedule struct {
	ID          string `json:"id"`
	Paused      bool   `json:"paused,omitzero"`
	Runs        uint64 `json:"runs,omitzero"`
	Failed      uint64 `json:"failed,omitzero"`
	LastOutcome string `json:"outcome,omitzero"`
	Retrying    bool   `json:"retrying,omitzero"`
	LastSuccess int64  `json:"success,omitzero"` // like LastFailure
	LastFailure int64  `json:"failure,omitzero"` // ns on the site's wall clock
	LastError   string `json:"error,omitzero"`

	Alert bool `json:"alert,omitzero"` // the hub must report the last failure, even after a success
}

// Encode returns s as JSON, without the trailing items of each list that do not fit.
func (s Status) Encode() []byte {
	const headerBytes = 2 << 10
	var used int
	s.Problems, used = truncate(s.Problems, maxSummaryBytes/4)
	kept, _ := truncate(s.Schedules, maxSummaryBytes-headerBytes-used)
	s.Omitted += len(s.Schedules) - len(kept)
	s.Schedules = kept
	s.Alerts = truncateAlerts(s.Alerts)
	s.Attempts, used = truncate(s.Attempts, maxAttemptBytes)
	s.Waits, _ = truncate(s.Waits, maxAttemptBytes-used)

	data, _ := json.Marshal(s) // encoding cannot fail
	return data
}

// truncate returns the longest prefix of list whose JSON fits in limit bytes, and its size.
func truncate[T any](list []T, limit int) (_ []T, size int) {
	for i := range list {
		data, _ := json.Marshal(list[i]) // encoding cannot fail
		if size+len(data)+1 > limit {
			return list[:i], size
		}
		size += len(data) + 1
	}
	return list, size
}

// Decode returns the status in data, or nil if data is empty. Errors: [store.ErrInvalid].
func Decode(data []byte) (s *Status, _ error) {
	if len(data) > MaxBytes {
		return nil, fmt.Errorf("site status of %d bytes is larger than %d: %w", len(data), MaxBytes, store.ErrInvalid)
	}
	if err := json.Unmarshal(data, &s); err != nil && len(data) > 0 {
		return nil, fmt.Errorf("decode site status: %v: %w", err, store.ErrInvalid)
	}
	return s, nil
}

// A Report is a site's latest contact with the hub.
type Report struct {
	Session     uint64        `json:"session"`
	Received    time.Time     `json:"received"`
	ClockOffset time.Duration `json:"clock_offset"`
	Status      *Status       `json:"status"` // immutable; nil in an update that leaves it unchanged
}

// hubProblems converts a site's problems to the hub's. A schedule has one problem, whose
// identity is the same before and after it recovers.
func (s *Status) hubProblems(site string) (failures, others []health.Problem) {
	failing := make(map[string]bool)
	for _, p := range s.Problems {
		if p.Is(health.ScheduleFailed) {
			failing[p.Subject] = true
			failures = append(failures, hubProblem(site, p))
		} else {
			others = append(others, hubProblem(site, p))
		}
	}

	for _, sc := range s.Schedules {
		if sc.Alert && !failing[sc.ID] {
			failures = append(failures, sc.hubProblem(site))
		}
	}
	return failures, others
}

func hubProblem(site string, p health.Problem) health.Problem {
	if p.Is(health.ScheduleFailed) {
		return health.SiteScheduleFailing.New(site+"/"+p.Subject, site, p.Reason)
	}
	subject := site + "/" + p.Kind
	if p.Subject != "" {
		subject += "/" + p.Subject
	}
	return health.SiteProblem.New(subject, site, p.Reason)
}

func (sc *Schedule) hubProblem(site string) health.Problem {
	return health.SiteScheduleFailed.New(site+"/"+sc.ID, sc.ID, site, formatTime(time.Unix(0, sc.LastFailure)), sc.LastError)
}

func formatTime(t time.Time) string { return t.UTC().Format("2006-01-02 15:04:05 MST") }
