package store_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// TestTaskDefaults_Winner plays scripts in which each release declares the task in a
// queue of its own name. The steps are:
//
//	start WORKER RELEASE GENERATION, reconnect WORKER RELEASE GENERATION,
//	stop WORKER, wait DURATION, want RELEASE
func TestTaskDefaults_Winner(t *testing.T) {
	for name, script := range map[string]string{
		"without workers":       "start a old 0; stop a; wait 999h; want old",
		"rolling deploy":        "start a old 0; start b old 0; start c new 0; want new; stop a; start a old 0; want new; stop a; stop b; wait 1h; want new",
		"old worker reconnects": "start a old 0; start b new 0; stop a; reconnect a old 0; wait 1h; want new",
		"all reconnect after an outage": "start a old 0; start b new 0; stop b; stop a; wait 1h; reconnect a old 0; want new; " +
			"wait 30s; want new; reconnect b new 0; wait 1h; want new",
		"new worker restarts":        "start a old 0; start b new 0; stop b; wait 59s; want new; start b new 0; wait 1h; want new",
		"rollback with old workers":  "start a old 0; start b new 0; stop b; wait 59s; want new; wait 1s; want old; stop a; wait 1h; want old",
		"rollback after the deploy":  "start a old 0; start b new 0; stop a; start a old 0; want old; stop b; wait 1h; want old",
		"lower generation starts":    "start b new 2; start a old 1; wait 1h; want new",
		"lower generation remains":   "start b new 2; stop b; wait 1h; start a old 1; want new; wait 1m; want old; reconnect b new 2; want new",
		"higher generation, in turn": "start a old 1; start c newest 3; start b new 2; want newest; stop c; wait 1m; want new; stop b; wait 1m; want old",
	} {
		t.Run(name, func(t *testing.T) {
			s, sessions := store.NewState(), make(map[string]uint64)
			var index uint64
			var now int64
			apply := func(c store.Command) store.Result {
				index++
				results, _ := s.Apply(index, 1, &store.Batch{Level: store.Level3, Elapsed: now, Wall: now, Commands: []store.Command{c}})
				return results[0]
			}
			apply(store.Command{Kind: store.KindSetCluster, Cluster: &store.SetCluster{ID: "c", Level: store.Level3}})

			for i, step := range strings.Split(script, "; ") {
				var verb, arg, release string
				var generation uint64
				_, _ = fmt.Sscan(step, &verb, &arg, &release, &generation) // most steps have fewer words
				switch verb {
				case "start", "reconnect":
					defaults := store.TaskDefaults{Task: "pay", Spec: &store.Spec{Task: "pay", Queue: release}}
					sessions[arg] = apply(store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{
						Node: arg, Worker: true, Tasks: []string{"pay"}, App: "shop", Gen: generation,
						Defaults: &store.SetDefaults{Tasks: []store.TaskDefaults{defaults}, Started: verb == "start"},
					}}).N
				case "stop":
					apply(store.Command{Kind: store.KindEndSession, End: &store.EndSession{ID: sessions[arg]}})
				case "wait":
					d, _ := time.ParseDuration(arg)
					now += int64(d)
				default:
					if got := s.TaskDefaults("pay", now).Spec.Queue; got != arg {
						t.Fatalf("step %d: got the defaults of %s, want %s", i+1, got, arg)
					}
				}
			}
		})
	}
}
