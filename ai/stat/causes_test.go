package stat_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/escapement-go/scheduler/ai/stat"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

// traits holds the cardinality of worker, version, queue, hour, schedule and
// "recently started".
var traits = [...]int{3, 2, 4, 24, 10, 2}

// generateCases returns 1,000 runs that fail at the given rate with one random
// trait, and at 2% without it.
func generateCases(r *rand.Rand, share float64) (cases []stat.Case, trait, value int) {
	trait = r.IntN(len(traits))
	value = r.IntN(traits[trait])
	for range 1000 {
		c, fails := stat.Case{}, 0.02
		for i, n := range traits {
			v := r.IntN(n)
			if i == len(traits)-1 && r.Float64() < 0.9 {
				v = 0 // recently started workers are rare
			}
			if i == trait && v == value && share > 0 {
				fails = share
			}
			c.Traits = append(c.Traits, fmt.Sprint(i, " ", v))
		}
		c.Failed = r.Float64() < fails
		cases = append(cases, c)
	}
	return cases, trait, value
}

func TestCauses_FindPlantedTrait(t *testing.T) {
	rounds := thorough.Rounds(t, 100, 1000)
	right, wrong := 0, 0
	for seed := range uint64(rounds) {
		cases, trait, value := generateCases(rand.New(rand.NewPCG(seed, 9)), 0.3)
		found := stat.Causes(cases)
		switch {
		case len(found) == 0:
		case found[0].Trait == fmt.Sprint(trait, " ", value):
			right++
		default:
			wrong++
		}
	}
	t.Logf("%d causes: %.1f %% found, %.1f %% wrong", rounds, 100*float64(right)/float64(rounds), 100*float64(wrong)/float64(rounds))
	if right < rounds*95/100 || wrong > rounds/100 {
		t.Errorf("%d causes: %d found, %d wrong, want at least 95 %% and at most 1 %%", rounds, right, wrong)
	}
}

func TestCauses_HaveFewFalsePositives(t *testing.T) {
	rounds, wrong := thorough.Rounds(t, 100, 1000), 0
	for seed := range uint64(rounds) {
		cases, _, _ := generateCases(rand.New(rand.NewPCG(seed, 10)), 0)
		few := slices.Clone(cases[:20+seed%180])
		for i := range few {
			few[i].Failed = i%3 == 0
		}
		if len(stat.Causes(cases))+len(stat.Causes(few)) > 0 {
			wrong++
		}
	}
	if wrong > rounds/100 {
		t.Errorf("%d false positives in %d, want at most 1 %%", wrong, rounds)
	}
}

func TestCauses_ReportConfoundedTraits(t *testing.T) {
	var cases []stat.Case
	for i := range 400 {
		c := stat.Case{Failed: i%20 == 0, Traits: []string{"worker a", "version 1"}}
		if i%4 == 0 { // the new version runs on one worker
			c = stat.Case{Failed: i%8 == 0, Traits: []string{"worker b", "version 2"}}
		}
		cases = append(cases, c)
	}
	found := stat.Causes(cases)
	if len(found) != 2 || found[0].Trait != "version 2" || found[1].Trait != "worker b" {
		t.Errorf("got %+v, want version 2 and worker b", found)
	}
}

func TestWorse(t *testing.T) {
	for _, x := range []struct {
		before, after stat.Share
		want          bool
	}{
		{stat.Share{Bad: 2, Of: 1000}, stat.Share{Bad: 2, Of: 20}, false}, // not significant
		{stat.Share{Bad: 2, Of: 1000}, stat.Share{Bad: 8, Of: 20}, true},
		{stat.Share{Bad: 300, Of: 1000}, stat.Share{Bad: 70, Of: 200}, false},
		{stat.Share{Bad: 300, Of: 1000}, stat.Share{Bad: 120, Of: 200}, true},
		{stat.Share{}, stat.Share{Bad: 20, Of: 20}, false}, // no baseline
	} {
		if got := stat.Worse(x.before, x.after); got != x.want {
			t.Errorf("Worse(%+v, %+v) = %v, want %v", x.before, x.after, got, x.want)
		}
	}
}
