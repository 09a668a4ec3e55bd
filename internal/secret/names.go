// Package secret recognizes the names of passwords and keys, so that their values can be
// masked in what people and models read. A name is only a hint, so adding one must never
// change the data that a handler receives.
//
// A name that ends in a word for a credential is secret everywhere. Other names count only
// where they usually hold one: "key" in an input, but not in "duplicate key: 7".
package secret

import (
	"regexp"
	"slices"
	"strings"
)

// The vocabulary. An underscore stands for any separator, or none.
var (
	// stems suggest a secret anywhere in a name.
	stems = []string{
		"password", "passwd", "passphrase", "passcode", "secret", "token", "authorization", "cookie", "credential", "api_key", "private_key",
	}
	// endings do so at the end of a name.
	endings = []string{
		"credentials", "access_key", "app_key", "auth_key", "encryption_key", "license_key", "master_key", "secret_key", "secret_key_base",
		"signing_key", "card_number", "cvc", "cvv",
	}
	// abbreviations do so as its last word: db_pass, but not bypass.
	abbreviations = []string{"pass", "pwd", "pw"}

	// Ambiguous words: whole names of fields, and last words in a command.
	fieldNames   = []string{"key", "auth", "card", "pin"}
	commandWords = []string{"auth", "pass", "passin", "passout"}
)

const number = `(?:[_-]?\d+)?` // as in TOKEN_2

// Regular expressions without groups, for finding names in text.
var (
	// CredentialPattern matches a name that ends in a word for a credential. It omits
	// PASS and PWD, which tests and shells print.
	CredentialPattern = `(?:(?i:[\w-]*` + anyOf(stems, endings) + `|[\w-]*[_-]` + anyOf(abbreviations) + `)|` +
		`[\w-]*[a-z\d]` + anyOf(capitalize(abbreviations)) + `|\b` + anyOf(abbreviations) + `)` + number

	// MentionPattern also matches a name that contains such a word, as token_value does.
	MentionPattern = `(?:(?i:[\w-]*` + anyOf(stems) + `[\w-]*)|` + CredentialPattern + `)`

	// OptionPattern matches the name of a secret in a command line, such as an option or a header.
	OptionPattern = `(?:[\w.-]*` + CredentialPattern + `|(?i:[\w.-]*(?:[_-]key|` + anyOf(commandWords) + `)` + number + `|` + anyOf(abbreviations) + `))`
)

var (
	credential = regexp.MustCompile(`(?:` + CredentialPattern + `|^PASS` + number + `)$`)
	variable   = regexp.MustCompile(`^` + OptionPattern + `$|(?i)` + anyOf(stems) + `|PASSW|(^|_)PASS_`)

	locationName = regexp.MustCompile(`^PWD$|(?i)BYPASS$|(FILE|PATH|DIR|JAR|COMMAND|CMD|ASKPASS)$`)
	dataName     = regexp.MustCompile(`(?i)(^|_)(PAGE|PAGINATION|NEXT|CONTINUATION|SYNC|RESUME|IDEMPOTENCY|START|STOP|END)_?TOKEN|` +
		`(^|_)(FIRST|SECOND|LAST|RENDER)_PASS$`)

	// filePath matches the location of a key. Base64 may start with a slash, but has no dot.
	filePath = regexp.MustCompile(`^(/(etc|run|var|home|root|opt|srv|mnt)/|[~.]?/.*\.)[\w./-]+$`)

	separators    = strings.NewReplacer("_", "", "-", "", " ", "")
	joinedStems   = withoutSeparators(stems)
	joinedEndings = withoutSeparators(endings, abbreviations)
)

// IsField reports whether to mask the value of a JSON field.
func IsField(name string) bool {
	joined := separators.Replace(strings.ToLower(name))
	hasStem := slices.ContainsFunc(joinedStems, func(word string) bool { return strings.Contains(joined, word) })
	if hasStem || slices.Contains(fieldNames, joined) || slices.Contains(joinedEndings, joined) {
		return true
	}

	// An input may have very many fields, so most must not reach a regular expression.
	likely := slices.ContainsFunc(joinedEndings, func(word string) bool { return strings.Contains(joined, word) })
	return likely && credential.MatchString(strings.ReplaceAll(name, " ", "_")) && !dataName.MatchString(name)
}

// MayMention is a fast check that is true for any text that [CredentialPattern] matches.
func MayMention(text string) bool {
	joined := separators.Replace(strings.ToLower(text))
	occurs := func(word string) bool { return strings.Contains(joined, word) }
	return slices.ContainsFunc(joinedStems, occurs) || slices.ContainsFunc(joinedEndings, occurs)
}

// IsVariable reports whether an environment variable may hold a secret.
func IsVariable(name string) bool {
	return variable.MatchString(name) && !locationName.MatchString(name)
}

// IsCredential reports whether a variable clearly holds one, unlike SORT_KEY, SECRET_NAME
// or PAGE_TOKEN. Only then is its value removed from a log, which cannot be undone.
func IsCredential(name, value string) bool {
	return credential.MatchString(name) && !dataName.MatchString(name) && !filePath.MatchString(value)
}

func anyOf(lists ...[]string) string {
	words := strings.Join(slices.Concat(lists...), "|")
	return "(?:" + strings.ReplaceAll(words, "_", "[_-]?") + ")"
}

func withoutSeparators(lists ...[]string) (joined []string) {
	for _, word := range slices.Concat(lists...) {
		joined = append(joined, separators.Replace(word))
	}
	return joined
}

func capitalize(words []string) (capitalized []string) {
	for _, word := range words {
		capitalized = append(capitalized, strings.ToUpper(word[:1])+word[1:])
	}
	return capitalized
}
