//go:build unix

package main

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/escapement-go/scheduler/bench/internal/spread"
)

// A result is one value of a row of the final table.
type result struct {
	measurement string // ends with the unit
	target      string
	value       float64
}

// A build is an executable of this program, and the results of all its passes.
type build struct {
	name, path string
	results    []result
}

// summary returns the median of a measurement, and its range if it has several values.
func (b *build) summary(measurement string) string {
	var values []float64
	for _, r := range b.results {
		if r.measurement == measurement {
			values = append(values, r.value)
		}
	}
	if len(values) == 0 {
		return ""
	}

	median := rounded(spread.Median(values))
	if len(values) == 1 {
		return median
	}
	return fmt.Sprintf("%s (%s to %s)", median, rounded(slices.Min(values)), rounded(slices.Max(values)))
}

// printResults prints a Markdown table with a column for each build.
func printResults(builds []*build) {
	header, rule := "| Measurement |", "| --- |"
	var rows []result
	for _, b := range builds {
		header, rule = header+" "+b.name+" |", rule+" --- |"
		for _, r := range b.results {
			if !slices.ContainsFunc(rows, func(row result) bool { return row.measurement == r.measurement }) {
				rows = append(rows, r)
			}
		}
	}

	fmt.Printf("\n%s Target |\n%s --- |\n", header, rule)
	for _, row := range rows {
		fmt.Print("| ", row.measurement)
		for _, b := range builds {
			fmt.Print(" | ", b.summary(row.measurement))
		}
		fmt.Println(" |", row.target, "|")
	}
}

func rounded(v float64) string {
	decimals := 2
	if v >= 100 {
		decimals = 0
	} else if v >= 10 {
		decimals = 1
	}
	return strconv.FormatFloat(v, 'f', decimals, 64)
}

func megabytes(bytes uint64) float64 { return float64(bytes) / 1e6 }
