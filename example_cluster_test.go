package scheduler_test

import (
	"context"
	"fmt"
	"log"
	"net/http"
	"net/http/httptest"
	"os"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
)

// Each of three machines runs this program with its own ID and address.
func ExampleWithCluster() {
	_, err := scheduler.New(
		scheduler.WithEdition(2027),
		scheduler.WithDataDir("data"),
		scheduler.WithCluster(cluster.Config{
			ID: "a", Bind: ":7400", Advertise: "a.internal:7400",
			Peers: []cluster.Peer{
				{ID: "a", Address: "a.internal:7400"}, {ID: "b", Address: "b.internal:7400"}, {ID: "c", Address: "c.internal:7400"},
			},
			Secret: "the same on all nodes: openssl rand -hex 32", // or use TLS certificates
		}),
	)
	fmt.Println(err) // then s.Run(ctx) on each machine
	// Output: <nil>
}

// A cluster can start with one node and grow later.
func ExampleScheduler_Nodes() {
	dir, err := os.MkdirTemp("", "example")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	s, err := scheduler.New(
		scheduler.WithEdition(2027),
		scheduler.WithDataDir(dir),
		scheduler.WithCluster(cluster.Config{ID: "a", Bind: "127.0.0.1:0", Secret: "the same on all nodes: openssl rand -hex 32"}),
	)
	if err != nil {
		log.Fatal(err)
	}
	ctx := context.Background()
	if err := s.Start(ctx); err != nil {
		log.Fatal(err)
	}
	defer s.Shutdown(ctx)
	nodes, err := s.Nodes(ctx)
	if err != nil {
		log.Fatal(err)
	}
	for _, n := range nodes {
		fmt.Println(n.ID, n.Voter, n.Leader)
	}
	fmt.Println(s.RemoveNode(ctx, "b"))
	// Output:
	// a true true
	// scheduler: remove node "b": not found
}

// Linearizable queries observe writes acknowledged by any node.
func ExampleLinearizable() {
	s, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithoutDataDir())
	if err != nil {
		log.Fatal(err)
	}
	ctx := context.Background()
	if err := s.Start(ctx); err != nil {
		log.Fatal(err)
	}
	defer s.Shutdown(ctx)
	stats, err := s.Stats(scheduler.Linearizable(ctx))
	fmt.Println(stats.Live, err)
	// Output: 0 <nil>
}

// A report can tolerate slightly stale data, which avoids delaying runs.
func ExampleRelaxed() {
	s, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithoutDataDir())
	if err != nil {
		log.Fatal(err)
	}
	ctx := context.Background()
	if err := s.Start(ctx); err != nil {
		log.Fatal(err)
	}
	defer s.Shutdown(ctx)
	failed, err := s.Count(scheduler.Relaxed(ctx), scheduler.RunFilter{States: []scheduler.RunState{scheduler.Failed}})
	fmt.Println(failed, err)
	// Output: [] <nil>
}

func ExampleScheduler_ReadinessHandler() {
	s, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithoutDataDir())
	if err != nil {
		log.Fatal(err)
	}
	mux := http.NewServeMux()
	mux.Handle("GET /readyz", s.ReadinessHandler())
	mux.Handle("GET /livez", s.LivenessHandler())

	for _, path := range []string{"/readyz", "/livez"} {
		res := httptest.NewRecorder()
		mux.ServeHTTP(res, httptest.NewRequest(http.MethodGet, path, nil))
		fmt.Printf("%s: %d %s", path, res.Code, res.Body)
	}
	// Output:
	// /readyz: 503 node has not been started
	// /livez: 200 ok
}
