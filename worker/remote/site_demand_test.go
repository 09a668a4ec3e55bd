package remote_test

import (
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestSite_RunsNeedNoWorkersAtHub(t *testing.T) {
	withHub(t, func(f *hubFixture) {
		f.site("berlin")
		f.want(f.ship(time.Minute), scheduler.Running)
		f.cut("berlin")
		time.Sleep(reconnectTime)
		f.want(f.ship(0), scheduler.Ready)
		f.ship(0, scheduler.In(time.Minute))

		for own := range 2 {
			all, err := f.hub.DemandAhead(f.Context(), 5*time.Minute)
			f.ok(err)
			apitest.WantEqual(f.T, "demand", all, []scheduler.Demand{{Queue: scheduler.DefaultQueue, Ready: own, Held: 1, Oldest: all[0].Oldest, Work: all[0].Work}})
			apitest.WantEqual(f.T, "slots", all[0].Slots(time.Minute), own)
			apitest.Enqueue(f.T, f.hub, ship, 0)
		}
		f.heal("berlin")
		time.Sleep(time.Minute)
	})
}
