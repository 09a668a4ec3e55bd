package cluster

import (
	"bytes"
	"errors"
	"log/slog"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
)

func TestRaftLogger_DemotesCompactionButNotDiskErrors(t *testing.T) {
	var out bytes.Buffer
	l := newRaftLogger(slog.New(slog.NewTextHandler(&out, nil)))
	l.Error("failed to get log", "index", 1, "error", raft.ErrLogNotFound)
	if out.Len() > 0 {
		t.Errorf("logged %s", out.String())
	}
	l.Error("failed to get log", "index", 1, "error", errors.New("disk failed"))
	if !strings.Contains(out.String(), "disk failed") {
		t.Errorf("logged %q, want the fault", out.String())
	}
}
