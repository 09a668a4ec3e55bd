package runspec_test

import (
	"testing"

	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
	"github.com/escapement-go/scheduler/store"
)

func TestChange_KeepsRegionalLabels(t *testing.T) {
	run, task := runspec.Default("t"), runspec.Default("t")
	run.Labels = []store.Pair{{Key: "dsik"}, {Key: "region", Value: "eu"}, {Key: store.SiteLabel, Value: "berlin"}}
	task.Labels = []store.Pair{{Key: "disk"}, {Key: "region", Value: "us"}}
	got := runspec.WithTaskOptions(&run, &store.TaskDefaults{Spec: &task, Varying: []string{"requires=region"}}, "requires")
	if got, want := runspec.FormatOption(got, "requires"), `{"disk":[],"region":["eu"],"site":["berlin"]}`; got != want {
		t.Errorf("requires = %s, want %s", got, want)
	}
}

// The state machine has its own list of the options that can change.
func TestChangeable_MatchesStateMachine(t *testing.T) {
	run := &store.Run{Spec: new(runspec.Default("t"))}
	task := &store.TaskDefaults{Spec: &store.Spec{
		Queue: "q", Priority: store.High, Timeout: 1, EndAfter: 1, ExpireAfter: 1, HeartbeatTimeout: 1,
		Retry:  store.Retry{Initial: 1, Max: 1, Factor: 3, Jitter: 0.5, Attempts: 1},
		Labels: []store.Pair{{Key: "disk"}}, Uses: []store.Use{{Name: "gpu", N: 1}},
	}}
	for _, name := range runspec.Changeable {
		if refusal := storeops.Table.CheckRunChange(store.NewState(), run, runspec.WithTaskOptions(run.Spec, task, name), 0); refusal != "" {
			t.Errorf("%s: %s", name, refusal)
		}
	}
}
