package store

import "testing"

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
