package remote_test

import (
	"strconv"
	"strings"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/worker/remote"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

func TestLongOpen_RefusesTooManyNamesUnlessStored(t *testing.T) {
	const limit = 100_000
	var names []string
	for i := range limit + 1 {
		names = append(names, "n"+strconv.Itoa(i))
	}
	for _, kind := range []string{"tasks", "queues"} {
		t.Run(kind, func(t *testing.T) {
			withNode(t, func(t *testing.T, w *fixture) {
				client := pb.NewWorkersClient(w.rawConn())
				open := func(worker string, names []string) error {
					req := &pb.OpenRequest{Name: worker, Process: 1, Tasks: names}
					if kind == "queues" {
						req.Tasks, req.Queues = []string{"render"}, names
					}
					return apitest.ErrOf(client.Open(t.Context(), req))
				}

				apitest.NoError(t, open("full", names[:limit]))
				err := open("over", names)
				if want := "100001 " + kind; status.Code(err) != codes.InvalidArgument || !strings.Contains(err.Error(), want) {
					t.Errorf("got %v, want a refusal of %s", err, want)
				}
				apitest.NoError(t, open("rest", names[limit:]))
				apitest.NoError(t, open("over", names))
			})
		})
	}
}

func TestLongOpenSite_RefusesTooManyNames(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		site := &pb.OpenRequest{Name: "shop", Process: 1}
		for i := range 100_001 {
			site.Tasks = append(site.Tasks, "n"+strconv.Itoa(i))
		}
		_, err := pb.NewSitesClient(w.rawConn()).OpenSite(t.Context(), &pb.OpenSiteRequest{Worker: site, Cluster: "c"})
		if status.Code(err) != codes.InvalidArgument || !strings.Contains(err.Error(), "100001 tasks") {
			t.Errorf("got %v, want a refusal of 100001 tasks", err)
		}
	}, remote.AcceptSites(""))
}
