package commandfile

import (
	"cmp"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/escapement-go/scheduler/internal/taskinfo"
)

// A Summary describes a command for the console and notifications.
type Summary = taskinfo.Summary

// Describe returns a summary of each command by task name. It reads the secrets, from
// files and getenv, to mask their values; see also [Mask].
func (f *File) Describe(getenv func(string) string) map[string]Summary {
	summaries := make(map[string]Summary, len(f.Commands))
	for i := range f.Commands {
		c := &f.Commands[i]
		values := c.secretValues(getenv)
		mask := func(text string) string { return Mask(values.Replace(text)) }
		summaries[string(c.Task)] = Summary{
			CommandLine: Mask(c.commandLine(values)),
			Description: mask(string(c.Description)),
			MaskLine:    mask,
			MailTo:      slices.Clone(c.MailTo),
			NoMail:      c.MailTo != nil && len(c.MailTo) == 0,
		}
	}
	return summaries
}

// Definitions returns each command by task, in a form that ignores its position in the
// file. Secrets are not masked.
func (f *File) Definitions() map[string]string {
	definitions := make(map[string]string, len(f.Commands))
	for _, c := range f.Commands {
		text, _ := yaml.Marshal(c) // it was parsed from YAML
		definitions[string(c.Task)] = string(text)
	}
	return definitions
}

// minSecretBytes is the length of the shortest value to mask. Shorter ones match by chance.
const minSecretBytes = 4

// secretValues returns a replacer that masks the values of c's secret variables.
func (c *Command) secretValues(getenv func(string) string) *strings.Replacer {
	var values []string
	for _, s := range c.Secrets {
		if value, err := s.read(getenv); err == nil { // [File.CheckSecrets] reports the others
			values = append(values, value)
		}
	}
	for name, value := range c.Env {
		if IsSecret(string(name), string(value)) {
			values = append(values, string(value))
		}
	}

	slices.SortFunc(values, func(a, b string) int { return len(b) - len(a) }) // prefer the longest match
	var pairs []string
	for _, value := range values {
		if len(value) >= minSecretBytes {
			pairs = append(pairs, value, masked)
		}
	}
	return strings.NewReplacer(pairs...)
}

var plainArgument = regexp.MustCompile(`^[\w@%+=:,./{}*-]+$`)

// commandLine applies secrets before it quotes an argument, which could split a value.
func (c *Command) commandLine(secrets *strings.Replacer) string {
	if c.HTTP != nil {
		return cmp.Or(string(c.HTTP.Method), http.MethodPost) + " " + secrets.Replace(string(c.HTTP.URL))
	}

	var words []string
	if c.Container != nil {
		words = append(words, "["+string(c.Container.Image)+"]")
	}
	if c.Shell != "" {
		return strings.Join(append(words, strings.TrimSpace(secrets.Replace(string(c.Shell)))), " ")
	}

	args := c.Args
	if c.Path != "" {
		args = append([]Text{c.Path}, args...)
	}
	for _, arg := range args {
		word := secrets.Replace(string(arg))
		switch {
		case plainArgument.MatchString(word):
		case strings.Contains(word, "'"):
			word = `"` + escapeQuoted.Replace(word) + `"`
		default:
			word = "'" + word + "'"
		}
		words = append(words, word)
	}
	return strings.Join(words, " ")
}

var escapeQuoted = strings.NewReplacer(`\`, `\\`, `"`, `\"`, `$`, `\$`, "`", "\\`")
