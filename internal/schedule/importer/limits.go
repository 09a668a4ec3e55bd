package importer

import (
	"context"
	"fmt"
	"strings"
)

// Limits of an import. Below them, its cost is linear in the size of the input.
const (
	maxJobs   = 10_000
	maxIssues = 100_000

	maxLineBytes = 128 << 10 // of a crontab; also the limit of one argument on Linux
	maxEntries   = 1_000_000 // list items and fields of one manifest file
	maxFields    = 1_000     // of one mapping

	// maxExpandedBytes limits the arguments and variables of all jobs together. A variable
	// can refer to others, and those of a crontab are copied to every later job. Each
	// value counts as its length plus valueOverhead.
	maxExpandedBytes = 16 << 20
	valueOverhead    = 16
)

// checkLineLengths applies [maxLineBytes] to a crontab, before any line is converted.
func checkLineLengths(name, text string) error {
	number := 0
	for line := range strings.Lines(text) {
		number++
		line = strings.TrimSpace(line)
		if len(line) > maxLineBytes && line[0] != '#' {
			return fmt.Errorf("%s:%d: the line is longer than %d KiB", name, number, maxLineBytes>>10)
		}
	}
	return nil
}

// reserve counts a value toward [maxExpandedBytes], and reports whether it fits.
func (im *Importer) reserve(length int) bool {
	im.expanded = min(im.expanded+length+valueOverhead, maxExpandedBytes+1)
	return im.expanded <= maxExpandedBytes
}

// checkLimits returns an error if the import must stop after the entry at source.
func (im *Importer) checkLimits(ctx context.Context, source string) error {
	switch {
	case im.expanded > maxExpandedBytes:
		return fmt.Errorf("%s: the arguments and variables of the jobs expand to more than %d MiB", source, maxExpandedBytes>>20)
	case len(im.Jobs) > maxJobs:
		return fmt.Errorf("%s: more than %d jobs; import them in several parts", source, maxJobs)
	case len(im.Issues) > maxIssues:
		return fmt.Errorf("%s: more than %d problems; the first is at %s: %s", source, maxIssues, im.Issues[0].Source, im.Issues[0].Text)
	}
	return context.Cause(ctx)
}
