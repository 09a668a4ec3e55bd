package main

import (
	"encoding/json"
	"encoding/xml"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestReport_PublishReplacesMarkedSection(t *testing.T) {
	r := &benchmarkReport{samples: make(map[metric]map[*systemUnderTest][]float64)}
	metrics := []metric{{"Rate", "jobs/s"}, {"Time & delay", "ms"}}
	for _, rate := range []float64{90_000, 1, 12_345} {
		r.add(metrics, escapementSystem, []float64{rate, 2})
	}
	r.add(metrics, riverSystem, []float64{500, 0.123})

	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "pictures"), 0o700); err != nil {
		t.Fatal(err)
	}
	publish := func(page string) (string, error) {
		path := filepath.Join(dir, "performance.md")
		if err := os.WriteFile(path, []byte(page), 0o600); err != nil {
			t.Fatal(err)
		}
		err := r.publish(dir)
		got, _ := os.ReadFile(path)
		return string(got), err
	}

	if got, err := publish("no markers"); err == nil || got != "no markers" {
		t.Errorf("got %q, %v; want an error and an unchanged page", got, err)
	}
	got, err := publish("before<!-- begin bench/peers -->stale<!-- end bench/peers -->after")
	if err != nil || strings.Contains(got, "stale") {
		t.Fatalf("got %q, %v; want the section replaced", got, err)
	}
	for _, want := range []string{"before", "| **12,000** | 500 | | |", "| 2 | **0.12** | | |", "after"} {
		if !strings.Contains(got, want) {
			t.Errorf("page lacks %q:\n%s", want, got)
		}
	}
	chart, _ := os.ReadFile(filepath.Join(dir, "pictures", "peers.svg"))
	if err := xml.Unmarshal(chart, new(struct{})); err != nil {
		t.Errorf("chart: %v", err)
	}
}

func TestInvoice_HasDocumentedSize(t *testing.T) {
	if got, err := json.Marshal(newInvoices(1)[0]); err != nil || len(got) != 256 {
		t.Errorf("got %d bytes, %v; want 256", len(got), err)
	}
}
