package stat

import (
	"strconv"
	"strings"
)

// Groups clusters error messages that differ only in numbers, names and addresses.
// The zero value is ready to use.
//
// It implements Drain (He et al. 2017) with a one-word prefix: a message joins the
// most similar group with the same length and first word, if at least half of the
// words match.
type Groups struct {
	templates [][]string       // words of each group, with wildcards where messages differ
	index     map[string][]int // group indexes by length and first word
}

const (
	maxGroups     = 64
	maxLine       = 300 // bytes examined per message
	minSimilarity = 0.5 // fraction of matching words
	wildcard      = "…"
)

// Add assigns an error message to a group of similar ones, creating the group if
// necessary, and returns the group's index. It returns -1 if a new group would
// exceed the limit of 64.
func (g *Groups) Add(text string) int {
	words := tokenize(text)
	key := strconv.Itoa(len(words))
	if len(words) > 0 && !strings.ContainsAny(words[0], "0123456789…") {
		key += " " + words[0]
	}

	best, most := -1, -1
	for _, i := range g.index[key] {
		if n := matchingWords(g.templates[i], words); n > most {
			best, most = i, n
		}
	}
	if best >= 0 && float64(most) >= minSimilarity*float64(len(words)) {
		for i, w := range g.templates[best] {
			if w != words[i] {
				g.templates[best][i] = wildcard
			}
		}
		return best
	}

	if len(g.templates) == maxGroups {
		return -1
	}
	if g.index == nil {
		g.index = make(map[string][]int)
	}
	g.index[key] = append(g.index[key], len(g.templates))
	g.templates = append(g.templates, words)
	return len(g.templates) - 1
}

// Text returns the common text of a group of error messages, with "…" where they differ.
func (g *Groups) Text(i int) string { return strings.Join(g.templates[i], " ") }

func matchingWords(a, b []string) (n int) {
	for i := range a {
		if a[i] == b[i] {
			n++
		}
	}
	return n
}

// tokenize splits the first line into words, replacing variable and quoted parts
// with wildcards.
func tokenize(text string) []string {
	line, _, _ := strings.Cut(text, "\n")
	if len(line) > maxLine {
		line = line[:maxLine]
		// Drop the partial word, which could be a secret that redaction no longer recognizes.
		if i := strings.LastIndexByte(line, ' '); i > 0 {
			line = line[:i]
		}
	}

	parts := strings.Split(line, `"`)
	for i := 1; i < len(parts)-1; i += 2 { // between two quotes
		parts[i] = wildcard
	}

	words := strings.Fields(strings.ToValidUTF8(strings.Join(parts, `"`), ""))
	for i, w := range words {
		if isVariable(strings.Trim(w, `.,:;()[]{}<>'`)) {
			words[i] = wildcard
		}
	}
	return words
}

// isVariable reports whether a word is an address, path, ID, time or large number.
// Numbers below 1,000 are kept, as they may be status codes.
func isVariable(word string) bool {
	if strings.Contains(word, "@") || strings.Contains(word, "://") || strings.Count(word, "/") > 1 {
		return true
	}
	number := strings.Trim(word, "0123456789") == ""
	return strings.ContainsAny(word, "0123456789") && !(number && len(word) <= 3)
}
