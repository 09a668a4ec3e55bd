//go:build unix

package conformance

import (
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/harness"
	"github.com/escapement-go/scheduler/worker/remote"
)

func TestClient_ManagesSchedulesLikeItsFake(t *testing.T) {
	conformIn(t, []string{syncPython}, func(f *fixture) {
		f.startNode(scheduler.WithSchedule("declared", scheduler.Every(time.Hour), work.With(script{})))
		address := harness.FreeAddress()
		f.serve(f.s, address, grpc.NewServer(), remote.AllowSchedules())
		f.startProcess([]string{python(f.T), "testdata/schedules.py", address, echo.Name()}).wantExit(0)
	})
}

func TestClient_SchedulesStayInTheirRegion(t *testing.T) {
	conformIn(t, []string{syncPython}, func(f *fixture) {
		f.startNode()
		address := harness.FreeAddress()
		f.serve(f.s, address, grpc.NewServer(), remote.AllowSchedules())
		f.startProcess([]string{python(f.T), "testdata/regions.py", address}).wantExit(0)
	})
}
