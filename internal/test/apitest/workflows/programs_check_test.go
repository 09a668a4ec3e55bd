package workflows_test

import (
	"fmt"
	"maps"
	"testing"

	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

func TestLongPrograms_PassCheckUnchanged(t *testing.T) {
	const checked = 5 // of each batch, since every attempt checks all of them
	for n := range thorough.Rounds(t, 3, 10) {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			b := newBatch(uint64(n), everything)
			maps.DeleteFunc(b.executions, func(seed uint64, _ *execution) bool { return seed%batchSize >= checked })
			b.runLocally(t, apitest.SelfCheck(t)...)
		})
	}
}
