package runlog

import (
	"bytes"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/escapement-go/scheduler/store"
)

// maxLine is the length in bytes at which a line is split.
const maxLine = 16 << 10

// A Voice is the log writer of one attempt. It is safe for concurrent use.
// Its name and methods are part of the public API through worker.Config.Log.
type Voice struct {
	sender  *Sender
	run     store.RunID
	fence   uint64
	attempt int

	// Guarded by the sender's mu.
	lines     []Line // not yet collected by the sender
	buffered  int64  // size of lines
	number    int64  // last line number
	offset    int64  // bytes already collected
	droppedAt int64  // time of the last dropped line; 0 if none

	first [1]Line // initial storage of lines; many attempts log only one
}

// Say logs a line, splitting it if it is too long. It never blocks.
func (v *Voice) Say(l Line) {
	l.Text = strings.ToValidUTF8(l.Text, "\uFFFD")
	for rest := l.Text; ; {
		l.Text, rest = split(rest, maxLine)
		v.sender.add(v, l)
		if rest == "" {
			return
		}
	}
}

func split(text string, limit int) (first, rest string) {
	if len(text) <= limit {
		return text, ""
	}
	for !utf8.RuneStart(text[limit]) { // text is valid UTF-8
		limit--
	}
	return text[:limit], text[limit:]
}

// A LineWriter splits its input into lines. It is safe for concurrent use.
type LineWriter struct {
	emit func(text string)

	mu      sync.Mutex
	line    []byte      // incomplete line
	flushed bool        // the start of the line was emitted
	timer   *FlushTimer // nil unless unfinished lines are flushed
}

// NewLineWriter returns a LineWriter that calls emit with each line, minus the newline.
func NewLineWriter(emit func(text string)) *LineWriter { return &LineWriter{emit: emit} }

// FlushUnfinished makes o emit a line that stays unfinished for [FlushDelay]. The rest
// becomes another line. Call it before the first write.
func (o *LineWriter) FlushUnfinished() { o.timer = NewFlushTimer(&o.mu, o.flushLocked) }

// Write implements [io.Writer]. It never fails.
func (o *LineWriter) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	n := len(p)
	for len(p) > 0 {
		part, ends := p, false
		if end := bytes.IndexByte(p, '\n'); end >= 0 {
			part, ends = p[:end], true
		}
		if free := maxLine + utf8.UTFMax - len(o.line); len(part) >= free {
			part, ends = part[:free], false
		}

		o.line, p = append(o.line, part...), p[len(part):]
		switch {
		case ends:
			o.endLocked()
			p = p[1:]
		case len(o.line) == maxLine+utf8.UTFMax:
			o.splitLocked()
		}
	}
	if len(o.line) > 0 {
		o.timer.Start()
	}
	return n, nil
}

func (o *LineWriter) flushLocked() {
	text := bytes.TrimSuffix(WholeRunes(o.line), []byte("\r")) // it may start the line break
	if len(text) == 0 {
		return
	}
	o.emit(string(text))
	o.line, o.flushed = append(o.line[:0], o.line[len(text):]...), true
}

func (o *LineWriter) splitLocked() {
	end := maxLine
	for end > maxLine-utf8.UTFMax && !utf8.RuneStart(o.line[end]) {
		end--
	}
	o.emit(string(o.line[:end]))
	o.line = append(o.line[:0], o.line[end:]...)
}

func (o *LineWriter) endLocked() {
	if text := bytes.TrimSuffix(o.line, []byte("\r")); len(text) > 0 || !o.flushed {
		o.emit(string(text))
	}
	o.line, o.flushed = o.line[:0], false
	o.timer.Stop()
}

// Close emits any unterminated line.
func (o *LineWriter) Close() {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.line) > 0 {
		o.endLocked()
	}
}
