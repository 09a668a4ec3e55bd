package node

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
	"sync"
)

// The file is a header and a ring of fences, the oldest of which give way to new ones.
//
//	magic, 8 bytes │ session, 8 │ name of the boot, 48 │ fence, 8 │ fence, 8 │ …
const (
	journalMagic      = "starts 1"
	journalHeaderSize = 64

	// places is how many fences there is room for. The fence of a handler that runs keeps its place. One whose handler has
	// returned has to stay until the report is in the log; by then a pool begins some 25,000 others at most.
	journalSlots = 1 << 16
)

// errFull means that handlers that run have all places.
var errJournalFull = errors.New("starts: too many attempts at a time")

// A Log notes what a process begins. It is safe for concurrent use.
type attemptJournal struct {
	f    *os.File
	boot string

	mu   sync.Mutex         // guards both below
	runs [journalSlots]bool // whether the handler of the attempt in a place still runs
	next int
}

// A Past is what the process before has begun.
type priorAttempts struct {
	Session uint64 // its worker session; 0 if nothing is known
	begun   map[uint64]struct{}
}

// Begun reports whether the attempt under a fence of Session had begun.
func (p *priorAttempts) Begun(fence uint64) bool {
	_, ok := p.begun[fence]
	return ok
}

// Open opens the file at path, or makes it, and returns what it says of the process before. The Log is nil on systems that
// do not tell one boot from another.
func openAttemptJournal(path string) (*attemptJournal, *priorAttempts, error) {
	name, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	boot := strings.TrimSpace(string(name))
	if err != nil || boot == "" || len(boot) > journalHeaderSize-16 {
		return nil, new(priorAttempts), nil //nolint:nilerr // as on most systems other than Linux
	}
	return openJournalForBoot(path, boot)
}

func openJournalForBoot(path, boot string) (*attemptJournal, *priorAttempts, error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, nil, fmt.Errorf("starts: %w", err)
	}
	data := make([]byte, journalHeaderSize+8*journalSlots)
	n, err := f.ReadAt(data, 0)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, nil, errors.Join(fmt.Errorf("starts: %w", err), f.Close())
	}
	return &attemptJournal{f: f, boot: boot}, parseAttemptJournal(data[:n], boot), nil
}

func parseAttemptJournal(data []byte, boot string) *priorAttempts {
	p := new(priorAttempts)
	if len(data) < journalHeaderSize || string(data[:8]) != journalMagic || strings.TrimRight(string(data[16:journalHeaderSize]), "\x00") != boot {
		return p
	}
	p.Session, p.begun = binary.LittleEndian.Uint64(data[8:]), make(map[uint64]struct{})
	for data = data[journalHeaderSize:]; len(data) >= 8; data = data[8:] {
		if fence := binary.LittleEndian.Uint64(data); fence != 0 {
			p.begun[fence] = struct{}{}
		}
	}
	return p
}

// Follow has the log be about another session. Nothing of the session may have begun.
func (l *attemptJournal) Follow(session uint64) error {
	head := make([]byte, journalHeaderSize)
	copy(head, journalMagic)
	binary.LittleEndian.PutUint64(head[8:], session)
	copy(head[16:], l.boot)
	if _, err := l.f.WriteAt(head, 0); err != nil {
		return fmt.Errorf("starts: %w", err)
	}
	return nil
}

// Begin notes that the attempt under a fence is about to begin; after an error it must not. Its handler must be followed by
// End of the place.
func (l *attemptJournal) Begin(fence uint64) (slot int, err error) {
	if slot = l.take(); slot < 0 {
		return slot, errJournalFull
	}
	if _, err := l.f.WriteAt(binary.LittleEndian.AppendUint64(nil, fence), journalHeaderSize+8*int64(slot)); err != nil {
		l.End(slot)
		return -1, fmt.Errorf("starts: %w", err)
	}
	return slot, nil
}

func (l *attemptJournal) take() (slot int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for range journalSlots {
		slot, l.next = l.next, (l.next+1)%journalSlots
		if !l.runs[slot] {
			l.runs[slot] = true
			return slot
		}
	}
	return -1
}

// End notes that a handler has returned.
func (l *attemptJournal) End(slot int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.runs[slot] = false
}

// Close closes the file.
func (l *attemptJournal) Close() error {
	if err := l.f.Close(); err != nil && !errors.Is(err, fs.ErrClosed) {
		return fmt.Errorf("starts: %w", err)
	}
	return nil
}
