package stackdump

import (
	"iter"
	"regexp"
	"strconv"
	"strings"
)

// A Goroutine is one entry of a dump:
//
//	goroutine 7 [chan receive, 2 minutes labels:{"key": "value"}]:
//	example.com/shop.charge(0xc000012345)
//		/src/shop/charge.go:12 +0x1d
//	created by main.main in goroutine 1
//		/src/shop/main.go:30 +0x2a
//
// Its strings keep the whole dump in memory.
type Goroutine struct {
	ID     int64  // 0 if the entry is not an ordinary goroutine
	State  string // such as "select" or "IO wait"
	Header string // the first line
	Stack  string // the other lines
}

// A Frame is a call, without its arguments and addresses.
type Frame struct{ Function, Position string }

var (
	headerPattern    = regexp.MustCompile(`^(goroutine \d+) [^\[]*\[(.*?)(?: labels:|\])`)
	bubblePattern    = regexp.MustCompile(`synctest bubble \d+`)
	argumentsPattern = regexp.MustCompile(`\([^()]*\)$`)
	addressesPattern = regexp.MustCompile(` (\+|fp=|pc=)0x.*`)
)

// Entries yields the paragraphs of a dump or of the runtime's crash output.
func Entries(dump string) iter.Seq[Goroutine] {
	return func(yield func(Goroutine) bool) {
		for text := range strings.SplitSeq(dump, "\n\n") {
			if !yield(Parse(text)) {
				return
			}
		}
	}
}

// Parse reads one entry.
func Parse(text string) (g Goroutine) {
	g.Header, g.Stack, _ = strings.Cut(text, "\n")
	g.ID = parseID(g.Header)

	_, g.State, _ = strings.Cut(g.Header, "[")
	for _, end := range []string{"]", ",", " (", " labels:"} {
		g.State, _, _ = strings.Cut(g.State, end)
	}
	return g
}

// parseID returns N if text begins with "goroutine N", and otherwise 0.
func parseID(text string) int64 {
	rest, ok := strings.CutPrefix(text, "goroutine ")
	if !ok {
		return 0
	}
	digits, _, _ := strings.Cut(rest, " ")
	id, _ := strconv.ParseInt(digits, 10, 64) // 0 matches no goroutine
	return id
}

// String returns the entry's text.
func (g Goroutine) String() string { return strings.TrimRight(g.Header+"\n"+g.Stack, "\n") }

// PlainHeader returns the header without its labels, which may hold an application's data.
func (g Goroutine) PlainHeader() string {
	m := headerPattern.FindStringSubmatch(g.Header)
	if m == nil {
		return g.Header
	}
	return m[1] + " [" + m[2] + "]:"
}

// IsSystem reports whether the entry is the runtime's own stack, as in a crash.
func (g Goroutine) IsSystem() bool {
	return g.Header == "runtime stack:" || strings.HasPrefix(g.Header, "goroutine 0 ")
}

// Bubble identifies the goroutine's synctest bubble, or is "".
func (g Goroutine) Bubble() string { return bubblePattern.FindString(g.Header) }

// IsDurablyBlocked reports whether the goroutine lets the time of its bubble advance.
func (g Goroutine) IsDurablyBlocked() bool { return strings.Contains(g.Header, "(durable)") }

// Parent returns the ID of the goroutine that started g, or 0.
func (g Goroutine) Parent() int64 {
	_, creator, _ := strings.Cut(g.Stack, "\ncreated by ")
	creator, _, _ = strings.Cut(creator, "\n")
	_, parent, _ := strings.Cut(creator, " in ")
	return parseID(parent)
}

// Frames returns the calls, innermost first, and the go statement that started g, if any.
func (g Goroutine) Frames() (frames []Frame, creator Frame) {
	var call string
	for line := range strings.SplitSeq(g.Stack, "\n") {
		position, indented := strings.CutPrefix(line, "\t")
		if !indented {
			call = line
			continue
		}
		position = addressesPattern.ReplaceAllString(position, "")
		if function, ok := strings.CutPrefix(call, "created by "); ok {
			return frames, Frame{function, position}
		}
		frames = append(frames, Frame{argumentsPattern.ReplaceAllString(call, ""), position})
	}
	return frames, Frame{}
}
