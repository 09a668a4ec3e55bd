// Package settle decides whether a watched YAML or JSON file is completely written. A
// prefix of such a file is often valid, and may mean something very different.
package settle

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/textparse"
)

// How long a doubtful file must stay unchanged before it counts as complete.
const (
	keptOpenDelay  = 10 * time.Second // its writer may never close it
	midLineDelay   = time.Minute      // it has lost its final newline
	truncatedDelay = 10 * time.Minute // it ends with a part of a line that it had before
)

// ErrIncomplete means that a file must not be applied yet.
var ErrIncomplete = errors.New("may be incomplete")

// A Tracker compares each reading of a set of files with the last one that it accepted.
// The zero value is ready for the reading at startup. It is not safe for concurrent use.
type Tracker struct {
	// StateFile, if set, is where the wait for a truncated file is kept across restarts.
	StateFile string

	cutOff   cutOffRecord
	accepted map[string]version // by path; nil at startup
	latest   map[string]version
}

type version struct {
	text  []byte
	since time.Time // when this text was first read
	open  bool      // for writing
}

// Check takes the contents of files, by path, and returns an [ErrIncomplete] if the caller
// should read them again later. Otherwise the caller must confirm that they are unchanged,
// since a writer may have finished after they were read, and call [Tracker.Accept].
func (t *Tracker) Check(files map[string][]byte) error {
	if t.latest == nil {
		t.loadCutOff()
	}

	var errs []error
	cutOff := make(cutOffRecord)
	latest := make(map[string]version, len(files))
	for _, path := range slices.Sorted(maps.Keys(files)) {
		text, _ := textparse.UTF8(files[path]) // the parser reports an invalid encoding
		v := version{text: text, since: time.Now(), open: hasWriter(path)}
		if last, ok := t.latest[path]; ok && bytes.Equal(last.text, text) && last.open == v.open {
			v.since = last.since
		}
		if since, ok := t.cutOff[digest(text)]; ok && t.latest == nil && since.Before(v.since) {
			v.since = since
		}
		latest[path] = v

		old := t.accepted[path]
		reason := t.reasonToWait(old, v)
		if reason == "" {
			continue
		}
		errs = append(errs, fmt.Errorf("%s %w: %s", path, ErrIncomplete, reason))
		if t.delay(old, v) == truncatedDelay {
			cutOff[digest(text)] = v.since
		}
	}
	t.latest = latest
	errs = append(errs, t.saveCutOff(cutOff))
	return errors.Join(errs...)
}

// Accept makes the files of the last Check the baseline for later ones.
func (t *Tracker) Accept() { t.accepted = t.latest }

// SetBaseline makes every later reading of path count as an edit of text.
func (t *Tracker) SetBaseline(path string, text []byte) {
	t.accepted = map[string]version{path: {text: text}}
}

// EndStartup makes every later reading count as an edit, even if none was accepted.
func (t *Tracker) EndStartup() {
	if t.accepted == nil {
		t.accepted = make(map[string]version)
	}
}

// reasonToWait returns "" if v may replace old, which is zero for a new file.
func (t *Tracker) reasonToWait(old, v version) string {
	starting, age := t.accepted == nil, time.Since(v.since)
	switch {
	case len(old.text) > 0 && bytes.Equal(old.text, v.text):
		return ""
	case v.open:
		keptOpen := (starting || old.open) && age >= keptOpenDelay
		if keptOpen && !EndsMidLine(v.text) {
			return ""
		}
		return "a process has it open for writing"
	}

	delay := t.delay(old, v)
	if age >= delay {
		return ""
	}
	return fmt.Sprintf("it ends in the middle of a line, so it is applied only after %v without a change (add a final newline if it is complete)", delay)
}

// delay returns the time that v must stay unchanged, once closed, before it replaces old.
func (t *Tracker) delay(old, v version) time.Duration {
	if _, recorded := t.cutOff[digest(v.text)]; recorded {
		return truncatedDelay
	}
	if t.accepted == nil || !EndsMidLine(v.text) {
		return 0
	}
	return cutOffDelay(old.text, v.text)
}

// Truncated reports whether text ends with a part of a line of old.
func Truncated(old, text []byte) bool {
	return EndsMidLine(text) && cutOffDelay(old, text) == truncatedDelay
}

// cutOffDelay returns the delay before text, which ends in mid-line, replaces old.
func cutOffDelay(old, text []byte) time.Duration {
	end := lastLine(text)
	if bytes.Equal(end, lastLine(bytes.TrimRight(old, "\r\n"))) {
		return 0
	}
	for line := range bytes.Lines(old) {
		if rest, ok := bytes.CutPrefix(line, end); ok && len(bytes.TrimSpace(rest)) > 0 {
			return truncatedDelay
		}
	}
	if EndsMidLine(old) { // its author omits final newlines
		return 0
	}
	return midLineDelay
}

func lastLine(text []byte) []byte { return text[bytes.LastIndexAny(text, "\r\n")+1:] }

// flowEntry matches a line such as "- {id: a}" or "schedules: []", which is invalid if cut.
var flowEntry = regexp.MustCompile(`^(\s*- +\{|\w+: +[\[{]).*[\]}]\s*$`)

// EndsMidLine reports whether the last line of a valid file could be part of a longer one.
func EndsMidLine(text []byte) bool {
	line := lastLine(text)
	isJSON := bytes.HasPrefix(bytes.TrimSpace(text), []byte("{"))
	return len(line) > 0 && !isJSON && !flowEntry.Match(line)
}
