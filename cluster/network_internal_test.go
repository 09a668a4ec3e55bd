package cluster

import (
	"testing"
	"time"
)

func TestReachabilityTracker_LimitsTransfers(t *testing.T) {
	var tracker reachabilityTracker
	for i, step := range []struct {
		duration  time.Duration
		hasQuorum bool
		want      int
	}{
		{9 * time.Second, false, 0},
		{9 * time.Second, false, 0},
		{time.Hour, false, maxReachabilityTransfers},
		{time.Minute, true, 0},
		{time.Hour, false, 0},
		{reachableLeaderReset, true, 0},
		{unreachableLeaderTimeout, false, 1},
	} {
		got := 0
		for range step.duration / autopilotInterval {
			if tracker.recordPass(uint64(i+1), step.hasQuorum) {
				tracker.transfers++
				got++
			}
		}
		if got != step.want {
			t.Errorf("term %d: got %d transfers, want %d", i+1, got, step.want)
		}
	}
}

func TestLagTimer_ExpiresOnlyWithoutProgress(t *testing.T) {
	for name, tc := range map[string]struct {
		samples, step, leader uint64
		gap                   time.Duration
		want                  bool
	}{
		"stuck":          {6, 0, 1000, time.Second, true},
		"overloaded":     {60, 1, 1000, time.Second, false},
		"paused":         {3, 0, 1000, time.Hour, false},
		"idle":           {60, 0, 1, time.Second, false},
		"earlier leader": {60, 0, 0, time.Second, false},
	} {
		var timer lagTimer
		for i := range tc.samples {
			timer.sample(1+i*tc.step, tc.leader, time.Unix(0, 0).Add(time.Duration(i)*tc.gap))
		}
		if got := timer.expired(); got != tc.want {
			t.Errorf("%s: expired() = %t, want %t", name, got, tc.want)
		}
		for _, applied := range []uint64{999, 1000} {
			timer.sample(applied, 2000, timer.sampled)
			if got, want := timer.expired(), tc.want && applied < tc.leader; got != want {
				t.Errorf("%s, then at %d: expired() = %t, want %t", name, applied, got, want)
			}
		}
	}
}
