package cluster

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

func TestAutopilot_ReelectionDoesNotRegainContact(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		n := &Node{cfg: Setup{ID: "a"}, log: slog.New(slog.NewTextHandler(&log, nil)), peerStatuses: newPeerStatusTracker()}
		want := func(lost, regained int) {
			t.Helper()
			(&raftAutopilot{Node: n}).logContactChanges(raft.Configuration{Servers: []raft.Server{{ID: "a"}, {ID: "b"}}})
			if strings.Count(log.String(), "lost contact") != lost || strings.Count(log.String(), "regained contact") != regained {
				t.Fatalf("want contact lost %d times and regained %d times, got:\n%s", lost, regained, &log)
			}
		}

		n.leaderSince.Store(new(time.Now()))
		want(0, 0)
		time.Sleep(2 * contactTimeout)
		want(1, 0)

		n.leaderSince.Store(new(time.Now()))
		n.peerStatuses.reset()
		want(1, 0)

		n.peerStatuses.record("b", new(peerStatus), 0)
		want(1, 1)
	})
}
