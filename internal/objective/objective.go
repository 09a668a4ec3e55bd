// Package objective decides whether a task meets its objective. It is deterministic: it has no
// clock, goroutines or I/O. All times are in ns on the cluster's monotonic clock.
//
//	finished runs ───▶ Summary ────┐
//	                               ├─▶ Judge ─▶ Verdict
//	unfinished runs ─▶ Unfinished ─┘     ▲         │
//	                                     └─────────┘
//
// The state machine keeps a [Summary] and an [Unfinished] for each task that has an objective.
// Both change with each run, and have a bounded size. The leader calls [Judge] periodically and
// stores the [Verdict], so a new leader continues where the last one stopped.
//
// Runs are grouped by when they were first due, not by when they ended. Failures that take
// longer than successes would otherwise appear as a burst at the end of each batch. A run is
// either unfinished or in the summary, so it never counts twice.
package objective

import (
	"errors"
	"fmt"
	"time"

	"github.com/cespare/xxhash/v2"
)

// A Target holds the values of an objective.
type Target struct {
	Within   int64   `json:"within,omitempty"` // 0 for no deadline
	Tolerate float64 `json:"tolerate,omitempty"`
	Every    int64   `json:"every,omitempty"` // 0 if no success is expected
}

// Check returns an error that names each invalid value.
func (t Target) Check() error {
	var errs []error
	if t.Within < 0 {
		errs = append(errs, fmt.Errorf("objective: Within must not be negative, got %v", time.Duration(t.Within)))
	}
	if valid := t.Tolerate >= 0 && t.Tolerate < 1; !valid { // also NaN
		errs = append(errs, fmt.Errorf("objective: Tolerate must be at least 0 and below 1, such as 0.02 for 2%%, got %v", t.Tolerate))
	}
	if t.Every < 0 {
		errs = append(errs, fmt.Errorf("objective: Every must not be negative, got %v", time.Duration(t.Every)))
	}
	return errors.Join(errs...)
}

// isLate reports whether a run that was first due at due has passed its deadline at now.
func (t Target) isLate(due, now int64) bool { return t.Within > 0 && now-due > t.Within }

// extends reports whether t gives a run more time than old did.
func (t Target) extends(old Target) bool {
	return old.Within > 0 && (t.Within == 0 || t.Within > old.Within)
}

// Targets holds the objectives that apply, by task.
type Targets map[string]Target

// CoversFailures reports whether an objective judges the failed runs of a task.
func (t Targets) CoversFailures(task string) bool {
	_, ok := t[task]
	return ok
}

// CoversDelays reports whether an objective also judges its unfinished runs. Without a deadline,
// it would never notice that they wait or retry forever.
func (t Targets) CoversDelays(task string) bool { return t[task].Within > 0 }

// WithDeadline returns the tasks for which CoversDelays is true, in no order.
func (t Targets) WithDeadline() (tasks []string) {
	for task := range t {
		if t.CoversDelays(task) {
			tasks = append(tasks, task)
		}
	}
	return tasks
}

// A RunID identifies a run. The zero value means no run.
type RunID = [16]byte

// A TenantID is the hash of a tenant's name, so that a summary keeps no names of erased tenants.
// The zero value is no tenant.
type TenantID uint64

// TenantOf returns the ID of the tenant with the given name, which may be empty.
func TenantOf(name string) TenantID {
	if name == "" {
		return 0
	}
	return TenantID(max(xxhash.Sum64String(name), 1))
}

// A Run holds the fields of a run that objectives use.
type Run struct {
	ID     RunID
	Tenant TenantID
	Due    int64 // when it was first due
}
