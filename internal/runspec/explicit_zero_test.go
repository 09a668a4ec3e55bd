package runspec_test

import (
	"testing"

	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/store"
)

func TestOptionValues_ZeroOverridesDefault(t *testing.T) {
	defaults := runspec.RunTemplate{Spec: new(runspec.Default("task"))}
	defaults.Timeout, defaults.HeartbeatTimeout, defaults.Cost, defaults.Retain = 1, 2, 3, 4

	got, _, err := runspec.OptionValues{"timeout": int64(0), "retain": nil, "heartbeat_timeout": int64(0), "cost": uint32(0)}.Apply(nil, defaults)
	if err != nil || got.Timeout != 1 || got.Retain != 4 || got.HeartbeatTimeout != 0 || got.Cost != 0 {
		t.Errorf("got %+v, %v; want only the default timeout and retention", got.Spec, err)
	}
}

func TestInherit_ZeroOverridesDefault(t *testing.T) {
	own, registered := runspec.Default("task"), runspec.Default("task")
	registered.HeartbeatTimeout, registered.PauseOnFailure = 1, 2
	for set, want := range map[store.ByName][2]int64{0: {1, 2}, runspec.OwnHeartbeatTimeout: {0, 2}, runspec.OwnPauseOnFailure: {1, 0}} {
		got, err := runspec.Inherit(&own, store.Inherits|set, &store.TaskDefaults{Task: "task", Spec: &registered})
		if err != nil || [2]int64{got.HeartbeatTimeout, got.PauseOnFailure} != want {
			t.Errorf("flags %b: got %+v, %v; want %v", set, got, err, want)
		}
	}
}
