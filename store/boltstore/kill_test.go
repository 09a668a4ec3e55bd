package boltstore_test

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"testing"

	"github.com/escapement-go/scheduler/internal/test/thorough"
)

const (
	killDirEnv      = "BOLTSTORE_KILL_DIR"
	entriesPerFlush = 5
)

// A child process commits while it seals, deletes and compacts on other goroutines. It is
// killed at whatever point it has reached after a number of commits.
func TestLongMaintain_SurvivesKill(t *testing.T) {
	if dir := os.Getenv(killDirEnv); dir != "" {
		commitUntilKilled(t, dir)
		return
	}
	m := newMirror(t, t.TempDir(), 9)
	for round := range thorough.Rounds(t, 2, 8) {
		dir := t.TempDir()
		child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
		child.Env = append(os.Environ(), killDirEnv+"="+dir, "GOTMPDIR="+t.TempDir(), "TMPDIR="+t.TempDir())
		out, err := child.StdoutPipe()
		noError(t, errors.Join(err, child.Start()))

		var acknowledged uint64
		for lines := bufio.NewScanner(out); acknowledged < m.index+uint64(60+round); {
			lines.Scan()
			if _, err := fmt.Sscanf(lines.Text(), "committed %d", &acknowledged); err != nil {
				t.Fatalf("child printed %q", lines.Text())
			}
		}
		noError(t, child.Process.Kill())
		_ = child.Wait() // it reports the kill

		s := mustOpen(t, dir)
		if got := s.Stats().Index; got < acknowledged {
			t.Fatalf("opened at index %d after a commit of %d", got, acknowledged)
		}
		for m.index < s.Stats().Index {
			m.advance(entriesPerFlush)
		}
		m.check(s)
		noError(t, s.Purge(t.Context()))
		m.check(s)
	}
}

func commitUntilKilled(t *testing.T, dir string) {
	shrinkThresholds(t)
	m := newMirror(t, dir, 9)
	go m.s.Maintain(t.Context(), func(err error) { fmt.Println(err) })
	go func() {
		for t.Context().Err() == nil {
			if err := m.s.Purge(t.Context()); err != nil {
				fmt.Println(err)
			}
		}
	}()
	for range 2000 { // ends even if the parent does not kill it
		m.advance(entriesPerFlush)
		fmt.Println("committed", m.index)
	}
}
