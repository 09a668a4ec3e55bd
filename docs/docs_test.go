// Package docs_test verifies the documentation. Every Go snippet must also appear
// in a compiled program or test.
package docs_test

import (
	"go/scanner"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// fragments normalizes Go source to space-separated tokens without comments, and
// splits it at each "// …" comment, which marks omitted code.
func fragments(source string) []string {
	var s scanner.Scanner
	s.Init(token.NewFileSet().AddFile("", -1, len(source)), []byte(source), nil, scanner.ScanComments)
	all := []string{" "}
	for {
		_, tok, text := s.Scan()
		switch {
		case tok == token.EOF:
			return all
		case tok == token.COMMENT && strings.HasPrefix(text, "// …"):
			all = append(all, " ")
		case tok == token.COMMENT, tok == token.SEMICOLON:
		case tok.IsLiteral():
			all[len(all)-1] += text + " "
		default:
			all[len(all)-1] += tok.String() + " "
		}
	}
}

// pages returns the paths of the guides.
func pages(t *testing.T) []string {
	t.Helper()
	top, err := filepath.Glob("*.md")
	guides, fromErr := filepath.Glob("*/*.md")
	if err != nil || fromErr != nil || len(top) == 0 || len(guides) == 0 {
		t.Fatalf("found no guides: %v, %v", err, fromErr)
	}
	return append(top, guides...)
}

var block = regexp.MustCompile("(?s)\n```go\n(.*?)\n```")

func TestDocs_SnippetsCompile(t *testing.T) {
	var programs []string
	for _, dir := range []string{".", "../examples", "../service", "../internal/service", "../internal/test/migration", "../example_edition_test.go", "../example_placement_test.go", "../example_schedule_test.go", "../encryption/example_test.go", "../ai", "../integration", "../outbox/outboxtest", "../scripts/testdata/neighbors"} {
		err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
			if err != nil || filepath.Ext(path) != ".go" {
				return err
			}
			source, err := os.ReadFile(path)
			programs = append(programs, strings.Join(fragments(string(source)), ""))
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}

	for _, page := range append(pages(t), "../README.md", "../README.zh-CN.md") {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		for _, found := range block.FindAllStringSubmatch(string(text), -1) {
			if !isCompiled(found[1], programs) {
				t.Errorf("%s: snippet not found in docs, examples, ai or outbox/outboxtest:\n%s", page, found[1])
			}
		}
	}
}

// isCompiled reports whether one of the programs contains all fragments of a block, in order.
func isCompiled(block string, programs []string) bool {
next:
	for _, program := range programs {
		for _, p := range fragments(block) {
			at := strings.Index(program, p)
			if at < 0 {
				continue next
			}
			program = program[at+len(p)-1:]
		}
		return true
	}
	return false
}

var (
	link        = regexp.MustCompile(`\]\(([^)#:\s]*)(?:#([^)]*))?\)`)
	code        = regexp.MustCompile("(?s)```.*?```")
	heading     = regexp.MustCompile(`(?m)^#+ (.*)$`)
	punctuation = regexp.MustCompile(`[^\pL\pN _-]`)
)

func TestDocs_LinksResolve(t *testing.T) {
	others := []string{"../README.md", "../README.zh-CN.md", "../CONTRIBUTING.md", "../ARCHITECTURE.md", "../CHANGELOG.md", "../SECURITY.md", "../bench/README.md"}
	for _, page := range append(pages(t), others...) {
		for _, found := range link.FindAllStringSubmatch(readProse(t, page), -1) {
			target, anchor := page, found[2]
			if found[1] != "" {
				target = filepath.Join(filepath.Dir(page), found[1])
			}
			if _, err := os.Stat(target); err != nil {
				t.Errorf("%s: %v", page, err)
			} else if anchor != "" && filepath.Ext(target) == ".md" && !hasAnchor(readProse(t, target), anchor) {
				t.Errorf("%s: %s has no heading #%s", page, target, anchor)
			}
		}
	}
}

// readProse returns a page without its code blocks.
func readProse(t *testing.T, page string) string {
	t.Helper()
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	return code.ReplaceAllString(string(text), "")
}

// hasAnchor reports whether a heading in text has the GitHub-style anchor.
func hasAnchor(text, anchor string) bool {
	for _, found := range heading.FindAllStringSubmatch(text, -1) {
		title := punctuation.ReplaceAllString(strings.ToLower(found[1]), "")
		if strings.ReplaceAll(title, " ", "-") == anchor {
			return true
		}
	}
	return false
}
