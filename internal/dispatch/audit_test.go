package dispatch

import (
	"testing"

	"github.com/escapement-go/scheduler/store"
)

func TestAudit_IsNotRoutineWithManyTenants(t *testing.T) {
	st := store.NewEvictingState(nil)
	for _, tc := range []struct {
		tenants         int
		requested, want bool
	}{{maxAuditedRows, false, true}, {maxAuditedRows + 1, false, false}, {maxAuditedRows + 1, true, true}} {
		p := auditPlanner{changed: true, requested: tc.requested}
		if got := p.due(st, tc.tenants, 0, auditEvery); got != tc.want {
			t.Errorf("%+v: due = %v", tc, got)
		}
	}
}
