package workflows_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// features selects what the generator may use besides plain steps, sleeps,
// children and crashes.
type features uint

const (
	failures   features = 1 << iota // errors, branches on them, and missed deadlines
	signals                         // including undecodable ones and waits in inline steps
	probes                          // client calls that refer to a step just declared
	cleanups                        // Undo and Finally
	interrupts                      // Cancel and TotalTimeout
	flakiness                       // transient errors
	updates                         // requests from a task to its workflow
	level2                          // WaitAny, named waits, UndoWithParent, At, Publish

	everything = level2<<1 - 1
)

// A program is a generated workflow and the faults injected into it.
type program struct {
	seed     uint64
	features features
	body     []*op
	ops      []*op // by ID

	cancelAfter time.Duration   // 0 if it is not canceled
	timeout     time.Duration   // 0 if it has none
	signalGaps  []time.Duration // before each message that it is sent
}

type opKind string

const (
	opTask     opKind = "task"
	opInline   opKind = "inline"
	opSleep    opKind = "sleep"
	opReceive  opKind = "receive"  // waits for a message and reports its value
	opDeadline opKind = "deadline" // gives up on a signal, which then arrives late
	opRace     opKind = "race"     // a task wins against a timer and a signal
	opConfirm  opKind = "confirm"  // waits for a signal that a task sends once per idempotency key
	opUpdate   opKind = "update"   // a task calls an update of the workflow, and has its effect after the reply
	opChild    opKind = "child"
)

type cleanupKind string

const (
	undo    cleanupKind = "undo"
	finally cleanupKind = "finally"
)

// An op is one statement of a program.
type op struct {
	id      int
	kind    opKind
	variant int // selects among equivalent ways to write it
	takes   time.Duration

	stubborn bool // ignores cancellation
	flaky    bool // fails once
	broken   bool // fails until the operator repairs it

	// The cleanup of a task needs that task. That of an inline step is declared
	// before it and needs nothing.
	cleanup       cleanupKind
	cleanupBroken bool

	// A task or child may need an earlier task that a Finally step cleans up.
	needs           *op
	repeatWithNeeds bool
	keepDependents  bool
	redone          bool // it or an enclosing child needs such a task, without KeepDependents

	body           []*op // set for a child workflow
	undoWithParent bool

	handled  bool // after an error, the program runs fallback and continues
	fallback []*op
}

func (o *op) name() string        { return fmt.Sprint(o.kind, o.id) }
func (o *op) cleanupName() string { return string(o.cleanup) + " " + o.name() }

func (p *program) has(f features) bool { return p.features&f != 0 }

// generator builds a program from a seed.
type generator struct {
	*program
	rng *rand.Rand
}

func generate(seed uint64, f features) *program {
	g := generator{&program{seed: seed, features: f}, rand.New(rand.NewPCG(seed, 0))}
	if f == everything && g.rng.IntN(3) == 0 { // a compensated run cannot be resumed
		g.features &^= cleanups
	}
	if f == everything && g.rng.IntN(6) == 0 {
		g.body = g.restartedChild()
	} else {
		g.body = g.block(2+g.rng.IntN(4), 0)
	}
	keepConfirmations(g.body)
	markRedone(g.body, false)

	switch {
	case g.chance(interrupts, 3):
		g.cancelAfter = randomInstant(g.rng)
	case g.chance(interrupts, 5):
		g.timeout = randomInstant(g.rng)
	}
	if g.chance(signals, 3) { // one more than it reads
		g.signalGaps = append(g.signalGaps, 0)
	}
	return g.program
}

// keepConfirmations sets KeepDependents on the cleaned-up tasks of each workflow that
// has an [opConfirm]. After a restart, it would otherwise wait for a second signal.
func keepConfirmations(body []*op) {
	ops := slices.Clone(body)
	for i := 0; i < len(ops); i++ {
		ops = append(ops, ops[i].fallback...)
	}
	confirms := slices.ContainsFunc(ops, func(o *op) bool { return o.kind == opConfirm })
	for _, o := range ops {
		o.keepDependents = o.keepDependents || confirms && o.kind == opTask && o.cleanup == finally
		keepConfirmations(o.body)
	}
}

func markRedone(ops []*op, enclosed bool) {
	for _, o := range ops {
		o.redone = enclosed || o.needs != nil && !o.needs.keepDependents
		markRedone(o.body, o.redone)
		markRedone(o.fallback, enclosed)
	}
}

// randomInstant returns an offset within the duration of a typical program.
func randomInstant(rng *rand.Rand) time.Duration {
	scales := [...]time.Duration{5 * time.Second, 15 * time.Second, 3 * time.Minute}
	return 1 + time.Duration(rng.Int64N(int64(scales[rng.IntN(len(scales))])))
}

// chance is true once in n times if the feature is enabled.
func (g generator) chance(f features, n int) bool { return g.has(f) && g.rng.IntN(n) == 0 }

func (g generator) newOp(kind opKind) *op {
	durations := [...]time.Duration{0, time.Second, 2 * time.Second, 2 * time.Second, 4 * time.Second, 90 * time.Second}
	o := &op{id: len(g.ops), kind: kind, variant: g.rng.IntN(3), takes: durations[g.rng.IntN(len(durations))], stubborn: g.rng.IntN(2) == 0}
	g.ops = append(g.ops, o)
	return o
}

// block generates about n statements of a workflow with depth ancestors.
func (g generator) block(n, depth int) (ops []*op) {
	for range n {
		switch {
		case depth == 0 && g.chance(flakiness, 16): // more errors than the handler has attempts
			for range attempts + 1 {
				o := g.newOp(opInline)
				o.flaky, o.takes = true, 0
				ops = append(ops, o)
			}
		case g.has(failures) && g.chance(cleanups, 8): // a charge under a lock
			lock := g.newOp(opTask)
			lock.cleanup = finally
			if ops = append(ops, lock); depth < 2 && g.rng.IntN(2) == 0 {
				ops = append(ops, g.child(depth))
			} else {
				ops = append(ops, g.newOp(opTask))
			}
		case depth == 0 && g.chance(signals, 5):
			ops = append(ops, g.newOp(opReceive))
			g.signalGaps = append(g.signalGaps, randomInstant(g.rng)/4)
		case depth == 0 && g.chance(updates, 8):
			ops = append(ops, g.newOp(opUpdate))
		case g.chance(failures, 12):
			ops = append(ops, g.newOp(opDeadline))
		case g.chance(level2, 14):
			ops = append(ops, g.newOp(opRace))
		case depth > 0 && g.has(level2) && g.chance(signals, 6):
			ops = append(ops, g.newOp(opConfirm))
		case g.rng.IntN(8) == 0:
			ops = append(ops, g.newOp(opSleep))
		case depth < 2 && g.rng.IntN(5) == 0:
			ops = append(ops, g.child(depth))
		default:
			ops = append(ops, g.work(depth))
		}
		g.maybeDepend(ops[len(ops)-1], ops[:len(ops)-1])
	}
	return ops
}

// maybeDepend makes o need the latest task that a Finally step cleans up, if any.
func (g generator) maybeDepend(o *op, earlier []*op) {
	for _, need := range earlier {
		if (o.kind == opTask || o.kind == opChild) && need.kind == opTask && need.cleanup == finally && !need.handled {
			o.needs, o.repeatWithNeeds = need, o.kind == opTask && g.chance(level2, 3)
			need.keepDependents = need.variant == 1
		}
	}
}

// restartedChild generates a child under a lock and then a failure, so that the retry
// restarts the child. Few other programs get that far without being compensated.
func (g generator) restartedChild() []*op {
	lock, child, last := g.newOp(opTask), g.newOp(opChild), g.newOp(opTask)
	lock.cleanup, child.needs, last.broken = finally, lock, true
	child.body = g.block(2+g.rng.IntN(3), 1)
	return []*op{lock, child, last}
}

func (g generator) child(depth int) *op {
	o := g.newOp(opChild)
	o.body, o.undoWithParent = g.block(1+g.rng.IntN(3), depth+1), g.chance(level2, 2)
	return g.maybeHandled(o, depth)
}

func (g generator) work(depth int) *op {
	o := g.newOp([...]opKind{opTask, opInline}[g.rng.IntN(2)])
	if g.chance(cleanups, 2) {
		o.cleanup, o.cleanupBroken = [...]cleanupKind{undo, finally}[g.rng.IntN(2)], g.chance(failures, 5)
	}
	if o.broken = g.chance(failures, 4); o.broken {
		return g.maybeHandled(o, depth)
	}

	// After an interrupt, transient errors are final. The interpreter does not
	// model a child that handles such an error of a grandchild.
	o.flaky = depth < 2 && g.chance(flakiness, 6)
	return o
}

func (g generator) maybeHandled(o *op, depth int) *op {
	if o.handled = g.chance(failures, 2); o.handled {
		o.fallback = g.block(g.rng.IntN(3), depth)
	}
	return o
}

func (p *program) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "program %d (cancel after %v, timeout %v)\n", p.seed, p.cancelAfter, p.timeout)
	printOps(&b, p.body, "  ")
	return b.String()
}

func printOps(b *strings.Builder, ops []*op, indent string) {
	for _, o := range ops {
		fmt.Fprintf(b, "%s%s/%d %v %s", indent, o.name(), o.variant, o.takes, o.cleanup)
		names := [...]string{"(broken)", "stubborn", "flaky", "broken", "UndoWithParent", "handled", "RepeatWithNeeds", "KeepDependents"}
		for i, set := range [...]bool{o.cleanupBroken, o.stubborn, o.flaky, o.broken, o.undoWithParent, o.handled, o.repeatWithNeeds, o.keepDependents} {
			if set {
				b.WriteString(" " + names[i])
			}
		}
		if o.needs != nil {
			b.WriteString(" needs " + o.needs.name())
		}
		b.WriteString("\n")
		printOps(b, o.body, indent+"  ")
		printOps(b, o.fallback, indent+"  on error: ")
	}
}
