package store

import (
	"bytes"
	"slices"
	"strings"
	"unicode/utf8"
	"unsafe"

	"github.com/cespare/xxhash/v2"
)

// evictedFailures summarizes the parts of a run's attempt history and last error
// that are only on disk. It keeps the fields that Apply needs, so that a run can fail
// again, or finish, without being loaded. It is immutable.
type evictedFailures struct {
	// attempts are the oldest of the run's attempts. If there are any, the last one is
	// also RunMore.Attempts[0], without its Error, and later attempts follow it there.
	attempts []attemptRef

	// shortError is RunMore.Error without the bytes that gap identifies, which belong
	// at offset gapAt. Like a [placeholder], it is recognized by its address, so
	// assigning a new error needs no bookkeeping.
	shortError string
	gapAt      uint32
	gap        payloadRef
}

// An attemptRef identifies an evicted [Attempt].
type attemptRef struct {
	textBytes, checksum uint32
	outcome             Outcome
	salvaged            *Attempt // set only during a repair
}

const (
	attemptBytes    = 48 // approximate size of an Attempt without its text
	shortErrorBytes = 32 // an evicted error keeps about this much of its start
)

func newAttemptRef(a *Attempt) attemptRef {
	var buf [256]byte
	sum := xxhash.Sum64(mustEncode(a.MarshalMsg(buf[:0])))
	return attemptRef{textBytes: uint32(a.textBytes()), checksum: uint32(sum), outcome: a.Outcome}
}

func (p attemptRef) identifies(a *Attempt) bool {
	return a.textBytes() == int(p.textBytes) && newAttemptRef(a).checksum == p.checksum
}

func (a *Attempt) textBytes() int { return len(a.Error) + len(a.Worker) }

// splitAttempts returns the run's attempts, oldest first: those that are evicted, and
// then those that are in memory. m may be nil.
func (m *RunMore) splitAttempts() (evicted []attemptRef, resident []Attempt) {
	switch {
	case m == nil:
		return nil, nil
	case m.evicted == nil || len(m.evicted.attempts) == 0:
		return nil, m.Attempts
	}
	return m.evicted.attempts, m.Attempts[1:]
}

// addAttempt records an unsuccessful attempt, and drops the oldest one if there are
// more than [maxRetainedAttempts]. It modifies m in place.
func (m *RunMore) addAttempt(a Attempt) {
	evicted, resident := m.splitAttempts()
	if len(evicted) > 0 && len(evicted)+len(resident) >= maxRetainedAttempts {
		e := *m.evicted
		if e.attempts = evicted[1:]; len(e.attempts) == 0 {
			m.Attempts = resident
		}
		m.evicted = &e
	}
	m.Attempts = appendLatest(m.Attempts, a, maxRetainedAttempts)
}

// outcomes returns the outcomes of the run's attempts, even of evicted ones.
func (m *RunMore) outcomes() (all []Outcome) {
	evicted, resident := m.splitAttempts()
	for _, p := range evicted {
		all = append(all, p.outcome)
	}
	for i := range resident {
		all = append(all, resident[i].Outcome)
	}
	return all
}

// historyBytes returns the approximate size of the run's attempts that are evicted, and
// of those that are not. m may be nil.
func (m *RunMore) historyBytes() (evicted, resident int) {
	refs, attempts := m.splitAttempts()
	for _, p := range refs {
		evicted += attemptBytes + int(p.textBytes)
	}
	for i := range attempts {
		resident += attemptBytes + attempts[i].textBytes()
	}
	return evicted, resident
}

func (m *RunMore) errorEvicted() bool {
	e := m.evicted
	return e != nil && e.gap.size > 0 && len(m.Error) == len(e.shortError) && unsafe.StringData(m.Error) == unsafe.StringData(e.shortError)
}

// errorBytes returns the length of the run's error, even if part of it is evicted.
func (m *RunMore) errorBytes() int {
	if m.errorEvicted() {
		return len(m.Error) + int(m.evicted.gap.size)
	}
	return len(m.Error)
}

// extendError appends text to the run's error. It modifies m in place.
func (m *RunMore) extendError(text string) {
	evicted := m.errorEvicted()
	if m.Error += text; evicted {
		e := *m.evicted
		e.shortError, m.evicted = m.Error, &e
	}
}

// failuresEvicted reports whether any of the run's attempts, or part of its error, is
// only on disk. m may be nil.
func (m *RunMore) failuresEvicted() bool {
	return m != nil && m.evicted != nil && (len(m.evicted.attempts) > 0 || m.errorEvicted())
}

// evictableFailures returns how many bytes of r's attempts, and of the end of its error,
// are worth dropping from memory.
func (e *Eviction) evictableFailures(r *Run) (history, errorTail int) {
	m := r.More
	if m == nil || e.Source == nil {
		return 0, 0
	}
	if evicted, resident := m.historyBytes(); evicted+resident > e.inlineBytes() {
		history = resident
	}

	// The error of a workflow or step may be its final one, which Apply passes on.
	if len(m.Error) <= shortErrorBytes || !r.packable() || m.errorEvicted() {
		return history, 0
	}
	keep := shortErrorBytes
	if r.needsErrorLine() {
		line, _, _ := strings.Cut(m.Error, "\n")
		keep = max(keep, len(line)+1)
	}
	for keep < len(m.Error) && !utf8.RuneStart(m.Error[keep]) {
		keep++
	}
	return history, max(len(m.Error)-keep, 0)
}

// needsErrorLine reports whether Apply may read the first line of r's error. A total
// timeout quotes it, and a schedule or a debounced call can add such a timeout later.
// [State.Unread] reports it too.
func (r *Run) needsErrorLine() bool {
	m := r.More
	return r.Spec.EndAfter > 0 || m.EndBy != 0 || m.Schedule != "" || m.Debounce != nil || r.incompatibility() != 0
}

// withoutFailures returns r.More, or a copy without what evictableFailures counts.
func (e *Eviction) withoutFailures(r *Run) *RunMore {
	history, errorTail := e.evictableFailures(r)
	if history+errorTail == 0 {
		return r.More
	}

	m, next := r.cloneMore(), new(evictedFailures)
	if m.evicted != nil {
		*next = *m.evicted
	}
	if history > 0 {
		evicted, resident := m.splitAttempts()
		next.attempts = append(make([]attemptRef, 0, len(evicted)+len(resident)), evicted...)
		for i := range resident {
			next.attempts = append(next.attempts, newAttemptRef(&resident[i]))
		}
		m.Attempts = []Attempt{resident[len(resident)-1]}
		m.Attempts[0].Error = ""
	}
	if errorTail > 0 {
		at := len(m.Error) - errorTail
		next.shortError, next.gapAt, next.gap = strings.Clone(m.Error[:at]), uint32(at), newPayloadRef([]byte(m.Error[at:]))
		m.Error = next.shortError
	}
	m.evicted = next
	return m
}

// restoreFailures returns a copy of m with the evicted parts that the functions supply.
// findAttempt returns the i-th attempt or nil, and findGap the error's missing bytes or
// "". The attempts stay evicted until all have been found.
func (m *RunMore) restoreFailures(findAttempt func(i int, p attemptRef) *Attempt, findGap func() string) *RunMore {
	n, e := *m, *m.evicted
	if m.errorEvicted() {
		if gap := findGap(); gap != "" {
			n.Error = m.Error[:e.gapAt] + gap + m.Error[e.gapAt:]
		}
	}

	e.attempts = slices.Clone(e.attempts)
	var found []Attempt
	for i := range e.attempts {
		p := &e.attempts[i]
		if p.salvaged == nil {
			p.salvaged = findAttempt(i, *p)
		}
		if p.salvaged != nil {
			found = append(found, *p.salvaged)
		}
	}
	if len(found) > 0 && len(found) == len(e.attempts) {
		n.Attempts, e.attempts = append(found, m.Attempts[1:]...), nil
	}

	if n.evicted = &e; !n.failuresEvicted() {
		n.evicted = nil
	}
	return &n
}

// withFailuresOf restores the evicted failures from stored, another version of the run.
func (m *RunMore) withFailuresOf(stored *RunMore) *RunMore {
	if stored == nil {
		return m
	}
	return m.restoreFailures(func(i int, p attemptRef) *Attempt {
		// Searching from i first hashes each attempt once if the versions are equal.
		var lost *Attempt
		for j := range stored.Attempts {
			switch a := &stored.Attempts[(i+j)%len(stored.Attempts)]; {
			case p.identifies(a):
				return a
			case a.Finished == 0 && a.textBytes() == int(p.textBytes):
				lost = m.lostAttempt(i, p)
			}
		}
		return lost
	}, func() string {
		e := m.evicted
		if len(stored.Error) < int(e.gapAt+e.gap.size) {
			return ""
		}
		if gap := stored.Error[e.gapAt:][:e.gap.size]; newPayloadRef([]byte(gap)) == e.gap || gap == lostText(len(gap)) {
			return gap
		}
		return ""
	})
}

// salvageFailures restores the evicted failures that are intact in data, which holds
// encoded runs or commands and may be corrupt.
func (m *RunMore) salvageFailures(data []byte) *RunMore {
	return m.restoreFailures(func(_ int, p attemptRef) *Attempt {
		// An attempt is encoded as a one-byte map header, and then the key "n".
		for rest := data; len(rest) > 0; {
			at := bytes.Index(rest[1:], []byte("\xa1n"))
			if at < 0 {
				break
			}
			var a Attempt
			if _, err := a.UnmarshalMsg(rest[at:]); err == nil && p.identifies(&a) {
				return new(a)
			}
			rest = rest[at+1:]
		}
		return nil
	}, func() string {
		e := m.evicted
		start := []byte(m.Error[:e.gapAt])
		for rest := data; ; {
			at := bytes.Index(rest, start)
			if at < 0 || len(rest)-at-len(start) < int(e.gap.size) {
				return ""
			}
			if gap := rest[at+len(start):][:e.gap.size]; newPayloadRef(gap) == e.gap {
				return string(gap)
			}
			rest = rest[at+1:]
		}
	})
}

// markFailuresLost replaces the evicted failures with markers. The run can still execute.
func (m *RunMore) markFailuresLost() *RunMore {
	return m.restoreFailures(m.lostAttempt, func() string { return lostText(int(m.evicted.gap.size)) })
}

// lostAttempt returns the marker for the i-th evicted attempt. It has no finish time, but
// keeps the fields that Apply reads: the size, the outcome, and the lease of the last attempt.
func (m *RunMore) lostAttempt(i int, p attemptRef) *Attempt {
	a := Attempt{Outcome: p.outcome}
	if i == len(m.evicted.attempts)-1 {
		a = m.Attempts[0]
	}
	a.Finished, a.Error = 0, lostText(int(p.textBytes)-len(a.Worker))
	return &a
}

// lostText returns n bytes that replace destroyed text. Retention counts their length.
func lostText(n int) string {
	const note = "[lost to disk corruption]"
	return note[:min(n, len(note))] + strings.Repeat(" ", max(n-len(note), 0))
}
