package usage

import (
	"math/bits"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/suggest"
	"github.com/escapement-go/scheduler/store"
)

// These limits bound the memory of a [queueNameChecker], and the cost of one check.
const (
	maxNameGroups = 256
	maxGroupSize  = 128
)

// defaultQueue is the queue of runs that name none.
const defaultQueue = "default"

// A queueNameChecker warns of runs that miss a queue's settings by a typo.
//
// Names with different digits are never typos of each other, so it groups the queues by their
// digits. Any number of queues such as "customer-17" then neither slow down nor crowd out the rest.
type queueNameChecker struct {
	reporter   *Reporter
	state      *store.State
	configured map[uint64][]queueName // queues that have or had settings, by [digitsOf]
	checked    string                 // the queue of the previous run
}

// A queueName has a summary that rules out most other names without comparing them.
type queueName struct {
	text   string
	parity uint64 // a bit for each character that occurs an odd number of times
}

func newQueueName(text string) queueName {
	n := queueName{text: text}
	for i := range len(text) {
		n.parity ^= 1 << (text[i] % 64)
	}
	return n
}

// use indexes the queues of st when it is new: at the start, and after a snapshot is installed.
func (c *queueNameChecker) use(st *store.State) {
	if st == c.state {
		return
	}
	c.state, c.configured = st, map[uint64][]queueName{noDigits: nil}
	for q := range st.AllQueues() {
		c.update(&q.Queue)
	}
}

// update notes the current settings of q.
func (c *queueNameChecker) update(q *store.Queue) {
	c.checked = ""
	digits := digitsOf(q.Name)
	group, exists := c.configured[digits]
	hasRoom := len(group) < maxGroupSize && (exists || len(c.configured) < maxNameGroups)
	if hasRoom && q.Name != store.Locks && hasSettings(*q) && !slices.Contains(group, newQueueName(q.Name)) {
		c.configured[digits] = append(group, newQueueName(q.Name))
	}
}

// check examines the queue of a new run.
func (c *queueNameChecker) check(spec *store.Spec) {
	name := spec.Queue
	if name == c.checked || name == defaultQueue {
		return
	}
	c.checked = name

	parity := newQueueName(name).parity
	for _, other := range c.configured[digitsOf(name)] {
		if bits.OnesCount64(parity^other.parity) > 2 || !isTypo(name, other.text) { // an edit flips at most two bits
			continue
		}
		if own := c.state.Queue(name).Queue; own.Declared != 0 || hasSettings(own) {
			return
		}
		if hasSettings(c.state.Queue(other.text).Queue) {
			c.reporter.Effect(name, message.UsageQueueMisspelled, spec.Task, name, other.text)
			return
		}
	}
}

// hasSettings is a cheaper test than [store.Queue.SettingsHash], which encodes q.
func hasSettings(q store.Queue) bool {
	return q != store.Queue{Name: q.Name, Paused: q.Paused, Known: q.Known, Shut: q.Shut, App: q.App, Gen: q.Gen, Declared: q.Declared}
}

const noDigits = 0

// digitsOf returns a hash of the digits in name.
func digitsOf(name string) (hash uint64) {
	for i := range len(name) {
		if isDigit(name[i]) {
			hash = hash*31 + uint64(name[i])
		}
	}
	return hash
}

// The shortest words in which an edit is a typo. Shorter ones tell sibling queues apart, as in
// "shard-a" and "shard-b", or "mail-us" and "mail-uk". An edit at the start often makes another
// word, as in "low" and "slow", or "sync" and "async".
const (
	minWord            = 4 // the longer spelling
	minWordFirstLetter = 5 // the shorter spelling
)

// isTypo reports whether a and b are one edit apart, and the edit looks accidental.
func isTypo(a, b string) bool {
	if a == b || !suggest.Near(a, b) {
		return false
	}
	if len(a) < len(b) {
		a, b = b, a
	}
	at := 0
	for at < len(b) && a[at] == b[at] {
		at++
	}

	edited, replacement := a[at], a[at]
	if len(a) == len(b) {
		replacement = b[at]
	}
	switch {
	case at > 0 && isDigit(a[at-1]) && len(a) > len(b): // as in "v1.1" and "v11"
		return false
	case isSeparator(edited) && isSeparator(replacement), strings.EqualFold(a, b):
		return true
	case !isLower(edited) || !isLower(replacement):
		return false
	}

	start, end := wordAround(a, at)
	switch word := a[start:end]; {
	case digitsOf(word) != noDigits: // an ID, or a zone such as "east1a"
		return false
	case at == start:
		return len(word)-(len(a)-len(b)) >= minWordFirstLetter
	default:
		return len(word) >= minWord
	}
}

// wordAround returns the bounds of the word that contains name[at]. A capital starts a word.
func wordAround(name string, at int) (start, end int) {
	continues := func(c byte) bool { return isLower(c) || isDigit(c) }
	start, end = at, at
	for start > 0 && continues(name[start]) && !isSeparator(name[start-1]) {
		start--
	}
	for end < len(name) && continues(name[end]) {
		end++
	}
	return start, end
}

func isDigit(c byte) bool     { return '0' <= c && c <= '9' }
func isLower(c byte) bool     { return 'a' <= c && c <= 'z' }
func isSeparator(c byte) bool { return strings.IndexByte("-_.:/ ", c) >= 0 }
