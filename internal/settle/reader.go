// Package settle reads watched YAML or JSON files, and decides whether they are completely
// written. A prefix of such a file is often valid, and may mean something very different.
//
// A closed file is complete if it replaced the previous one, as a rename does, or if an
// operator has confirmed it. Only one that was rewritten in place is judged by its text.
package settle

import (
	"bytes"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/textparse"
	"github.com/escapement-go/scheduler/internal/timeskip"
)

// PollInterval is how often to check watched files. Polling is cheap and, unlike file
// notifications, works on network and overlay mounts.
const PollInterval = time.Second

// settleTime is one poll, less an allowance for jitter.
const settleTime = PollInterval * 9 / 10

// ErrIncomplete means that a file must not be applied yet.
var ErrIncomplete = errors.New("may be incomplete")

// A Reader reads a set of files repeatedly, and compares them with the last version that
// the caller accepted. It is safe for concurrent use.
type Reader struct {
	// ReadFile returns the contents of a file. It is required.
	ReadFile func(path string) ([]byte, error)
	// StateFile, if set, is where the wait for a truncated file is kept across restarts.
	StateFile string
	// TestClock is nil outside of schedulertest.RealIO.
	TestClock *timeskip.Clock

	mu        sync.Mutex
	cutOff    cutOffRecord
	accepted  map[string]version // by path; nil at startup
	latest    map[string]version // nil before the first reading
	revision  int
	changedAt time.Time
}

// A Reading is the state of the files at one time.
type Reading struct {
	// Revision is positive, and grows whenever the files differ from the previous reading.
	Revision int
	// Settled means that they have been unchanged for a poll, or were confirmed. Until
	// then an edit may be in progress, so neither apply nor report them.
	Settled bool
	// Incomplete is nil, or an [ErrIncomplete] with the reasons to read them again later.
	Incomplete error

	files map[string]version
}

// File returns the contents of one of the files, or the error of reading it.
func (r *Reading) File(path string) ([]byte, error) { return r.files[path].data, r.files[path].err }

type version struct {
	data    []byte
	err     error
	text    []byte // data in UTF-8
	id      identity
	since   time.Time // when this text was first read
	open    bool      // for writing
	trusted bool      // it is complete, however it ends
}

func (v version) sameContents(other version) bool {
	return bytes.Equal(v.data, other.data) && fmt.Sprint(v.err) == fmt.Sprint(other.err)
}

// Read reads the files at paths.
func (r *Reader) Read(paths ...string) *Reading { return r.read(paths, false) }

// Confirm is like Read, but an operator has declared that the files are complete. That
// holds for those that are closed, until they change.
func (r *Reader) Confirm(paths ...string) *Reading { return r.read(paths, true) }

func (r *Reader) read(paths []string, confirmed bool) *Reading {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.latest == nil {
		r.loadCutOffLocked()
	}

	start := r.TestClock.Now()
	changed := r.latest == nil || len(paths) != len(r.latest)
	files := make(map[string]version, len(paths))
	for _, path := range paths {
		files[path] = r.readFileLocked(path, confirmed)
		last, known := r.latest[path]
		changed = changed || !known || !last.sameContents(files[path])
	}
	r.latest = files

	if changed {
		r.revision++
		r.changedAt = start
	}
	if confirmed {
		r.changedAt = time.Time{}
	}
	return &Reading{Revision: r.revision, Settled: start.Sub(r.changedAt) >= settleTime, Incomplete: r.checkLocked(paths), files: files}
}

func (r *Reader) readFileLocked(path string, confirmed bool) version {
	stamp := Stamp(path)
	v := version{id: identify(path), since: r.TestClock.Now()}
	v.data, v.err = r.ReadFile(path)
	v.text, _ = textparse.UTF8(v.data)               // the parser reports an invalid encoding
	v.open = hasWriter(path) || stamp != Stamp(path) // a writer may have finished meanwhile

	first := r.latest == nil
	last, known := r.latest[path]
	if known && last.sameContents(v) && last.open == v.open {
		v.since, v.trusted = last.since, last.trusted
	}
	if first {
		if since, ok := r.cutOff[digest(v.text)]; ok && since.Before(v.since) {
			v.since = since
		}
	}

	replaced := !first && !v.id.equal(last.id)
	if !v.open && (confirmed || replaced) {
		v.trusted = true
	}
	return v
}

// checkLocked returns why the latest files must wait, and records the truncated ones.
func (r *Reader) checkLocked(paths []string) error {
	var errs []error
	cutOff := make(cutOffRecord)
	for _, path := range paths {
		old, v := r.accepted[path], r.latest[path]
		reason := r.reasonToWaitLocked(old, v)
		if reason == "" {
			continue
		}
		errs = append(errs, fmt.Errorf("%s %w: %s", path, ErrIncomplete, reason))
		if r.delayLocked(old, v) == truncatedDelay {
			cutOff[digest(v.text)] = v.since
		}
	}
	return errors.Join(append(errs, r.saveCutOffLocked(cutOff))...)
}

// Accept makes the files of a reading the baseline for later ones.
func (r *Reader) Accept(reading *Reading) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.accepted = reading.files
}

// SetBaseline makes every later reading of path count as an edit of text.
func (r *Reader) SetBaseline(path string, text []byte) {
	r.Accept(&Reading{files: map[string]version{path: {text: text}}})
}

// EndStartup makes every later reading count as an edit, even if none was accepted.
func (r *Reader) EndStartup() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.accepted == nil {
		r.accepted = make(map[string]version)
	}
}
