package exec

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/taskinfo"
	"github.com/escapement-go/scheduler/store"
)

// Params maps each parameter name to a pattern that its entire value must match.
// Callers must supply exactly these parameters. Names consist of lowercase letters,
// digits and "_", and appear in templates as {name}.
type Params map[string]*regexp.Regexp

// Word matches letters, digits, "_", "." and "-", without a leading "." or "-".
// Such a value cannot be a flag, a path traversal or shell syntax.
var Word = regexp.MustCompile(`[A-Za-z0-9_][A-Za-z0-9_.-]*`)

var (
	paramName   = regexp.MustCompile(`^[a-z][a-z0-9_]*$`)
	placeholder = regexp.MustCompile(`\{[a-z][a-z0-9_]*\}`)
)

func placeholders(text string) []string {
	found := placeholder.FindAllString(text, -1)
	for i, p := range found {
		found[i] = p[1 : len(p)-1]
	}
	return found
}

func fill(text string, value func(name string) string) string {
	return placeholder.ReplaceAllStringFunc(text, func(p string) string { return value(p[1 : len(p)-1]) })
}

const anchorStart, anchorEnd = `\A(?:`, `)\z`

// anchor returns a version of pattern that must match the entire value.
func anchor(pattern *regexp.Regexp) (*regexp.Regexp, error) {
	all, err := regexp.Compile(anchorStart + pattern.String() + anchorEnd)
	if err != nil { // for example, \Q without \E swallows the anchor
		return nil, fmt.Errorf("regular expression %q cannot be anchored to match a whole value: %w", pattern, scheduler.ErrInvalid)
	}
	return all, nil
}

func unanchored(anchored *regexp.Regexp) string {
	return strings.TrimSuffix(strings.TrimPrefix(anchored.String(), anchorStart), anchorEnd)
}

// compile validates p and returns a copy with anchored patterns.
func (p Params) compile() (Params, error) {
	compiled := make(Params, len(p))
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(p)) {
		switch pattern := p[name]; {
		case !paramName.MatchString(name):
			errs = append(errs, fmt.Errorf("parameter %q: name must match [a-z][a-z0-9_]*: %w", name, scheduler.ErrInvalid))
		case pattern == nil:
			errs = append(errs, fmt.Errorf("parameter %q: pattern is nil (exec.Word suits most values): %w", name, scheduler.ErrInvalid))
		default:
			var err error
			if compiled[name], err = anchor(pattern); err != nil {
				errs = append(errs, fmt.Errorf("parameter %q: %w", name, err))
			}
		}
	}
	return compiled, errors.Join(errs...)
}

func (p Params) checkPlaceholders(text string) error {
	for _, name := range placeholders(text) {
		if p[name] == nil {
			return fmt.Errorf("{%s} in %q is not a declared parameter; for a literal brace, add a space after it: %w", name, text, scheduler.ErrInvalid)
		}
	}
	return nil
}

// patterns returns the declared pattern of each parameter. p must be compiled.
func (p Params) patterns() map[string]string {
	patterns := make(map[string]string, len(p))
	for name, anchored := range p {
		patterns[name] = unanchored(anchored)
	}
	return patterns
}

// check validates a caller's parameter values. Errors never include the values.
func (p Params) check(values map[string]string) error {
	return taskinfo.CheckParams(p.patterns(), values)
}

// register adds p, which must be compiled, to the option that registers a task's handler.
func (p Params) register(task string, handler scheduler.Option) scheduler.Option {
	return root.CommandInfo(handler, task, func(c *store.CommandInfo) {
		for _, name := range slices.Sorted(maps.Keys(p)) {
			c.Params = append(c.Params, store.Pair{Key: name, Value: unanchored(p[name])})
		}
	})
}
