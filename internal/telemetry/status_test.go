package telemetry_test

import (
	"strconv"
	"testing"

	"github.com/escapement-go/scheduler/internal/telemetry"
)

func TestObserveStatus_BoundsScheduleSeries(t *testing.T) {
	tel, reader := newMetrics(t)
	tel.ObserveStatus(func() telemetry.NodeStatusMeasurements {
		return telemetry.NodeStatusMeasurements{Schedules: func(yield func(telemetry.ScheduleHealthMetrics) bool) {
			for i := 1500; i > 0 && yield(telemetry.ScheduleHealthMetrics{Schedule: strconv.Itoa(i), Failures: uint32(i)}); i-- {
			}
		}}
	})
	got := values(t, collect(t, reader)["schedule.failures"])
	if other := got["schedule="+telemetry.Other]; len(got) != 1001 || other != 500 {
		t.Errorf("got %d series and %v for the overflow, want 1001 and its maximum, 500", len(got), other)
	}
}
