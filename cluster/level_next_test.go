//go:build nextformat

package cluster_test

import (
	"testing"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/store"
)

func TestLevel_SingleNodeFollowsBuild(t *testing.T) {
	n := open(t, cluster.Setup{})
	ctx := deadline(t)
	for level := uint16(0); level != store.FormatLevel; {
		n.View(func(st *store.State) { level = st.Meta().Level })
		if !nextPoll(ctx) {
			t.Fatalf("level %d, want %d", level, store.FormatLevel)
		}
	}
}
