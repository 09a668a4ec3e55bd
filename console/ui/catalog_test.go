package main

import (
	"bytes"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var placeholder = regexp.MustCompile(`\{(\w+)\}`)

func readFile(t *testing.T, path string) string {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

func mustLoadCatalog(t *testing.T) []translatableMessage {
	t.Helper()
	all, err := loadCatalog()
	if err != nil || len(all) == 0 {
		t.Fatalf("loadCatalog() = %d messages, %v", len(all), err)
	}
	return all
}

func TestGeneratedSources_AreUpToDate(t *testing.T) {
	for path, generate := range generators {
		want, err := generate()
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal([]byte(readFile(t, path)), want) {
			t.Errorf("%s is out of date; run go generate ./console", path)
		}
	}
}

func TestCatalog_EveryMessageHasChinese(t *testing.T) {
	chinese := map[string]string{}
	for _, m := range regexp.MustCompile(`(?m)^  (\w+):\s+'(.+)',$`).FindAllStringSubmatch(readFile(t, "src/messages_zh.ts"), -1) {
		chinese[m[1]] = m[2]
	}

	for _, m := range mustLoadCatalog(t) {
		text, ok := chinese[m.id]
		if !ok {
			t.Errorf("messages_zh.ts lacks %s (%q)", m.id, m.format)
		}
		delete(chinese, m.id)

		pattern := regexp.MustCompile(m.pattern())
		for _, p := range placeholder.FindAllStringSubmatch(text, -1) {
			if pattern.SubexpIndex(strings.ToLower(p[1])) < 0 {
				t.Errorf("%s: the translation uses %s, but %q has no such argument", m.id, p[0], m.format)
			}
		}
	}
	for id := range chinese {
		t.Errorf("messages_zh.ts has %s, which is not in the catalog", id)
	}
}

func TestCatalog_FormattedMessageResolvesToItsID(t *testing.T) {
	all := mustLoadCatalog(t)
	patterns := make([]*regexp.Regexp, len(all))
	for i, m := range all {
		patterns[i] = regexp.MustCompile(m.pattern())
	}

	samples := map[byte]string{'c': "W", 'd': "12", 'f': "80", 'q': `"a; \"b\""`, 's': "some text", 'v': "1m30s", '%': "%"}
	for _, m := range all {
		text := formatVerb.ReplaceAllStringFunc(m.format, func(verb string) string {
			sample, ok := samples[verb[len(verb)-1]]
			if !ok {
				t.Errorf("%s uses unsupported verb %s", m.id, verb)
			}
			return sample
		})
		i := slices.IndexFunc(patterns, func(p *regexp.Regexp) bool { return p.MatchString(text) })
		if i < 0 {
			t.Errorf("%q matches no pattern, want %s", text, m.id)
		} else if all[i].id != m.id {
			t.Errorf("%q resolves to %s, want %s", text, all[i].id, m.id)
		}
	}
}
