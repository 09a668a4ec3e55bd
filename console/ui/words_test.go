package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

var (
	literal = regexp.MustCompile(`'((?:[^'\\\n]|\\.)*)'`)
	said    = regexp.MustCompile(`\bt[nx]?\(\s*'((?:[^'\\\n]|\\.)*)'`)
)

func TestEachTextHasItsChinese(t *testing.T) {
	b, err := os.ReadFile("src/zh.ts")
	if err != nil {
		t.Fatal(err)
	}
	chinese := map[string]bool{}
	for _, m := range entry.FindAllStringSubmatch(string(b), -1) {
		chinese[m[1]+m[2]] = true
	}

	used := map[string]bool{}
	err = filepath.WalkDir("src", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".ts") || strings.HasSuffix(path, "zh.ts") {
			return err
		}
		b, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		for _, m := range literal.FindAllStringSubmatch(string(b), -1) {
			used[m[1]] = true
		}
		for _, m := range said.FindAllStringSubmatch(string(b), -1) {
			if !chinese[m[1]] {
				t.Errorf("%s: %q has no Chinese in zh.ts", path, m[1])
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	for text := range chinese {
		if !used[text] && !fromServer[text] {
			t.Errorf("%q is in zh.ts, and nothing says it", text)
		}
	}
}

var (
	spoken = regexp.MustCompile(`(?m)^  \[(?:'([^']*)'|"([^"]*)"), '`)
	gap    = regexp.MustCompile(`\{\w\}`)
	joint  = regexp.MustCompile(`\{\w\}|[,:;()] ?|\b(?:and|but) | % `) // where a sentence may be put together of parts
)

// The console translates sentences of the scheduler. If the scheduler words one of them otherwise, the console would show it in English
// again, and nobody would notice.
func TestTheSchedulerStillSaysWhatIsTranslated(t *testing.T) {
	b, err := os.ReadFile("src/said.ts")
	if err != nil {
		t.Fatal(err)
	}
	var source strings.Builder
	for _, dir := range []string{"../../store", "../../internal", "../../console", "../../engine", "../../cluster"} {
		err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			b, err := os.ReadFile(path)
			source.Write(b)
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	text := strings.ReplaceAll(source.String(), "_", " ") // actions are words of one

	for _, m := range spoken.FindAllStringSubmatch(string(b), -1) {
		for _, part := range joint.Split(m[1]+m[2], -1) {
			part = strings.TrimSpace(part)
			verb, rest, more := strings.Cut(part, " ")
			last := strings.LastIndexByte(part, ' ')
			if more && !strings.Contains(text, part) && !strings.Contains(text, `"`+verb+` " + what`) &&
				!strings.Contains(text, rest) && !strings.Contains(text, part[:last]) { // a word at its end may be added
				t.Errorf("%q: nothing says %q", m[1]+m[2], part)
			}
		}
	}
}

// speakers are the files with sentences that people read in the console, and not only in errors and logs.
var speakers = []string{
	"console/problem.go", "console/operations.go", "internal/schedule/reconcile/keeper.go", "internal/dispatch/gates.go", "internal/dispatch/breaker.go", "internal/dispatch/wants.go", "internal/dispatch/verdict.go",
	"internal/schedule/forecast/lint.go", "internal/schedule/ledger/*.go", "internal/node/explain.go", "internal/node/health.go", "internal/node/canary.go", "internal/node/peers.go",
	"engine/cron/lint*.go", "engine/cron/parse.go", "engine/cron/field.go", "engine/cron/value.go", "engine/cron/modifier.go", "engine/cron/hint.go",
	"engine/cron/zone.go", "store/ticks.go", "store/overlap.go", "store/timetable.go", "store/audit.go",
}

// unsaid are calls and values whose texts are for programmers, or are a part of a sentence.
var unsaid = map[string]bool{"Errorf": true, "New": true, "Debug": true, "Info": true, "Warn": true, "Error": true, "panic": true, "count": true, "Result": true}

var (
	quotedGap = regexp.MustCompile(`\\\{\w\\\}`)

	verb  = regexp.MustCompile(`%[-+# 0]*[0-9.]*[a-zA-Z%]`)
	words = regexp.MustCompile(`[a-z]{2,} |[a-z] [a-z]{2,}`)
)

// A sentence that the scheduler says for the first time would stand in English between Chinese ones.
func TestEachSentenceOfTheSchedulerHasItsChinese(t *testing.T) {
	b, err := os.ReadFile("src/said.ts")
	if err != nil {
		t.Fatal(err)
	}
	var known strings.Builder
	var forms []string
	for _, m := range spoken.FindAllStringSubmatch(string(b), -1) {
		known.WriteString(gap.ReplaceAllString(m[1]+m[2], "\x00") + "\n")
		forms = append(forms, quotedGap.ReplaceAllString(regexp.QuoteMeta(m[1]+m[2]), ".+"))
	}
	whole := regexp.MustCompile("^(?:" + strings.Join(forms, "|") + ")$")

	for _, pattern := range speakers {
		files, err := filepath.Glob("../../" + pattern)
		if err != nil || len(files) == 0 {
			t.Errorf("%s: no such file, %v", pattern, err)
		}
		for _, name := range files {
			if strings.HasSuffix(name, "_test.go") {
				continue
			}
			for _, text := range sentences(t, name) {
				if whole.MatchString(verb.ReplaceAllString(text, "x")) {
					continue
				}
				for _, part := range joint.Split(verb.ReplaceAllString(text, "{x}"), -1) { // it is a part of a sentence
					if words.MatchString(part) && !strings.Contains(known.String(), strings.TrimSpace(part)) {
						t.Errorf("%s says %q: said.ts has no Chinese for it", name, text)
						break
					}
				}
			}
		}
	}
}

// sentences returns the texts of a Go file that have several words, except those that are unsaid.
func sentences(t *testing.T, name string) (all []string) {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	called := func(x ast.Expr) string {
		switch x := x.(type) {
		case *ast.Ident:
			return x.Name
		case *ast.SelectorExpr:
			return x.Sel.Name
		default:
			return ""
		}
	}
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.ImportSpec, *ast.StructType:
			return false
		case *ast.CallExpr:
			return !unsaid[called(n.Fun)]
		case *ast.CompositeLit:
			return !unsaid[called(n.Type)]
		case *ast.BasicLit:
			if text, err := strconv.Unquote(n.Value); err == nil && n.Kind == token.STRING && words.MatchString(text) {
				all = append(all, text)
			}
		}
		return true
	})
	return all
}

// fromServer are words that only answers have.
var fromServer = map[string]bool{"low": true, "normal": true, "high": true, "critical": true, "priority": true, "attempts": true}
