// Package suggest knows which word was probably meant.
package suggest

import "iter"

// Nearest returns the known word that is like the given one, "" if there is none. Of several it is the first in
// alphabetical order, so that the order of the words does not matter.
func Nearest(word string, known iter.Seq[string]) (meant string) {
	for k := range known {
		if k != word && Near(word, k) && (meant == "" || k < meant) {
			meant = k
		}
	}
	return meant
}

// Near reports whether one letter too many, too few or wrong, or two exchanged, lie
// between a and b.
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
