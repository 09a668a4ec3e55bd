package console_test

import (
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestNodes_say_what_is_on_disk(t *testing.T) {
	dir := t.TempDir()
	inBubble(t, console.Config{}, func(w *world) {
		var c console.Cluster
		if w.ask(&c, "GET nodes", ""); c.DiskUsed == 0 || c.DiskFree == 0 {
			t.Errorf("got %d bytes on disk and %d free", c.DiskUsed, c.DiskFree)
		}
	}, scheduler.WithDataDir(dir))
}

// A leader dies. Whoever leads next has never heard of it, and yet has to say that one node is missing.
func TestNodes_say_that_the_last_leader_is_silent(t *testing.T) {
	apitest.InBubble(t, func(string) []scheduler.Option { return nil }, func(c *apitest.World) {
		dead := c.Leader()
		c.Kill(dead)
		time.Sleep(time.Minute)

		w := &world{T: c.T, s: c.Nodes[c.Leader()]}
		w.h = console.New(w.s, console.Config{})
		var got console.Cluster
		w.ask(&got, "GET nodes", "")
		for _, n := range got.Nodes {
			contact, _ := time.ParseDuration(n.Contact)
			if silent := contact > 30*time.Second; silent != (n.ID == dead) {
				t.Errorf("%s was killed a minute ago: the contact to %s was %q ago", dead, n.ID, n.Contact)
			}
		}
	})
}
