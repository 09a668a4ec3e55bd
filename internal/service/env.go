package service

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Prefix starts the name of every environment variable of a service.
const Prefix = "ESCAPEMENT_"

// An Env reads settings and collects their errors. A flag overrides the variable with
// [Prefix], which overrides its alias without. An empty variable counts as unset.
// Methods take names without the prefix.
type Env struct {
	Getenv func(string) string
	Flags  map[string]string // the flags that were passed, by setting

	errs    []error
	ignored []error // unusable values that may be meant for jobs
}

// Get returns a setting. It trims whitespace, because secrets created from files end
// in a newline.
func (e *Env) Get(name string) string {
	value, isFlag := e.Flags[name]
	if !isFlag {
		value = e.Getenv(e.variable(name))
	}
	return strings.TrimSpace(value)
}

// Reject records that a setting is unusable, for a reason such as "must be a number".
// The caller continues with the default, since it may be only a warning.
func (e *Env) Reject(name string, reason error) {
	err := fmt.Errorf("%s %w", e.Label(name), reason)
	if _, isFlag := e.Flags[name]; !isFlag && MayBeForJobs(e.variable(name)) {
		e.ignored = append(e.ignored, err)
	} else {
		e.errs = append(e.errs, err)
	}
}

// MayBeForJobs reports whether a job could have a variable of its own with this name.
func MayBeForJobs(name string) bool { return slices.Contains(lenientAliases, name) }

// Err returns the errors so far that must prevent a start.
func (e *Env) Err() error { return errors.Join(e.errs...) }

// Label returns the flag of a setting. It returns the variable instead if that supplied
// the value, or if the setting has no flag.
func (e *Env) Label(name string) string {
	_, isFlag := e.Flags[name]
	hasFlag := slices.ContainsFunc(Variables, func(v Variable) bool { return v.Name == name })
	if isFlag || hasFlag && e.Get(name) == "" {
		return "--" + Variable{Name: name}.Flag()
	}
	return e.variable(name)
}

// labelBeside is [Env.Label] for a setting that an error names along with other. If other
// came from a variable, an unset setting is named as a variable too.
func (e *Env) labelBeside(name, other string) string {
	if _, isFlag := e.Flags[other]; !isFlag && e.Get(name) == "" {
		return e.variable(name)
	}
	return e.Label(name)
}

// variable returns the name of the variable that supplies a setting.
func (e *Env) variable(name string) string {
	hasAlias := slices.Contains(strictAliases, name) || MayBeForJobs(name)
	if hasAlias && strings.TrimSpace(e.Getenv(Prefix+name)) == "" {
		return name
	}
	return Prefix + name
}

func (e *Env) flag(name string) bool {
	return parseEnv(e, name, false, func(text string) (bool, error) {
		if on, err := strconv.ParseBool(text); err == nil {
			return on, nil
		}
		return false, errors.New("must be true or false")
	})
}

func (e *Env) count(name string, fallback int) int {
	return parseEnv(e, name, fallback, func(text string) (int, error) {
		if n, err := strconv.Atoi(text); err == nil && n >= 0 {
			return n, nil
		}
		return 0, errors.New("must be a non-negative integer")
	})
}

func (e *Env) duration(name string, fallback time.Duration) time.Duration {
	return parseEnv(e, name, fallback, func(text string) (time.Duration, error) {
		if d, err := time.ParseDuration(text); err == nil && d >= 0 {
			return d, nil
		}
		return 0, errors.New("must be a duration such as 30s or 1h")
	})
}

// requiredBy checks that the variable called name is set whenever a variable in
// dependents is set. It records an error for each violation.
func (e *Env) requiredBy(name string, dependents ...string) {
	for _, dependent := range dependents {
		if e.Get(dependent) != "" && e.Get(name) == "" {
			e.errorf("%s requires %s", e.Label(dependent), e.labelBeside(name, dependent))
		}
	}
}

func (e *Env) errorf(format string, args ...any) {
	e.errs = append(e.errs, fmt.Errorf(format, args...))
}

// parseEnv returns the parsed variable, or fallback if it is unset or invalid. Errors
// include the value, so do not use it for secrets.
func parseEnv[T any](e *Env, name string, fallback T, parse func(string) (T, error)) T {
	text := e.Get(name)
	if text == "" {
		return fallback
	}
	value, err := parse(text)
	if err != nil {
		e.Reject(name, fmt.Errorf("%w, got %q", err, text))
		return fallback
	}
	return value
}

func splitList(text string) (items []string) {
	for item := range strings.SplitSeq(text, ",") {
		if item = strings.TrimSpace(item); item != "" {
			items = append(items, item)
		}
	}
	return items
}
