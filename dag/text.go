package dag

import (
	"fmt"
	"strings"
)

// Mermaid returns the graph as a Mermaid flowchart.
func (g *Graph) Mermaid() string {
	// Escape special characters as Mermaid entities.
	escaper := strings.NewReplacer(`"`, "#quot;", "#", "#35;", "<", "#lt;", ">", "#gt;", "&", "#amp;", "\n", " ")
	var b strings.Builder
	b.WriteString("flowchart LR\n")
	ids := g.writeNodes(&b, func(id int, name string) string { return fmt.Sprintf("\tn%d[\"%s\"]\n", id, escaper.Replace(name)) })
	for e := range g.Edges() {
		fmt.Fprintf(&b, "\tn%d --> n%d\n", ids[e.From], ids[e.To])
	}
	return b.String()
}

// DOT returns the graph in Graphviz format.
func (g *Graph) DOT() string {
	escaper := strings.NewReplacer(`"`, `\"`, `\`, `\\`, "\n", `\n`)
	var b strings.Builder
	b.WriteString("digraph {\n\trankdir=LR\n")
	ids := g.writeNodes(&b, func(id int, name string) string {
		return fmt.Sprintf("\tn%d [label=\"%s\"]\n", id, escaper.Replace(name))
	})
	for e := range g.Edges() {
		fmt.Fprintf(&b, "\tn%d -> n%d\n", ids[e.From], ids[e.To])
	}
	b.WriteString("}\n")
	return b.String()
}

// writeNodes numbers the nodes from 1 in topological order, and writes line(id, name) to
// b for each. It returns the numbers by node name.
func (g *Graph) writeNodes(b *strings.Builder, line func(id int, name string) string) map[string]int {
	ids := make(map[string]int, g.Len())
	for name := range g.Order() {
		ids[name] = len(ids) + 1
		b.WriteString(line(ids[name], name))
	}
	return ids
}
