package objective

// Evidence grades the proof that a task meets its objective. A new objective has seen few runs, so
// the absence of a problem is not enough.
type Evidence int

// The degrees of [Evidence], weakest first.
const (
	Unproven Evidence = iota
	MetSoFar          // a run has succeeded in time, and the decided runs are within the tolerance
	Met               // minProof runs have, and the tolerance holds even if all undecided runs miss
)

// minProof successes are unlikely to be a lucky streak in a partial outage.
const minProof = 10

// evidence weighs all runs since the objective was declared. Call it only if there is no problem.
func (j *judge) evidence() Evidence {
	total := j.uncleared(j.all).sum()
	tolerates := func(missed int64) bool { return float64(missed) <= j.Target.Tolerate*float64(total.met+missed) }
	switch {
	case j.Partial:
	case total.met >= minProof && tolerates(total.missed()+total.waiting):
		return Met
	case total.met > 0 && tolerates(total.missed()):
		return MetSoFar
	}
	return Unproven
}
