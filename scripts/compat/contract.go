package main

import (
	"errors"
	"fmt"
	"io/fs"
)

// An apiContract maps each element of an interface, such as a field or a metric,
// to the properties that clients depend on. A later version may add elements,
// but may not remove or change one.
type apiContract map[string]string

// brokenBy lists the elements of c that current removes or changes.
func (c apiContract) brokenBy(current apiContract) (breaks []string) {
	for element, was := range c {
		switch now, ok := current[element]; {
		case !ok:
			breaks = append(breaks, element+": removed")
		case now != was:
			breaks = append(breaks, fmt.Sprintf("%s: changed from %s to %s", element, was, now))
		}
	}
	return breaks
}

func compareContracts(extract func(fs.FS) (apiContract, error), released, current fs.FS) ([]string, error) {
	was, err := extract(released)
	if err != nil {
		return nil, fmt.Errorf("read baseline API: %w", err)
	}
	if len(was) == 0 {
		return nil, errors.New("baseline contains no API elements to compare")
	}
	now, err := extract(current)
	if err != nil {
		return nil, err
	}
	return was.brokenBy(now), nil
}
