package workflow

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestReplayComparison_Judge(t *testing.T) {
	trade := inputTrade{added: stepInput{"b", inputHash{1}}, recorded: displacedStep{stepInput: stepInput{"a", inputHash{2}}}}
	c := new(comparisonTable).add(comparisonKey{})
	want := func(times int, steps uint32, verdict replayVerdict) {
		t.Helper()
		for i := range times {
			if got := c.judge(trade, steps); got != verdict {
				t.Fatalf("verdict %d = %d, want %d", i, got, verdict)
			}
		}
	}

	want(agreeingReplays-1, 1, replayStartsOver)
	want(1, 1, replayContinues)
	c.observe(stepInput{"unrelated", inputHash{3}})
	want(1, 2, replayContinues)

	c.observe(stepInput{"a", inputHash{1}}) // in a replay without a trade
	want(maxStartOvers, 3, replayStartsOver)
	want(2*agreeingReplays, 3, replayStopsRun)
	want(maxStartOvers, 4, replayStartsOver)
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

func TestReplayComparison_JudgeSkip(t *testing.T) {
	one, other := stepSkip{sign: signSameInput, added: "b", recorded: "a"}, stepSkip{sign: signSameInput, added: "c", recorded: "a"}
	c := new(comparisonTable).add(comparisonKey{})
	want := func(times int, skip stepSkip, steps uint32, verdict replayVerdict) {
		t.Helper()
		for i := range times {
			if got, _ := c.judgeSkip(skip, steps); got != verdict {
				t.Fatalf("verdict %d = %d, want %d", i, got, verdict)
			}
		}
	}

	want(agreeingSkips-1, other, 1, replayStartsOver)
	want(1, one, 2, replayContinues) // even if the abandoned replays have stored a step

	want(agreeingSkips-1, one, 2, replayStartsOver)
	want(3, one, 2, replayStopsRun)
	want(agreeingSkips-1, other, 3, replayStartsOver) // the run has resumed in between
	want(1, other, 3, replayStopsRun)
	want(1, one, 3, replayContinues)
}

func TestComparisonTable_DropsListingsOfShortRunsSooner(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var table comparisonTable
		short, long := comparisonKey{generation: 1}, comparisonKey{generation: 2}
		table.add(short).setListing(&skippedSteps{total: 1})
		table.add(long).setListing(&skippedSteps{total: uint32(maxShortHistory.Get()) + 1})
		time.Sleep(2 * shortListingLifetime)
		table.add(comparisonKey{})
		if table.find(long) == nil || table.find(short) != nil {
			t.Errorf("entries = %v, want those of the long and the new run", table.entries)
		}
	})
}
