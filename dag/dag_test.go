package dag_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler/dag"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

// model is a naive reference implementation.
type model map[string][]string // dependents by node

func (m model) connect(from, to string) {
	m[to] = append(m[to], nil...) // create the node
	if !slices.Contains(m[from], to) {
		m[from] = append(m[from], to)
	}
}

// distance returns how many edges the shortest path between two nodes has; -1 if there is none.
func (m model) distance(from, to string) int {
	steps := map[string]int{from: 0}
	for queue := []string{from}; len(queue) > 0; queue = queue[1:] {
		for _, next := range m[queue[0]] {
			if _, seen := steps[next]; !seen {
				steps[next] = steps[queue[0]] + 1
				queue = append(queue, next)
			}
		}
	}
	if n, ok := steps[to]; ok {
		return n
	}
	return -1
}

// check compares a graph with its model.
func (m model) check(t *testing.T, g *dag.Graph) {
	t.Helper()
	place := make(map[string]int)
	for name := range g.Order() {
		place[name] = len(place)
	}
	if len(place) != len(m) || g.Len() != len(m) {
		t.Fatalf("Order has %d nodes, Len = %d; want %d", len(place), g.Len(), len(m))
	}
	edges := 0
	for from, list := range m {
		edges += len(list)
		for _, to := range list {
			if place[from] >= place[to] || !g.Before(from, to) || g.Before(to, from) {
				t.Fatalf("%s comes at %d and needs %s, at %d", to, place[to], from, place[from])
			}
		}
	}
	if n := len(slices.Collect(g.Edges())); n != edges {
		t.Fatalf("%d edges, want %d", n, edges)
	}
}

// wantCycle checks that err names the shortest cycle through the rejected edge.
func (m model) wantCycle(t *testing.T, err error, from, to string) {
	t.Helper()
	cycle, ok := errors.AsType[*dag.CycleError](err)
	if !ok {
		t.Fatalf("connect %s to %s: got %v, want a CycleError", from, to, err)
	}
	p := cycle.Path
	if p[0] != from || p[1] != to || p[len(p)-1] != from || len(p)-2 != m.distance(to, from) {
		t.Fatalf("connect %s to %s: got the path %v; the shortest way back has %d edges", from, to, p, m.distance(to, from))
	}
	for i := 1; i < len(p)-1; i++ {
		if !slices.Contains(m[p[i]], p[i+1]) {
			t.Fatalf("the path %v has an edge that is not there", p)
		}
	}
}

// play applies random operations to a graph and its model.
func play(t *testing.T, rnd *rand.Rand, nodes, steps int) {
	t.Helper()
	g, m := dag.New(), make(model)
	name := func() string { return fmt.Sprint("n", rnd.IntN(nodes)) }
	for range steps {
		from, to := name(), name()
		switch rnd.IntN(12) {
		case 0:
			g.Disconnect(from, to)
			m[from] = slices.DeleteFunc(m[from], func(n string) bool { return n == to })
			if len(m[from]) == 0 && !g.Has(from) {
				delete(m, from)
			}
		case 1:
			g.Remove(from)
			delete(m, from)
			for n, list := range m {
				m[n] = slices.DeleteFunc(list, func(n string) bool { return n == from })
			}
		case 2:
			edges := []dag.Edge{{from, to}, {name(), name()}, {name(), name()}}
			next := make(model)
			for n, list := range m {
				next[n] = slices.Clone(list)
			}
			cyclic := false
			for _, e := range edges {
				cyclic = cyclic || next.distance(e.To, e.From) >= 0
				next.connect(e.From, e.To)
			}
			err := g.Build(edges)
			if cyclic != (err != nil) {
				t.Fatalf("build %v: got %v, want a cycle: %v", edges, err, cyclic)
			}
			if !cyclic {
				m = next
			}
		default:
			err := g.Connect(from, to)
			if from == to || m.distance(to, from) >= 0 {
				m.wantCycle(t, err, from, to)
			} else if err != nil {
				t.Fatalf("connect %s to %s: %v", from, to, err)
			} else {
				m.connect(from, to)
			}
		}
		m.check(t, g)
	}
}

func TestLongGraph_AgreesWithAModel(t *testing.T) {
	rounds := thorough.Rounds(t, 20, 60)
	for seed := range uint64(rounds) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			play(t, rand.New(rand.NewPCG(seed, 1)), 3+int(seed)*60/rounds, 400)
		})
	}
}

func FuzzGraph(f *testing.F) {
	f.Add(uint64(1), uint8(5), uint16(300))
	f.Fuzz(func(t *testing.T, seed uint64, nodes uint8, steps uint16) {
		play(t, rand.New(rand.NewPCG(seed, 2)), 1+int(nodes), int(steps%1000))
	})
}

// Each edge puts a node right behind the first one, where the labels run out first.
func TestConnect_ManyNodesIntoOneGap(t *testing.T) {
	const n = 20_000
	g := dag.New()
	g.Add("first")
	g.Add("last")
	for i := range n {
		if err := g.Connect(fmt.Sprint(i), "last"); err != nil {
			t.Fatal(err)
		}
		if err := g.Connect("first", fmt.Sprint(i)); err != nil {
			t.Fatal(err)
		}
	}
	order := slices.Collect(g.Order())
	if len(order) != n+2 || order[0] != "first" || order[n+1] != "last" {
		t.Errorf("%d nodes from %s to %s", len(order), order[0], order[len(order)-1])
	}
	for i := 1; i < len(order); i++ {
		if !g.Before(order[i-1], order[i]) {
			t.Fatalf("%s is not before %s", order[i-1], order[i])
		}
	}
}

func TestConnect_RejectedEdgeChangesNothing(t *testing.T) {
	g := dag.New()
	if err := g.Build([]dag.Edge{{"a", "b"}, {"b", "c"}, {"a", "c"}}); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ from, to, path string }{
		{"c", "a", "c → a → c"}, {"c", "b", "c → b → c"}, {"b", "a", "b → a → b"}, {"d", "d", "d → d"},
	} {
		if err := g.Connect(c.from, c.to); err == nil || err.Error() != "cycle: "+c.path {
			t.Errorf("connect %s to %s: got %v, want %s", c.from, c.to, err, c.path)
		}
	}
	if err := g.Build([]dag.Edge{{"c", "x"}, {"x", "y"}, {"y", "x"}}); err == nil || err.Error() != "cycle: x → y → x" {
		t.Errorf("build: got %v", err)
	}
	if got := slices.Collect(g.Order()); !slices.Equal(got, []string{"a", "b", "c"}) || g.Has("d") || g.Has("x") {
		t.Errorf("the order is %v", got)
	}
}

func TestShape(t *testing.T) {
	g := dag.New()
	err := g.Build([]dag.Edge{{"export", "clean"}, {"export", "count"}, {"clean", "report"}, {"count", "report"}, {"report", "mail"}})
	if err != nil {
		t.Fatal(err)
	}
	g.Add("alone")
	took := map[string]int64{"export": 3, "clean": 1, "count": 5, "report": 2, "mail": 1, "alone": 9}
	path, total := g.Critical(func(name string) int64 { return took[name] })

	if diff := cmp.Diff([][]string{{"export", "alone"}, {"clean", "count"}, {"report"}, {"mail"}}, g.Levels()); diff != "" {
		t.Errorf("levels (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff([]string{"export", "count", "report", "mail"}, path); diff != "" || total != 11 {
		t.Errorf("the critical path takes %d, want 11 (-want +got):\n%s", total, diff)
	}
	if diff := cmp.Diff([]string{"report", "mail"}, g.Downstream("count")); diff != "" {
		t.Errorf("Downstream (-want +got):\n%s", diff)
	}
	if got := slices.Collect(g.Needs("report")); !slices.Equal(got, []string{"clean", "count"}) {
		t.Errorf("report needs %v", got)
	}
	if got := slices.Collect(g.NeededBy("export")); !slices.Equal(got, []string{"clean", "count"}) {
		t.Errorf("export is needed by %v", got)
	}
}

func TestGraph_Empty(t *testing.T) {
	g := dag.New()
	g.Remove("x")
	g.Disconnect("x", "y")
	path, total := g.Critical(func(string) int64 { return 1 })
	if g.Len() != 0 || g.Has("") || g.Levels() != nil || path != nil || total != 0 || g.Downstream("x") != nil || g.Before("x", "y") {
		t.Errorf("empty graph returned %v, %v, %d", g.Levels(), path, total)
	}
	if err := g.Build(nil); err != nil {
		t.Error(err)
	}
}

func TestText_EscapesNames(t *testing.T) {
	g := dag.New()
	g.Add("a \"b\"] --> \\ #1;\n<i>")
	for name, text := range map[string]string{"Mermaid": g.Mermaid(), "DOT": g.DOT()} {
		if strings.Contains(text, `"b"`) || strings.Contains(text, "\n<i>") {
			t.Errorf("%s: name is not escaped:\n%s", name, text)
		}
	}
}
