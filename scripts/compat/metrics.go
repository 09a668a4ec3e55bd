package main

import (
	"io/fs"
	"regexp"
	"strings"
)

// metricsFile contains the table of metrics. A test in its package verifies
// the table against what the OpenTelemetry SDK collects.
const metricsFile = "internal/telemetry/doc.go"

var columnSeparator = regexp.MustCompile(` {2,}`)

// metricsContract returns the name, kind, unit and attributes of every metric.
func metricsContract(tree fs.FS) (apiContract, error) {
	source, err := fs.ReadFile(tree, metricsFile)
	if err != nil {
		return nil, err
	}

	c := apiContract{}
	for line := range strings.Lines(string(source)) {
		// The columns are name, kind, unit, optional attributes and description.
		columns := columnSeparator.Split(strings.TrimPrefix(line, "//\t"), 5)
		name := columns[0]
		if len(columns) < 4 || !strings.HasPrefix(name, "escapement.") {
			continue
		}
		c[name] = columns[1] + " in " + columns[2]
		if len(columns) == 5 {
			for attribute := range strings.SplitSeq(columns[3], ", ") {
				c[name+" attribute "+attribute] = ""
			}
		}
	}
	return c, nil
}
