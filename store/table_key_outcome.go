package store

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler/internal/format"
)

// keyOutcomeSpace is the [Record] namespace of a [keyOutcomeTable]. A record's key is a
// [keyDigest], its data the run's ID and its version the log index. The record sinceKey
// has only a version.
const keyOutcomeSpace, sinceKey = "\x01key-outcomes", "since"

// maxKeyOutcomes bounds a [keyOutcomeTable] to a few megabytes. All replicas must agree on it.
const maxKeyOutcomes = 100_000

// A keyOutcomeTable lists the unique and debounce keys whose latest run did not succeed.
// An unsuccessful run that it does not list was therefore superseded. Deletion and
// retention do not change the table, so that holds after the newer run is gone.
type keyOutcomeTable struct {
	*stateMachineContext
	byKey map[keyDigest]keyOutcome
	since uint64 // log index from which it is complete; 0 while it is unused
}

// A keyDigest identifies a key without holding its text, which a purge would have to remove.
type keyDigest [16]byte

type keyOutcome struct {
	run   RunID
	index uint64
}

func (r *Run) hasOutcomeKey() bool {
	return r.More != nil && (r.More.Debounce != nil || r.More.Unique != "")
}

func (r *Run) keyDigest() keyDigest {
	var key []byte
	if d := r.More.Debounce; d != nil {
		key = appendDebounceKey(nil, r.Spec, d.Key)
	} else {
		key = []byte(r.Spec.Tenant + "\x01" + r.uniqueKey()) // a lookup may be limited to a tenant
	}
	sum := sha256.Sum256(key)
	return keyDigest(sum[:])
}

func (t *keyOutcomeTable) load(r *Record) error {
	switch {
	case r.Key == sinceKey:
		t.since = r.Version
	case len(r.Key) != len(keyDigest{}) || len(r.Data) != len(RunID{}):
		return fmt.Errorf("%w: malformed outcome of a key", ErrFormat)
	default:
		t.byKey[keyDigest([]byte(r.Key))] = keyOutcome{RunID(r.Data), r.Version}
	}
	return nil
}

// Superseded reports whether a later run with the unique or debounce key of the finished
// run r is known to have replaced its outcome, even if that run is gone. It is false for a
// successful run, and for runs from before format level 4.
func (s *State) Superseded(r *Run) bool { return s.uniqueKeyTable.outcomes.superseded(r) }

func (t *keyOutcomeTable) superseded(r *Run) bool {
	covered := t.since != 0 && r.Index >= t.since && r.State != Succeeded && r.hasOutcomeKey()
	return covered && t.byKey[r.keyDigest()].run != r.ID
}

// forget records that r is now the latest run of its key, and has not failed.
func (t *keyOutcomeTable) forget(r *Run) {
	if len(t.byKey) > 0 {
		t.remove(r.keyDigest())
	}
}

// resolve removes r, which now counts as a success, if it is the latest run of its key.
func (t *keyOutcomeTable) resolve(r *Run) {
	if r.hasOutcomeKey() && t.byKey[r.keyDigest()].run == r.ID {
		t.forget(r)
	}
}

func (t *keyOutcomeTable) remove(key keyDigest) {
	if _, listed := t.byKey[key]; listed {
		delete(t.byKey, key)
		t.dirty.Records[keyOutcome{}.record(key).ID()] = nil
	}
}

// put lists r as the latest run of its key. Beyond the limit, it drops the oldest eighth.
func (t *keyOutcomeTable) put(r *Run) {
	key, o := r.keyDigest(), keyOutcome{r.ID, t.meta.Index}
	row := o.record(key)
	if t.byKey[key], t.dirty.Records[row.ID()] = o, row; len(t.byKey) <= maxKeyOutcomes {
		return
	}

	indexes := make([]uint64, 0, len(t.byKey))
	for _, o := range t.byKey {
		indexes = append(indexes, o.index)
	}
	slices.Sort(indexes)
	t.setSince(indexes[len(indexes)/8] + 1)
	for key, o := range t.byKey { // order does not matter
		if o.index < t.since {
			t.remove(key)
		}
	}
}

func (t *keyOutcomeTable) setSince(index uint64) {
	t.since = index
	row := t.sinceRecord()
	t.dirty.Records[row.ID()] = row
}

func (t *keyOutcomeTable) sinceRecord() *Record {
	return &Record{Space: keyOutcomeSpace, Key: sinceKey, Version: t.since}
}

func (o keyOutcome) record(key keyDigest) *Record {
	return &Record{Space: keyOutcomeSpace, Key: string(key[:]), Version: o.index, Data: o.run[:]}
}

func (t *keyOutcomeTable) records() (all []*Record) {
	for key, o := range t.byKey {
		all = append(all, o.record(key))
	}
	if t.since != 0 {
		all = append(all, t.sinceRecord())
	}
	return all
}

// recordKeyOutcome records the outcome of n, which is finishing and still holds its key.
// The latest run of a unique key is the last to finish, and that of a debounce key the
// one with the newest input.
func (f *runFinalizer) recordKeyOutcome(n *Run) {
	if !n.hasOutcomeKey() || !format.KeyOutcomes.Open(f) {
		return
	}
	t := &f.uniques.outcomes
	if t.since == 0 && n.State != Succeeded {
		t.setSince(f.meta.Index)
	}

	if d := n.More.Debounce; d != nil {
		switch runs := f.uniques.debounced.get(n.Spec, d.Key); {
		case runs.followUp == n.ID: // it ends before the run that it waited for
			current := f.runs.LiveRun(runs.current)
			next, state := current.mutableCopy(), *current.More.Debounce
			state.Superseded, next.More.Debounce = true, &state
			f.runs.publish(current, &next, EventSteps)
		case d.Superseded || !runs.followUp.IsZero():
			return
		}
	}
	if n.State == Succeeded {
		t.forget(n)
	} else {
		t.put(n)
	}
}
