package remote_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/commandfile"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/reload"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/store"
)

func loadCommandSet(t *testing.T, commands string) *node.HandlerSet {
	t.Helper()
	file, err := commandfile.Parse([]byte("commands:\n" + commands))
	apitest.NoError(t, err)
	_, set, err := reload.Handlers(file, func(string) string { return "" })
	apitest.NoError(t, err)
	return set
}

func TestLongCommands_AreDescribedAfterUpgrade(t *testing.T) {
	command := func(task string) scheduler.Option {
		return apitest.Root.HandlerFeed(node.NewHandlerFeed(loadCommandSet(t, "- {task: "+task+", shell: 'true', params: {region: emea}}")))
	}
	for _, level := range []uint16{store.Level2, store.Level5} {
		apitest.RunSimCluster(t, func(id string) []scheduler.Option {
			if id == "c" {
				return []scheduler.Option{apitest.WithMaxLevel(level)}
			}
			return []scheduler.Option{command("on-" + id)}
		}, func(c *apitest.SimCluster) {
			t, w := c.T, &fixture{t: c.T, net: c.Net}
			defer w.serve("a", c.Nodes["a"])()
			worker := w.startWorker(w.config("worker"), command("on-worker"))
			defer func() { apitest.NoError(t, worker.stop()) }()
			time.Sleep(15 * time.Second)

			for _, level = range []uint16{store.Level5, store.Level6} {
				c.Stop("c")
				apitest.NoError(t, c.NewNode("c", cluster.Config{Peers: c.Peers()}).Start(t.Context()))
				time.Sleep(3 * time.Minute)
				for _, task := range []string{"on-a", "on-worker"} {
					d := apitest.Root.Node(c.Nodes["c"]).Replica.TaskDefaults(task)
					if d == nil || (d.Command != nil) != (level == store.Level6) {
						t.Errorf("defaults of %s at level %d = %+v", task, level, d)
					}
				}
			}
		})
	}
}

func TestWorker_RegistersCommandsAndReloads(t *testing.T) {
	const sales = "- {task: sales, shell: 'true', description: Weekly report, params: {region: emea|apac}}\n"
	for _, level := range []uint16{store.Level5, store.Level6} {
		synctest.Test(t, func(t *testing.T) {
			s := apitest.Start(t, apitest.WithMaxLevel(level), apitest.Root.HandlerFeed(node.NewHandlerFeed(loadCommandSet(t, "- {task: local, shell: 'true'}"))))
			feed := node.NewHandlerFeed(loadCommandSet(t, sales+"- {task: a, shell: 'true'}\n- {task: b, shell: 'true'}"))
			remotetest.StartWorker(t, s, apitest.Root.HandlerFeed(feed))
			for range 2 { // the second reload changes nothing
				time.Sleep(time.Minute)
				feed.Publish(loadCommandSet(t, "- {task: a, shell: 'false'}\n- {task: c, shell: 'true'}\n"+sales))
			}
			time.Sleep(5 * time.Second)

			var audit []string
			for _, e := range apitest.Collect(t, s.Events(t.Context(), scheduler.EventFilter{Kinds: []string{"changed"}})) {
				audit = append(audit, e.Action+": "+e.Detail)
			}
			apitest.NoError(t, s.DefineSchedule(t.Context(), "added", 0, []byte(`{"cron": "@yearly", "task": "c"}`)))
			apitest.NoError(t, s.DefineSchedule(t.Context(), "wrong", 0, []byte(`{"cron": "@yearly", "task": "sales"}`)))
			found, err := s.Lint(t.Context())
			apitest.NoError(t, err)
			if level == store.Level5 {
				apitest.WantEqual(t, "entries and findings at level 5", len(audit)+len(found), 0)
				return
			}

			apitest.WantEqual(t, "audit log", strings.Join(audit, "\n"), "reload commands: added c, changed a, removed b")
			apitest.WantEqual(t, "description", apitest.Root.Node(s).Replica.TaskDefaults("sales").Command.Description, "Weekly report")
			if len(found) != 1 || !strings.Contains(fmt.Sprint(found), "emea|apac") {
				t.Errorf("Lint = %v, want the valid choices", found)
			}
		})
	}
}
