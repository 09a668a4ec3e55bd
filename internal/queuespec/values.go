package queuespec

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
)

// A parser converts a value, as in [Table.Set], to the JSON value of its Go field.
type parser func(value any) (any, error)

// How files and JSON spell scheduler.Unlimited.
const (
	UnlimitedText = "unlimited"
	UnlimitedJSON = -1
)

func unexpected(value any, want string) error {
	text, _ := json.Marshal(value) // it is decoded JSON
	return fmt.Errorf("want %s, got %.64s", want, text)
}

func parseText(value any) (any, error) {
	if _, ok := value.(string); !ok {
		return nil, unexpected(value, "text")
	}
	return value, nil
}

func parseBool(value any) (any, error) {
	switch strings.ToLower(fmt.Sprint(value)) {
	case "true", "yes", "on":
		return true, nil
	case "false", "no", "off":
		return false, nil
	}
	return nil, unexpected(value, "true or false")
}

func parseNumber(value any) (any, error) {
	n, err := strconv.ParseFloat(fmt.Sprint(value), 64)
	if err != nil || math.IsNaN(n) || math.IsInf(n, 0) {
		return nil, unexpected(value, "a number such as 0.8")
	}
	return n, nil
}

func parseCount(value any) (any, error) {
	n, err := strconv.ParseInt(fmt.Sprint(value), 10, 32)
	if err != nil || n < 0 {
		return nil, unexpected(value, "a whole number from 0 to 2147483647")
	}
	return n, nil
}

// parseLimit parses a count that can override an inherited one.
func parseLimit(value any) (any, error) {
	if value == UnlimitedText || value == json.Number(strconv.Itoa(UnlimitedJSON)) {
		return math.MaxInt32, nil
	}
	n, err := parseCount(value)
	if err != nil {
		return nil, unexpected(value, "a whole number from 0 to 2147483647 or unlimited (over HTTP, -1)")
	}
	return n, nil
}

func parseQuota(value any) (any, error) {
	amounts, ok := value.(map[string]any)
	if !ok {
		return nil, unexpected(value, "amounts by resource, such as {gpu: 2}")
	}

	parsed := make(map[string]any)
	for _, resource := range slices.Sorted(maps.Keys(amounts)) {
		n, err := parseLimit(amounts[resource])
		if err != nil {
			return nil, fmt.Errorf("resource %.64q: %w", resource, err)
		}
		parsed[resource] = n
	}
	return parsed, nil
}
