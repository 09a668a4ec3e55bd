package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"

	"github.com/dustin/go-humanize"

	"github.com/escapement-go/scheduler/bench/internal/conditions"
	"github.com/escapement-go/scheduler/bench/internal/spread"
)

// A metric is a quantity, such as throughput, on which the systems are compared.
type metric struct{ title, unit string }

func (m metric) higherIsBetter() bool { return strings.HasSuffix(m.unit, "/s") }

type benchmarkReport struct {
	conditions string   // versions, sizes and machine load
	metrics    []metric // in the order measured
	samples    map[metric]map[*systemUnderTest][]float64
}

// newBenchmarkReport returns a report with the software versions and machine load
// filled in. It fails if PostgreSQL or Redis is not installed.
func newBenchmarkReport(ctx context.Context) (*benchmarkReport, error) {
	versions := make(map[string]string) // by base name of the module or program
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, module := range info.Deps {
			versions[filepath.Base(module.Path)] = module.Version
		}
	}
	for _, path := range []string{postgresProgram("postgres"), "redis-server"} {
		output, err := exec.CommandContext(ctx, path, "--version").Output()
		if err != nil {
			return nil, fmt.Errorf("%w (on Debian, install postgresql and redis-server)", err)
		}
		versions[filepath.Base(path)] = string(regexp.MustCompile(`\d[\d.]+`).Find(output))
	}

	load, _, _ := strings.Cut(conditions.Load(), " ")
	return &benchmarkReport{
		samples: make(map[metric]map[*systemUnderTest][]float64),
		conditions: fmt.Sprintf("River %s and DBOS %s on PostgreSQL %s; asynq %s on Redis %s.\n"+
			"Backlog: %s jobs. Passes: %d × %v. Cores: %d, with a load average of %s at the start.",
			versions["river"], versions["dbos-transact-golang"], versions["postgres"], versions["asynq"], versions["redis-server"],
			humanize.Comma(int64(*backlogSize)), *passes, *duration, runtime.NumCPU(), load),
	}, nil
}

func (r *benchmarkReport) add(metrics []metric, sys *systemUnderTest, values []float64) {
	for i, m := range metrics {
		if r.samples[m] == nil {
			r.metrics = append(r.metrics, m)
			r.samples[m] = make(map[*systemUnderTest][]float64)
		}
		r.samples[m][sys] = append(r.samples[m][sys], values[i])
	}
}

// medians returns each measured system's median, to two significant digits.
func (r *benchmarkReport) medians(m metric) map[*systemUnderTest]float64 {
	medians := make(map[*systemUnderTest]float64)
	for sys, values := range r.samples[m] {
		medians[sys], _ = strconv.ParseFloat(fmt.Sprintf("%.2g", spread.Median(values)), 64)
	}
	return medians
}

func (r *benchmarkReport) markdown() string {
	var b strings.Builder
	b.WriteString("| Measurement |")
	for _, sys := range systems {
		fmt.Fprintf(&b, " %s |", sys.name)
	}
	fmt.Fprintf(&b, "\n| --- |%s\n", strings.Repeat(" ---: |", len(systems)))

	for _, m := range r.metrics {
		medians := r.medians(m)
		ranked := slices.Sorted(maps.Values(medians))
		if m.higherIsBetter() {
			slices.Reverse(ranked)
		}
		fmt.Fprintf(&b, "| %s (%s) |", m.title, m.unit)
		for _, sys := range systems {
			switch value, measured := medians[sys]; {
			case !measured:
				b.WriteString(" |")
			case value == ranked[0]:
				fmt.Fprintf(&b, " **%s** |", humanize.Commaf(value))
			default:
				fmt.Fprintf(&b, " %s |", humanize.Commaf(value))
			}
		}
		b.WriteString("\n")
	}
	fmt.Fprintf(&b, "\n%s\n", r.conditions)
	return b.String()
}

// publish writes the results table and chart to the documentation directory dir.
func (r *benchmarkReport) publish(dir string) error {
	const begin, end = "<!-- begin bench/peers -->", "<!-- end bench/peers -->"
	const image = "\n![Bar charts of the table above](pictures/peers.svg)\n\n"
	path := filepath.Join(dir, "performance.md")
	page, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	before, rest, _ := strings.Cut(string(page), begin)
	_, after, found := strings.Cut(rest, end)
	if !found {
		return fmt.Errorf("%s lacks the markers %s and %s", path, begin, end)
	}
	return errors.Join(
		os.WriteFile(path, []byte(before+begin+"\n\n"+r.markdown()+image+end+after), 0o644),
		os.WriteFile(filepath.Join(dir, "pictures", "peers.svg"), []byte(r.chart()), 0o644),
	)
}
