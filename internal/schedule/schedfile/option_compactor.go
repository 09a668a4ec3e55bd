package schedfile

import "go.yaml.in/yaml/v3"

// An optionCompactor bounds the memory of a run option's nodes. [MaxEntries] does not apply to
// an option, and two bytes of JSON make a node of 160.
type optionCompactor struct {
	short map[shortNode]*yaml.Node
}

type shortNode struct {
	kind       yaml.Kind
	tag, value string
}

const (
	maxOptionDepth = 2 // a map of lists; the parser rejects a deeper container without reading it
	maxShortValue  = 3 // bytes
)

// compact returns a node that parses like n. Equal short values share one, since the errors of
// an option have no position.
func (c *optionCompactor) compact(n *yaml.Node, depth int) *yaml.Node {
	if depth > maxOptionDepth {
		n.Content = nil
	}
	if depth == 1 || len(n.Content) > 0 || len(n.Value) > maxShortValue {
		return n
	}

	key := shortNode{n.Kind, n.Tag, n.Value}
	if shared := c.short[key]; shared != nil {
		return shared
	}
	if c.short == nil {
		c.short = make(map[shortNode]*yaml.Node)
	}
	c.short[key] = n
	return n
}
