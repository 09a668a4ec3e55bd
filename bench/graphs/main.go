// Command graphs measures incremental topological ordering, compared with a full
// sort and with gonum's cycle check.
//
//	go run ./graphs
package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strconv"
	"time"

	"gonum.org/v1/gonum/graph/simple"
	"gonum.org/v1/gonum/graph/topo"

	"github.com/escapement-go/scheduler/bench/internal/program"
	"github.com/escapement-go/scheduler/bench/internal/spread"
	"github.com/escapement-go/scheduler/dag"
)

func main() { program.Main(run) }

type graphEdge [2]int64

// random returns the shuffled edges of a random DAG.
func random(nodes, edges int) []graphEdge {
	rnd := rand.New(rand.NewPCG(1, 2))
	numbers := rnd.Perm(nodes)
	all := make([]graphEdge, edges)
	for i := range all {
		a, b := rnd.IntN(nodes), rnd.IntN(nodes-1)
		if b >= a {
			b++
		}
		all[i] = graphEdge{int64(numbers[min(a, b)]), int64(numbers[max(a, b)])}
	}
	return all
}

func run(ctx context.Context, p *program.BenchmarkConfig) error {
	nodes, edges := program.Pick(p, 100_000, 1000), program.Pick(p, 300_000, 3000)
	all := random(nodes, edges)
	named := make([]dag.Edge, len(all))
	for i, e := range all {
		named[i] = dag.Edge{From: strconv.FormatInt(e[0], 10), To: strconv.FormatInt(e[1], 10)}
	}

	began := time.Now()
	if err := dag.New().Build(named); err != nil {
		return err
	}
	whole := time.Since(began)

	g := dag.New()
	for i := range nodes {
		g.Add(strconv.Itoa(i))
	}
	own := make([]time.Duration, len(named))
	for i, e := range named {
		began := time.Now()
		if err := g.Connect(e.From, e.To); err != nil {
			return err
		}
		own[i] = time.Since(began)
	}

	other, err := gonum(ctx, all, program.Pick(p, 10_000, 100))
	if err != nil {
		return err
	}
	fmt.Printf("%d edges inserted among %d nodes\n", edges, nodes)
	fmt.Printf("  dag, Connect:         mean %6.2f µs, p99 %6.2f µs (targets 2 and 25)\n", mean(own), micros(spread.Of(own).At(99)))
	fmt.Printf("  gonum, PathExistsIn:  mean %6.2f µs, p99 %6.2f µs, of the last %d\n", mean(other), micros(spread.Of(other).At(99)), len(other))
	fmt.Printf("  full sort: %.1f ms\n", float64(whole)/1e6)
	return nil
}

// gonum inserts all edges into a gonum graph, as a baseline for package dag. For each
// edge in all[len(all)-last:], it returns the time to check for a cycle and insert it.
func gonum(ctx context.Context, all []graphEdge, last int) ([]time.Duration, error) {
	g := simple.NewDirectedGraph()
	took := make([]time.Duration, 0, last)
	for i, e := range all {
		from, to := simple.Node(e[0]), simple.Node(e[1])
		began := time.Now()
		if i >= len(all)-last && g.Node(e[0]) != nil && g.Node(e[1]) != nil && topo.PathExistsIn(g, to, from) {
			return nil, fmt.Errorf("gonum reports a cycle at edge %d", i)
		}
		g.SetEdge(simple.Edge{F: from, T: to})
		if i >= len(all)-last {
			took = append(took, time.Since(began))
		}
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
	}
	return took, nil
}

func mean(all []time.Duration) float64 {
	sum := time.Duration(0)
	for _, d := range all {
		sum += d
	}
	return micros(sum) / float64(len(all))
}

func micros(d time.Duration) float64 { return float64(d) / 1e3 }
