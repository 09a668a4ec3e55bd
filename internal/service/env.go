package service

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// An envReader parses environment variables and collects the errors. An empty
// variable counts as unset.
type envReader struct {
	getenv func(string) string
	errs   []error
}

// get trims whitespace, because secrets created from files end in a newline.
func (e *envReader) get(name string) string { return strings.TrimSpace(e.getenv(name)) }

func (e *envReader) flag(name string) bool {
	return parseEnv(e, name, false, func(text string) (bool, error) {
		if on, err := strconv.ParseBool(text); err == nil {
			return on, nil
		}
		return false, errors.New("must be true or false")
	})
}

func (e *envReader) count(name string, fallback int) int {
	return parseEnv(e, name, fallback, func(text string) (int, error) {
		if n, err := strconv.Atoi(text); err == nil && n >= 0 {
			return n, nil
		}
		return 0, errors.New("must be a non-negative integer")
	})
}

func (e *envReader) duration(name string, fallback time.Duration) time.Duration {
	return parseEnv(e, name, fallback, func(text string) (time.Duration, error) {
		if d, err := time.ParseDuration(text); err == nil && d >= 0 {
			return d, nil
		}
		return 0, errors.New("must be a duration such as 30s or 1h")
	})
}

// requiredBy checks that the variable called name is set whenever a variable in
// dependents is set. It records an error for each violation.
func (e *envReader) requiredBy(name string, dependents ...string) {
	for _, dependent := range dependents {
		if e.get(dependent) != "" && e.get(name) == "" {
			e.errorf("%s requires %s", dependent, name)
		}
	}
}

func (e *envReader) errorf(format string, args ...any) {
	e.errs = append(e.errs, fmt.Errorf(format, args...))
}

// parseEnv returns the parsed variable, or fallback if it is unset. Errors
// include the value, so do not use it for secrets.
func parseEnv[T any](e *envReader, name string, fallback T, parse func(string) (T, error)) T {
	text := e.get(name)
	if text == "" {
		return fallback
	}
	value, err := parse(text)
	if err != nil {
		e.errorf("%s %w, got %q", name, err, text)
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
