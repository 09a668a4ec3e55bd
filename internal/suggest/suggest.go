// Package suggest finds corrections for misspelled names.
package suggest

import "iter"

// Nearest suggests a correction for word: the alphabetically first entry of known that
// is one edit away (see [Near]). It returns "" if there is none.
func Nearest(word string, known iter.Seq[string]) (best string) {
	for k := range known {
		if k != word && Near(word, k) && (best == "" || k < best) {
			best = k
		}
	}
	return best
}

// Near reports whether a and b differ by at most one insertion, deletion,
// substitution or transposition.
func Near(a, b string) bool {
	if len(a) < len(b) {
		a, b = b, a
	}
	if len(a) > len(b)+1 {
		return false
	}
	i := 0
	for i < len(b) && a[i] == b[i] {
		i++
	}
	if len(a) > len(b) {
		return a[i+1:] == b[i:]
	}
	if i >= len(b)-1 || a[i+1:] == b[i+1:] {
		return true
	}
	return a[i] == b[i+1] && a[i+1] == b[i] && a[i+2:] == b[i+2:]
}
