package commandfile

import (
	"path"
	"regexp"
	"strings"

	"github.com/escapement-go/scheduler/internal/secret"
)

const masked = "***"

// IsSecret reports whether an environment variable's name or value suggests a secret.
func IsSecret(name, value string) bool {
	return value != "" && (secret.IsVariable(name) || Mask(value) != value)
}

// embeddedSecrets match secrets regardless of shell quoting. The two groups are kept.
var embeddedSecrets = []*regexp.Regexp{
	regexp.MustCompile(`(://[^\s/:@]*:)(?:[^\s/]+|[^\s/\d][^\s@]*)(@)`),                                          // password in a URL
	regexp.MustCompile(`(https?://)[\w.~-]{20,}(@)`),                                                             // token as the user name
	regexp.MustCompile(`([?&;](?:` + secret.OptionPattern + `|key|sig|(?i:[\w-]*signature))=)[^\s&;"']+()`),      // query parameter
	regexp.MustCompile(`(hooks\.slack\.com/\w+/|/api/webhooks/|api\.telegram\.org/bot|hc-ping\.com/)[\w/:-]+()`), // secret path
	regexp.MustCompile(`("` + secret.OptionPattern + `"\s*:\s*")(?:[^"\\]|\\.)+(")`),                             // JSON field
	regexp.MustCompile(`(\\"` + secret.OptionPattern + `\\"\s*:\s*\\").+?(\\")`),                                 // the same in double quotes
	regexp.MustCompile(`((?i:identified by|password) ')[^']+(')`),                                                // SQL
}

// Mask replaces the passwords and tokens in a shell command by ***: those in URLs, and
// the values of options, assignments and headers that usually hold one. It is a
// heuristic, which would rather hide too much, and accepts text that is not valid shell code.
func Mask(command string) string {
	for _, pattern := range embeddedSecrets {
		command = pattern.ReplaceAllString(command, "${1}"+masked+"${2}")
	}
	return maskWords(command, 0)
}

// nestedText matches quoted text and command substitutions.
const nestedText = `"(?:[^"\\]|\\.)*"|'[^']*'|\$\([^()]*\)`

// maxNesting limits how many levels of nested text are searched.
const maxNesting = 4

var (
	nestedPart = regexp.MustCompile(`(?s)` + nestedText)
	shellToken = regexp.MustCompile(`(?s)\\\n|(?:` + nestedText + `|\\.|[^\s;&|<>()"'` + "`" + `])+|[;&|\n]`)

	secretOption  = regexp.MustCompile(`^(?:--?` + secret.OptionPattern + `|Bearer)$`)
	negatedOption = regexp.MustCompile(`^--(no|skip|ask)-`)
	scriptOption  = regexp.MustCompile(`^-[a-z]*c$`)
	namedValue    = regexp.MustCompile(`^(["']?)((?:--?[\w-]+=)?([\w.-]+)=|` + secret.OptionPattern + `: *)`)
	userPassword  = regexp.MustCompile(`(?s)^(["']?)([^:%]*[:%]).`)
)

// A passwordOption is an option whose name does not reveal that it takes a password.
type passwordOption struct {
	programs *regexp.Regexp
	option   *regexp.Regexp // matches the start of a word
	separate bool           // the value may be the next word
	withUser bool           // the value is user:password or user%password
}

var passwordOptions = []passwordOption{
	{regexp.MustCompile(`(?i)mysql|mariadb|^(7za?|rar|unrar)$`), regexp.MustCompile(`^["']?-p`), false, false},
	{regexp.MustCompile(`^(sshpass|mongo\w*|login|mydumper)$`), regexp.MustCompile(`^["']?-p`), true, false},
	{regexp.MustCompile(`^(zip|unzip|sqlcmd|bcp|ipmitool|mosquitto_\w+)$`), regexp.MustCompile(`^["']?-P`), true, false},
	{regexp.MustCompile(`^(redis|valkey)-cli$`), regexp.MustCompile(`^["']?-a`), true, false},
	{regexp.MustCompile(`^ldap\w+$`), regexp.MustCompile(`^["']?-w`), true, false},
	{regexp.MustCompile(`^openssl$`), regexp.MustCompile(`^-[kK]$`), true, false},
	{regexp.MustCompile(`^(curl|smbclient)$`), regexp.MustCompile(`^["']?(--(proxy-)?user=?|-[fsSLkvi]*[uU])`), true, true},
}

// A wordMasker masks the words of one simple command, in order.
type wordMasker struct {
	depth    int
	previous string
	option   *passwordOption          // of the last program named
	next     func(word string) string // masks the value of the previous word
}

func maskWords(text string, depth int) string {
	m := wordMasker{depth: depth}
	return shellToken.ReplaceAllStringFunc(text, func(token string) string {
		switch token {
		case "\\\n":
			return token
		case ";", "&", "|", "\n":
			m = wordMasker{depth: depth}
			return token
		}
		out := m.mask(token)
		m.previous = token
		return out
	})
}

func (m *wordMasker) mask(word string) string {
	next := m.next
	if m.next = nil; next != nil && !strings.HasPrefix(word, "--") {
		return next(word)
	}
	if secretOption.MatchString(word) && !negatedOption.MatchString(word) {
		m.next = maskAll
		return word
	}

	// In sh -c 'TOKEN=x report', the value ends before the word does.
	if v := namedValue.FindStringSubmatch(word); v != nil && !scriptOption.MatchString(m.previous) {
		quote, prefix, name := v[1], v[2], strings.TrimLeft(v[3], "-")
		if rest := word[len(quote+prefix):]; rest != quote && (name == "" || secret.IsVariable(name)) {
			return quote + prefix + masked + quote
		}
	}

	if o := m.option; o != nil && o.option.MatchString(word) {
		maskValue := maskAll
		if o.withUser {
			maskValue = maskAfterUser
		}
		option := o.option.FindString(word)
		if value := word[len(option):]; value != "" {
			return strings.TrimLeft(option, `"'`) + maskValue(value)
		}
		if o.separate {
			m.next = maskValue
		}
		return word
	}
	for i := range passwordOptions {
		if passwordOptions[i].programs.MatchString(path.Base(word)) {
			m.option = &passwordOptions[i]
		}
	}
	return nestedPart.ReplaceAllStringFunc(word, m.maskNested)
}

func (m *wordMasker) maskNested(part string) string {
	if m.depth == maxNesting {
		return masked
	}
	start, end := 1, len(part)-1
	if part[0] == '$' {
		start = 2
	}
	inner := part[start:end]
	if part[0] == '"' {
		inner = strings.ReplaceAll(inner, `\"`, `"`)
	}
	if out := maskWords(inner, m.depth+1); out != inner {
		return part[:start] + out + part[end:]
	}
	return part
}

func maskAll(string) string { return masked }

func maskAfterUser(word string) string {
	if m := userPassword.FindStringSubmatch(word); m != nil {
		return m[1] + m[2] + masked + m[1]
	}
	return word
}
