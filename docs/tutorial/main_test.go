package main

import (
	"testing"
	"time"

	"github.com/escapement-go/scheduler/schedulertest"
)

func TestOnboard_SurvivesOutage(t *testing.T) {
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		if _, err := Onboard.Enqueue(t.Context(), s, "a@example.com"); err != nil {
			t.Fatal(err)
		}
		s.Advance(10 * time.Second)
		s.WantRuns(t, "email.send", 1)

		s.Outage(time.Hour)
		s.Advance(time.Minute)
		s.WantRuns(t, "email.send", 2)
	}, options()...)
}
