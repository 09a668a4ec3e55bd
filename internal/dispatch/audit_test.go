package dispatch

import (
	"testing"

	"github.com/escapement-go/scheduler/store"
)

func TestAudit_IsNotRoutineWithManyTenants(t *testing.T) {
	st := store.NewEvictingState(nil)
	for _, tc := range []struct {
		tenants   int
		requested bool
		want      auditScope
	}{{maxAuditedRows, false, auditEverything}, {maxAuditedRows + 1, false, auditNothing}, {maxAuditedRows + 1, true, auditStalledQueues}} {
		p := auditPlanner{changed: true, requested: tc.requested}
		if got := p.due(st, tc.tenants, 0, auditEvery); got != tc.want {
			t.Errorf("%+v: due = %v", tc, got)
		}
	}
}
