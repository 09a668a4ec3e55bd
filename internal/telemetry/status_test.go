package telemetry_test

import (
	"slices"
	"strconv"
	"testing"

	"github.com/escapement-go/scheduler/internal/telemetry"
)

func TestObserveStatus_BoundsScheduleSeries(t *testing.T) {
	tel, reader := newMetrics(t)
	var all []telemetry.ScheduleHealthMetrics
	byID := make(map[string]telemetry.ScheduleHealthMetrics)
	for i := range 1500 {
		sc := telemetry.ScheduleHealthMetrics{Schedule: strconv.Itoa(i), Failures: uint32(i % 1000)}
		all, byID[sc.Schedule] = append(all, sc), sc
	}
	schedules := func(matters, yield func(telemetry.ScheduleHealthMetrics) bool) {
		for _, sc := range all {
			if matters(sc) && !yield(sc) {
				return
			}
		}
	}
	tel.ObserveStatus(func() telemetry.NodeStatusMeasurements {
		return telemetry.NodeStatusMeasurements{Schedules: schedules, Schedule: func(id string) (telemetry.ScheduleHealthMetrics, bool) {
			sc, ok := byID[id]
			return sc, ok
		}}
	})

	for range 2 {
		got := values(t, collect(t, reader)["schedule.failures"])
		if other := got["schedule="+telemetry.Other]; len(got) != 1001 || other != 499 || got["schedule=7"] != 7 {
			t.Errorf("got %d series, %v for the overflow and %v for schedule 7; want 1001, 499 and 7", len(got), other, got["schedule=7"])
		}
		slices.Reverse(all) // a schedule keeps its series in any order
	}
}
