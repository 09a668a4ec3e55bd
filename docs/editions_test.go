package docs_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// An editionRule requires each call or command in a guide's code to contain a setting.
type editionRule struct {
	language string
	start    *regexp.Regexp // of the call or command
	setting  *regexp.Regexp
}

func newEditionRule(language, start, setting string) editionRule {
	return editionRule{language, regexp.MustCompile(start), regexp.MustCompile(setting)}
}

// A Go call that ends in "..." gets its options from code that the guide shows elsewhere.
var editionRules = []editionRule{
	newEditionRule("go", `scheduler\.New\(|remote\.NewWorker\(`, `WithEdition\(2027\)|\.\.\.\)$`),
	newEditionRule("go", `scheduler\.New\(`, `WithDataDir\(|WithoutDataDir\(|\.\.\.\)$`),
	newEditionRule("go", `remote\.(NewClient|DialOwner)\(|outbox\.New\(`, `Edition(: |\()2027`),
	newEditionRule("go", `scheduler\.New(Task|Job)\[|exec\.Command\(`, `Timeout\(|\.\.\.\)$|only enqueues`),
	newEditionRule("python", `escapement\.Worker\(`, `edition=2027`),
	newEditionRule("python", `@worker\.task\(`, `timeout=`),
	newEditionRule("sh", `escapement serve\b`, `--edition 2027`),
}

var fenced = regexp.MustCompile("(?s)```(\\w+)\n(.*?)```")

// violations returns the calls and commands in a page that lack a setting.
func violations(page string) (found []string) {
	for _, block := range fenced.FindAllStringSubmatch(page, -1) {
		language, source := block[1], block[2]
		for _, rule := range editionRules {
			if rule.language != language {
				continue
			}
			for _, at := range rule.start.FindAllStringIndex(source, -1) {
				if call := statementAt(source[at[0]:]); !rule.setting.MatchString(call) {
					found = append(found, call)
				}
			}
		}
	}
	return found
}

// statementAt returns the first line of source, and the following ones until its parentheses are closed.
func statementAt(source string) string {
	var statement strings.Builder
	depth := 0
	for line := range strings.Lines(source) {
		statement.WriteString(line)
		depth += strings.Count(line, "(") - strings.Count(line, ")")
		if depth <= 0 {
			break
		}
	}
	return strings.TrimSpace(statement.String())
}

// Readers copy the guides' code, and the guides describe only the edition's behavior.
func TestDocs_GuidesUseTheEdition(t *testing.T) {
	for _, page := range append(pages(t), "../README.md", "../README.zh-CN.md") {
		if filepath.Dir(page) == "reference" || page == "upgrading.md" { // these also cover older programs
			continue
		}
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		for _, call := range violations(string(text)) {
			t.Errorf("%s: this lacks the edition, or a data directory or timeout that it requires:\n%s", page, call)
		}
	}
}

func TestDocs_EditionCheckFindsOmissions(t *testing.T) {
	for _, block := range []string{
		"go\ns, err := scheduler.New(\n\tscheduler.WithDataDir(dir),\n)\nscheduler.WithEdition(2027)",
		"go\ns, err := scheduler.New(scheduler.WithEdition(2027))",
		"go\nc, err := remote.NewClient(remote.Config{})",
		"go\na := scheduler.NewJob[int](\"a\")\nb := scheduler.NewJob[int](\"b\", scheduler.Timeout(time.Hour))",
		"python\nworker = escapement.Worker(address)",
		"python\n@worker.task(\"a\")",
		"sh\nescapement serve",
	} {
		if got := violations("```" + block + "\n```"); len(got) != 1 {
			t.Errorf("got violations %q, want one in:\n%s", got, block)
		}
	}
}
