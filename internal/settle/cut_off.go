package settle

import (
	"bytes"
	"fmt"
	"regexp"
	"time"
)

// How long a doubtful file must stay unchanged before it counts as complete.
const (
	keptOpenDelay  = 10 * time.Second // its writer may never close it
	midLineDelay   = time.Minute      // it has lost its final newline
	truncatedDelay = 10 * time.Minute // it ends with a part of a line that it had before
)

// reasonToWaitLocked returns "" if v may replace old, which is zero for a new file.
func (r *Reader) reasonToWaitLocked(old, v version) string {
	starting, age := r.accepted == nil, r.TestClock.Since(v.since)
	switch {
	case v.err != nil, v.trusted, len(old.text) > 0 && bytes.Equal(old.text, v.text):
		return ""
	case v.open:
		keptOpen := (starting || old.open) && age >= keptOpenDelay
		if keptOpen && !EndsMidLine(v.text) {
			return ""
		}
		return "a process has it open for writing"
	}

	delay := r.delayLocked(old, v)
	if age >= delay {
		return ""
	}
	return fmt.Sprintf("it ends in the middle of a line, so it is applied only after %v without a change (if it is complete, add a final newline or rename it into place)", delay)
}

// delayLocked returns the time that v must stay unchanged, once closed, before it replaces old.
func (r *Reader) delayLocked(old, v version) time.Duration {
	if _, recorded := r.cutOff[digest(v.text)]; recorded {
		return truncatedDelay
	}
	if r.accepted == nil || !EndsMidLine(v.text) {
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
