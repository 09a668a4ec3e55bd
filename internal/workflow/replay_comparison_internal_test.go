package workflow

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestReplayComparison_Judge(t *testing.T) {
	trade := inputTrade{added: stepInput{"b", inputHash{1}}, recorded: displacedStep{stepInput: stepInput{"a", inputHash{2}}}}
	c := new(comparisonTable).add(comparisonKey{})
	want := func(times int, steps uint32, verdict tradeVerdict) {
		t.Helper()
		for i := range times {
			if got := c.judge(trade, steps); got != verdict {
				t.Fatalf("verdict %d = %d, want %d", i, got, verdict)
			}
		}
	}

	want(agreeingReplays-1, 1, tradeStartsOver)
	want(1, 1, tradeAccepted)
	c.observe(stepInput{"unrelated", inputHash{3}})
	want(1, 2, tradeAccepted)

	c.observe(stepInput{"a", inputHash{1}}) // in a replay without a trade
	want(maxStartOvers, 3, tradeStartsOver)
	want(2*agreeingReplays, 3, tradeStopsRun)
	want(maxStartOvers, 4, tradeStartsOver)
}

func TestComparisonTable_DropsUnusedEntries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var table comparisonTable
		used, unused := comparisonKey{task: "used"}, comparisonKey{task: "unused"}
		table.add(used)
		table.add(unused)
		time.Sleep(2 * comparisonLifetime)
		table.find(used)
		table.add(comparisonKey{task: "new"})
		if table.find(used) == nil || table.find(unused) != nil {
			t.Errorf("entries = %v, want the used and the new one", table.entries)
		}
	})
}
