package node

import (
	"path/filepath"
	"testing"
)

// reopened opens a log and fails the test if that fails.
func mustOpenJournal(t *testing.T, path, boot string) (*attemptJournal, *priorAttempts) {
	t.Helper()
	l, past, err := openJournalForBoot(path, boot)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return l, past
}

func mustBegin(t *testing.T, l *attemptJournal, fence uint64) (slot int) {
	t.Helper()
	slot, err := l.Begin(fence)
	if err != nil {
		t.Fatal(err)
	}
	return slot
}

func TestLog_tells_what_a_killed_process_had_begun(t *testing.T) {
	path := filepath.Join(t.TempDir(), "starts")
	l, past := mustOpenJournal(t, path, "boot 1")
	if past.Session != 0 {
		t.Errorf("of a new file: session %d", past.Session)
	}
	if err := l.Follow(7); err != nil {
		t.Fatal(err)
	}
	mustBegin(t, l, 100)
	mustBegin(t, l, 102)

	// It is not closed: the process is killed.
	_, past = mustOpenJournal(t, path, "boot 1")
	if past.Session != 7 || !past.Begun(100) || past.Begun(101) || !past.Begun(102) {
		t.Errorf("got %+v, want 100 and 102 of session 7", past)
	}
	if _, past = mustOpenJournal(t, path, "boot 2"); past.Session != 0 {
		t.Errorf("after another boot of the machine: got %+v, want that nothing is known", past)
	}
}

func TestLog_keeps_what_runs(t *testing.T) {
	path := filepath.Join(t.TempDir(), "starts")
	l, _ := mustOpenJournal(t, path, "boot")
	if err := l.Follow(1); err != nil {
		t.Fatal(err)
	}
	mustBegin(t, l, 1) // a handler that runs for long
	for fence := range uint64(journalSlots + journalSlots/2) {
		l.End(mustBegin(t, l, fence+2))
	}
	_, past := mustOpenJournal(t, path, "boot")
	newest := uint64(journalSlots + journalSlots/2 + 1)
	if !past.Begun(1) || past.Begun(2) || !past.Begun(newest-journalSlots/2) || !past.Begun(newest) {
		t.Error("want the long one and the newest ones to be there, and no old one")
	}
}

func TestLog_refuses_what_it_cannot_write_down(t *testing.T) {
	l, _ := mustOpenJournal(t, filepath.Join(t.TempDir(), "starts"), "boot")
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := l.Begin(1); err == nil {
		t.Error("got no error, want one")
	}
}
