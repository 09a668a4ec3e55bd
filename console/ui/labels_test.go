package main

import (
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var labelKey = regexp.MustCompile(`(?m)^  (?:'((?:[^'\\]|\\.)*)'|(\w+)): '`)

var (
	stringLiteral = regexp.MustCompile(`'((?:[^'\\\n]|\\.)*)'`)
	translateCall = regexp.MustCompile(`\bt[nx]?\(\s*'((?:[^'\\\n]|\\.)*)'`)
)

// serverLabels appear in API responses but not in the console's source.
var serverLabels = []string{"low", "normal", "high", "critical", "priority", "attempts"}

func TestLabels_MatchChineseTranslations(t *testing.T) {
	translated := map[string]bool{}
	for line := range strings.Lines(readFile(t, "src/zh.ts")) {
		m := labelKey.FindStringSubmatch(line)
		if m == nil {
			continue
		}
		label, chinese := m[1]+m[2], line[len(m[0]):]
		translated[label] = true
		for _, p := range placeholder.FindAllString(chinese, -1) {
			if !strings.Contains(label, p) {
				t.Errorf("the translation of %q uses unknown placeholder %s", label, p)
			}
		}
	}

	used := map[string]bool{}
	err := filepath.WalkDir("src", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".ts") || strings.HasSuffix(path, "zh.ts") {
			return err
		}
		source := readFile(t, path)
		for _, m := range stringLiteral.FindAllStringSubmatch(source, -1) {
			used[m[1]] = true
		}
		for _, m := range translateCall.FindAllStringSubmatch(source, -1) {
			if !translated[m[1]] {
				t.Errorf("%s: %q is missing from zh.ts", path, m[1])
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	for label := range translated {
		if !used[label] && !slices.Contains(serverLabels, label) {
			t.Errorf("zh.ts has unused label %q", label)
		}
	}
}
