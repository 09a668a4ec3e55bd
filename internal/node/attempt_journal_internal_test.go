package node

import (
	"os"
	"path/filepath"
	"testing"
)

func mustOpenJournal(t *testing.T, path, boot string) (*StartedAttemptJournal, *PreviousProcessAttempts) {
	t.Helper()
	l, past, err := openJournalForBoot(path, boot)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return l, past
}

func mustBegin(t *testing.T, l *StartedAttemptJournal, fence uint64) (slot int) {
	t.Helper()
	slot, err := l.Begin(fence)
	if err != nil {
		t.Fatal(err)
	}
	return slot
}

func TestAttemptJournal_SurvivesKillButNotReboot(t *testing.T) {
	path := filepath.Join(t.TempDir(), "starts")
	l, past := mustOpenJournal(t, path, "boot 1")
	if past.Session != 0 {
		t.Errorf("session of a new file = %d, want 0", past.Session)
	}
	if err := l.SetSession(7); err != nil {
		t.Fatal(err)
	}
	mustBegin(t, l, 100)
	mustBegin(t, l, 102)

	// Reopen without closing, as after a kill.
	_, past = mustOpenJournal(t, path, "boot 1")
	if past.Session != 7 || !past.Started(100) || past.Started(101) || !past.Started(102) {
		t.Errorf("got %+v, want 100 and 102 of session 7", past)
	}
	if _, past = mustOpenJournal(t, path, "boot 2"); past.Session != 0 {
		t.Errorf("after a reboot: got %+v, want no session", past)
	}
}

func TestLongAttemptJournal_RetainsRunningAttempts(t *testing.T) {
	path := filepath.Join(t.TempDir(), "starts")
	l, _ := mustOpenJournal(t, path, "boot")
	if err := l.SetSession(1); err != nil {
		t.Fatal(err)
	}
	mustBegin(t, l, 1) // a long-running handler
	for fence := range uint64(journalSlots + journalSlots/2) {
		l.End(mustBegin(t, l, fence+2))
	}
	_, past := mustOpenJournal(t, path, "boot")
	newest := uint64(journalSlots + journalSlots/2 + 1)
	if !past.Started(1) || past.Started(2) || !past.Started(newest-journalSlots/2) || !past.Started(newest) {
		t.Error("want only the running and the newest attempts")
	}
}

func TestAttemptJournal_ReturnsWriteError(t *testing.T) {
	l, _ := mustOpenJournal(t, filepath.Join(t.TempDir(), "starts"), "boot")
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := l.Begin(1); err == nil {
		t.Error("Begin on a closed journal succeeded")
	}
}

func TestAttemptJournal_RecoversFromFailedHeaderWrite(t *testing.T) {
	path := filepath.Join(t.TempDir(), "starts")
	l, _ := mustOpenJournal(t, path, "boot")
	readOnly, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer readOnly.Close()

	writable := l.f
	l.f = readOnly
	if err := l.SetSession(7); err == nil {
		t.Error("SetSession on an unwritable file succeeded")
	}
	if _, err := l.Begin(1); err == nil {
		t.Error("Begin on an unwritable file succeeded")
	}

	l.f = writable
	mustBegin(t, l, 2)
	if _, past := mustOpenJournal(t, path, "boot"); past.Session != 7 || past.Started(1) || !past.Started(2) {
		t.Errorf("got %+v, want only attempt 2 of session 7", past)
	}
}
