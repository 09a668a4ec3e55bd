package dag_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/dag"
)

// random returns the edges of a graph without cycles, in a random order.
func random(nodes, edges int) []dag.Edge {
	rnd := rand.New(rand.NewPCG(1, 2))
	names := rnd.Perm(nodes)
	list := make([]dag.Edge, edges)
	for i := range list {
		a, b := rnd.IntN(nodes), rnd.IntN(nodes-1)
		if b >= a {
			b++
		}
		list[i] = dag.Edge{From: strconv.Itoa(names[min(a, b)]), To: strconv.Itoa(names[max(a, b)])}
	}
	return list
}

// BenchmarkConnect measures per-edge latency for 300,000 edges among 100,000 nodes.
func BenchmarkConnect(b *testing.B) {
	const nodes, edges = 100_000, 300_000
	list := random(nodes, edges)
	took := make([]time.Duration, 0, edges)
	for b.Loop() {
		g := dag.New()
		for i := range nodes {
			g.Add(strconv.Itoa(i))
		}
		took = took[:0]
		for _, e := range list {
			start := time.Now()
			if err := g.Connect(e.From, e.To); err != nil {
				b.Fatal(err)
			}
			took = append(took, time.Since(start))
		}
	}
	var sum time.Duration
	for _, d := range took {
		sum += d
	}
	slices.Sort(took)
	b.ReportMetric(float64(sum)/edges, "ns/edge")
	b.ReportMetric(float64(took[edges/2]), "p50-ns")
	b.ReportMetric(float64(took[edges*99/100]), "p99-ns")
	b.ReportMetric(float64(took[edges-1]), "max-ns")
}

// BenchmarkBuild builds the same graph in one call.
func BenchmarkBuild(b *testing.B) {
	for _, n := range []int{1_000, 100_000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			list := random(n, 3*n)
			for b.Loop() {
				if err := dag.New().Build(list); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
