package store

import (
	"strconv"
	"testing"
)

// BenchmarkForRun measures what following its task adds to a schedule's tick.
func BenchmarkForRun(b *testing.B) {
	s := NewState()
	task := builtInSpec
	task.Task, task.Timeout, task.Labels = "bill", 1, []Pair{{"region", "eu"}}
	s.taskDefaultsTable.register(new(Session), &SetDefaults{Tasks: []TaskDefaults{{Task: "bill", Spec: &task}}})

	for name, tenants := range map[string][]string{"no tenant": {""}, "tenants": {"acme", "lotus", "maple"}} {
		var specs []*Spec
		for _, tenant := range tenants {
			specs = append(specs, s.specs.internSpec(&Spec{Task: "bill", Tenant: tenant, Own: FollowsTask | ownTenant}))
		}
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for i := 0; b.Loop(); i++ {
				s.forRun(specs[i%len(specs)], nil)
			}
		})
	}
}

// BenchmarkFollowTaskChanges measures a deploy while the most runs that it can update are waiting.
func BenchmarkFollowTaskChanges(b *testing.B) {
	s := NewState()
	apply := func(c Command) []Event {
		results, events := s.Apply(s.meta.Index+1, 1, &Batch{Level: FormatLevel, Wall: 1e6, Commands: []Command{c}})
		if results[0].Code != OK {
			b.Fatal(results[0])
		}
		return events
	}
	deploy := func() []Event {
		task := builtInSpec
		task.Task, task.Timeout = "bill", int64(s.meta.Index+1)
		defaults := &SetDefaults{Started: true, Tasks: []TaskDefaults{{Task: "bill", Spec: &task}}}
		return apply(Command{Kind: KindOpenSession, Open: &OpenSession{Node: "a", Tasks: []string{"bill"}, Defaults: defaults}})
	}

	s.setCluster(&SetCluster{Level: FormatLevel})
	deploy()
	for i := range maxRefreshedSchedules {
		id := strconv.Itoa(i)
		sc := Schedule{ID: id, Trigger: Trigger{Kind: TriggerEvery, Every: 1e9}, Spec: &Spec{Task: "bill", Queue: "default", Own: FollowsTask}}
		apply(Command{Kind: KindPutSchedule, Schedule: &PutSchedule{Schedule: sc}})
		apply(Command{Kind: KindRunNow, RunNow: &RunNow{Schedule: id, Run: RunID{5: 1, 6: 0x70, 8: 0x80, 14: byte(i >> 8), 15: byte(i)}}})
	}

	b.ReportAllocs()
	for b.Loop() {
		if n := len(deploy()); n < maxRefreshedSchedules {
			b.Fatalf("got %d events, want one for each run", n)
		}
	}
}
