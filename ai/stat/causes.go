package stat

import (
	"cmp"
	"math"
	"slices"
)

// A Case is one run in the input of [Causes].
type Case struct {
	Failed bool
	Traits []string // distinct attributes, such as "worker b" and "hour 3"
}

// A Cause is a run attribute, such as the worker, that correlates with failure.
type Cause struct {
	Trait     string
	Failed    int     // failed runs with the trait
	Of        int     // runs with the trait
	Elsewhere float64 // failure rate of runs without it
	Score     float64 // significance, as a log-likelihood ratio (Dunning 1993)
}

const (
	minCases  = 20 // minimum sample size
	minFailed = 5
	minRatio  = 2.0 // minimum ratio of failure rates
	minScore  = 15.0
	tieRatio  = 0.9 // fraction of the best score
)

// Causes returns the traits most strongly correlated with failure, most significant
// first. It returns several only if the data cannot tell them apart, as when a new
// release is deployed on one worker.
func Causes(cases []Case) []Cause {
	all, by := Share{Of: len(cases)}, make(map[string]Share)
	for _, c := range cases {
		bad := 0
		if c.Failed {
			bad = 1
		}
		all.Bad += bad
		for _, trait := range c.Traits {
			by[trait] = by[trait].plus(bad, 1)
		}
	}
	if len(cases) < minCases {
		return nil
	}

	var found []Cause
	for trait, with := range by {
		without := all.plus(-with.Bad, -with.Of)
		if with.Bad < minFailed || without.Of == 0 {
			continue
		}
		elsewhere := max(without.rate(), 0.5/float64(without.Of)) // continuity correction for zero failures
		if score := likelihoodRatio(with, without); score >= minScore && with.rate() >= minRatio*elsewhere {
			found = append(found, Cause{trait, with.Bad, with.Of, without.rate(), score})
		}
	}

	slices.SortFunc(found, func(a, b Cause) int { return cmp.Or(cmp.Compare(b.Score, a.Score), cmp.Compare(a.Trait, b.Trait)) })
	for i := range found {
		if found[i].Score < tieRatio*found[0].Score {
			return found[:i]
		}
	}
	return found
}

// A Share is a failure ratio: the field Bad counts failures, and Of counts all cases.
type Share struct{ Bad, Of int }

func (s Share) plus(bad, of int) Share { return Share{s.Bad + bad, s.Of + of} }

func (s Share) rate() float64 { return float64(s.Bad) / float64(max(s.Of, 1)) }

// Worse reports whether the failure rate rose significantly between two samples.
// Besides passing a significance test, the new rate must be at least 1.5 times the
// old one and account for at least five extra failures.
func Worse(before, after Share) bool {
	baseline := before.rate() * float64(after.Of)
	return float64(after.Bad) >= baseline+5 && after.rate() >= 1.5*before.rate() && likelihoodRatio(before, after) >= 11
}

// likelihoodRatio returns the G statistic for the hypothesis that a and b have the
// same failure rate.
func likelihoodRatio(a, b Share) float64 {
	part := func(counts ...int) (sum float64) {
		total := 0
		for _, n := range counts {
			if total += n; n > 0 {
				sum += float64(n) * math.Log(float64(n))
			}
		}
		if total > 0 {
			sum -= float64(total) * math.Log(float64(total))
		}
		return sum
	}
	goodA, goodB := a.Of-a.Bad, b.Of-b.Bad
	return 2 * (part(a.Bad, goodA, b.Bad, goodB) - part(a.Of, b.Of) - part(a.Bad+b.Bad, goodA+goodB))
}
