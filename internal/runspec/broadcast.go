package runspec

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/escapement-go/scheduler/store"
)

// BroadcastLabel marks the workers that support broadcasts, which run a task on every
// matching worker. Older and non-Go workers lack the label, so they get no broadcasts.
// [SetBroadcast] makes a run require the label.
const BroadcastLabel = store.BroadcastLabel

// Policies for a broadcast that loses one of its workers. The values are persisted.
const (
	FailIfLost     = "fail_if_lost"
	SkipIfLost     = "skip_if_lost"
	ReassignIfLost = "reassign_if_lost"
)

var broadcastPolicies = []string{FailIfLost, SkipIfLost, ReassignIfLost}

// When a worker is lost during a broadcast, the leader cancels that worker's run. These
// persisted strings record who canceled the run, why, and the run's resulting error.
const (
	LostShardAuthor = "scheduler"
	LostShardNote   = "worker lost"
	LostShardError  = "canceled by " + LostShardAuthor + ": " + LostShardNote
)

// A BroadcastTarget is one of the workers that a broadcast run fans out to.
type BroadcastTarget struct {
	WorkerID
	Session   uint64 `json:"session"`
	Connected bool   `json:"connected"` // if false, it may still reconnect
}

// A WorkerID identifies a worker across restarts.
type WorkerID struct {
	Name   string `json:"name"`
	Remote bool   `json:"remote,omitempty"`
	Site   bool   `json:"site,omitempty"`
}

// BroadcastPolicy returns what a run that fans out to all workers does if it loses one:
// [FailIfLost], [SkipIfLost] or [ReassignIfLost]. For any other run it returns "".
func BroadcastPolicy(spec *store.Spec) string { return labelValue(spec.Labels, BroadcastLabel) }

// SetBroadcast makes a run execute on all matching workers. policy, such as
// [FailIfLost], specifies what happens if one of them is lost.
func SetBroadcast(spec *store.Spec, policy string) error {
	if !slices.Contains(broadcastPolicies, policy) {
		return fmt.Errorf("broadcast policy %q: want %s, %s or %s: %w", policy, FailIfLost, SkipIfLost, ReassignIfLost, store.ErrInvalid)
	}
	// Add the label twice. The value "" matches any worker that has the label, and
	// the second value stores the policy.
	spec.Labels = ReplaceLabel(spec.Labels, BroadcastLabel, "", policy)
	return nil
}

// PinnedSession returns the worker session required by a run's labels, if any.
func PinnedSession(labels []store.Pair) (session uint64, ok bool) {
	value := labelValue(labels, store.SessionLabel)
	if value == "" {
		return 0, false
	}
	session, err := strconv.ParseUint(value, 10, 64)
	return session, err == nil
}

// ReplaceLabel returns a sorted copy of labels in which key has exactly the given
// values. Without values, it removes the key.
func ReplaceLabel(labels []store.Pair, key string, values ...string) (out []store.Pair) {
	for _, l := range labels {
		if l.Key != key {
			out = append(out, l)
		}
	}
	for _, value := range values {
		out = append(out, store.Pair{Key: key, Value: value})
	}
	return sortLabels(out)
}

// sortLabels sorts labels in place, and removes duplicates.
func sortLabels(labels []store.Pair) []store.Pair {
	slices.SortFunc(labels, func(a, b store.Pair) int { return cmp.Or(cmp.Compare(a.Key, b.Key), cmp.Compare(a.Value, b.Value)) })
	return slices.Compact(labels)
}

// CheckLabel validates the name of an application's worker label.
func CheckLabel(name string) error {
	if name == BroadcastLabel {
		return fmt.Errorf("label %q is reserved: %w", name, store.ErrInvalid)
	}
	return CheckUnreservedName("label", name)
}

func labelValue(labels []store.Pair, key string) string {
	for _, l := range labels {
		if l.Key == key && l.Value != "" {
			return l.Value
		}
	}
	return ""
}

func broadcastCodec() runOptionCodec {
	return runOptionCodec{
		Kind:    KindChoice,
		Choices: broadcastPolicies,
		schema:  map[string]any{"enum": broadcastPolicies},
		parse:   func(d OptionValueDecoder) any { return d.Text() },
		apply: func(t, _ *RunTemplate, value any) error {
			if policy, _ := value.(string); policy != "" {
				return SetBroadcast(t.Spec, policy)
			}
			t.Labels = ReplaceLabel(t.Labels, BroadcastLabel)
			return nil
		},
		render: func(t *RunTemplate) (any, bool) {
			policy := BroadcastPolicy(t.Spec)
			return policy, policy != ""
		},
		equal: func(a, b *RunTemplate) bool { return BroadcastPolicy(a.Spec) == BroadcastPolicy(b.Spec) },
	}
}
