package cluster_test

import (
	"errors"
	"fmt"
	"log/slog"
	"regexp"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

func wantLevel(t *testing.T, s *scheduler.Scheduler, want uint16) {
	t.Helper()
	n := apitest.Root.Node(s)
	if err := n.Replica.RequireLevel(t.Context(), want, "feature"); err != nil {
		t.Errorf("RequireLevel(%d): %v", want, err)
	}
	err := n.Replica.RequireLevel(t.Context(), want+1, "feature")
	low, ok := errors.AsType[*scheduler.LevelError](err)
	if !ok || !errors.Is(err, scheduler.ErrFormatLevel) || *low != (scheduler.LevelError{Feature: "feature", Required: want + 1, Active: want}) {
		t.Errorf("RequireLevel(%d): got %v, want a LevelError at level %d", want+1, err, want)
	}
}

func TestFormatLevel_SingleNodeUpgradesDuringStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		wantLevel(t, apitest.Start(t), store.FormatLevel)

		dir := scheduler.WithDataDir(t.TempDir())
		s := apitest.Start(t, dir, apitest.WithMaxLevel(store.Level1))
		wantLevel(t, s, store.Level1)
		apitest.Shutdown(t, s)
		wantLevel(t, apitest.Start(t, dir), store.FormatLevel)
	})
}

func TestFormatLevel_NewClusterStartsAtHighestLevel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, s := range apitest.StartDiskCluster(t, func(string) []scheduler.Option { return nil }).Nodes {
			wantLevel(t, s, store.FormatLevel)
		}
	})
}

func TestFormatLevel_RisesAfterLastMemberUpgrades(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		opts := []scheduler.Option{apitest.WithMaxLevel(store.Level1)}
		c := apitest.StartDiskCluster(t, func(string) []scheduler.Option { return opts })

		var log apitest.LogBuffer
		opts = []scheduler.Option{log.Capture(slog.LevelInfo)}
		for _, id := range []string{"a", "b", "c"} {
			wantLevel(t, c.Nodes["a"], store.Level1)
			c.Stop(id)
			c.Nodes[id] = c.Start(id)
			time.Sleep(5 * time.Second)
		}
		for _, s := range c.Nodes {
			wantLevel(t, s, store.FormatLevel)
		}

		// The key must not be "level", which slog uses for the severity.
		want := regexp.MustCompile(fmt.Sprintf(`data format".* format_level=%d\b`, store.FormatLevel))
		if !want.MatchString(log.String()) {
			t.Errorf("got log\n%s\nwant a line that matches %s", log.String(), want)
		}
	})
}
