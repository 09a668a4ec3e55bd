package remote_test

import (
	"context"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/records"
	"github.com/escapement-go/scheduler/store"
)

func TestSite_TakesNoRunsWhileDiskIsFull(t *testing.T) {
	withHub(t, func(f *hubFixture) {
		f.site("berlin", scheduler.WithDiskReserve(1<<60))
		id := f.ship(0, scheduler.Requires("site"))
		time.Sleep(reconnectTime)
		f.want(id, scheduler.Ready)

		f.site("paris")
		apitest.WantEqual(f.T, "site", f.want(id, scheduler.Succeeded).Worker, "paris")
	})
}

func TestLongSite_PayloadLimitsMayDiffer(t *testing.T) {
	double := scheduler.NewTask[string, string]("double", atBerlin)
	for _, siteLimit := range []int{100, 1 << 20} {
		withHub(t, func(f *hubFixture) {
			f.site("berlin", scheduler.WithMaxPayload(siteLimit), scheduler.WithHandler(double, func(_ context.Context, in string) (string, error) {
				return in + in, nil
			}))
			large := apitest.Enqueue(f.T, f.hub, double, strings.Repeat("x", 900)).ID()
			f.want(f.ship(0), scheduler.Succeeded)
			if run := f.want(large, scheduler.Failed); !strings.Contains(run.Error, "WithMaxPayload") {
				f.Errorf("got error %q, want one that names the limit", run.Error)
			}
		}, scheduler.WithMaxPayload(1000))
	}
}

func TestLongSite_ReconnectsWithFullRecordTable(t *testing.T) {
	withHub(t, func(f *hubFixture) {
		notes := records.Open[string](f.site("berlin"), "n")
		for key, size := 0, store.MaxRecord/2; size > 0; key++ {
			if _, err := notes.Put(f.Context(), strconv.Itoa(key), strings.Repeat("x", size), 0); err != nil {
				size /= 2
			}
		}

		held := f.ship(reconnectTime)
		note, err := notes.Get(f.Context(), "0")
		f.ok(err)
		f.ok(apitest.ErrOf(notes.Put(f.Context(), "0", note.Value, note.Version))) // the lease takes no room

		f.cut("berlin")
		time.Sleep(reconnectTime)
		f.heal("berlin")
		f.want(held, scheduler.Succeeded)
	})
}
