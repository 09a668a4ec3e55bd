package cluster

import "testing"

func TestPromotion_MeasuresLagWhenStatusArrives(t *testing.T) {
	log := newLogSizeEstimator(DefaultTrailingBytes, 1, 256, 256<<20) // later entries are small
	for _, test := range []struct {
		applied, leaderApplied uint64
		want                   bool
	}{
		{0, 1, false},
		{100, 256, false},
		{250, 256, true},
		{5000, 5000 + maxPromotionLag, true},
		{5000, 5001 + maxPromotionLag, false},
	} {
		c := newPeerStatusTracker()
		c.record("a", &peerStatus{Applied: test.applied}, test.leaderApplied)
		if got := c.caughtUp("a", log); got != test.want {
			t.Errorf("caughtUp at index %d of %d = %t, want %t", test.applied, test.leaderApplied, got, test.want)
		}
	}
}
