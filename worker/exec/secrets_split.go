package exec

import "strings"

// safeSplit returns the length of the longest prefix of text that can be redacted now, regardless
// of the output that follows text. No secret that starts in that prefix can end after it.
func (r *redactor) safeSplit(text string) int {
	if len(r.forms) == 0 {
		return len(text)
	}
	text = strings.TrimSuffix(text, `\`) // it may start a separator

	// A secret that is wrapped across lines is matched with the separators removed. offsets[i] is
	// the position of joined[i] in text.
	joined, offsets := stripSeparators(text), make([]int, 0, len(text))
	for i := 0; i < len(text); {
		n := separatorLen(text[i:])
		if n == 0 {
			offsets = append(offsets, i)
		}
		i += max(n, 1)
	}

	// Secrets can overlap, so moving the split out of one may move it into another.
	for end, joinedEnd := len(text), len(joined); ; {
		start := firstSpanning(text, r.forms, end)
		if i := firstSpanning(joined, r.wrapped, joinedEnd); i < joinedEnd {
			start = min(start, offsets[i])
		}
		if start == end {
			return end
		}
		end = start
		for joinedEnd > 0 && offsets[joinedEnd-1] >= end {
			joinedEnd--
		}
	}
}

// firstSpanning returns the first offset in text at which one of forms may start and then extend
// past end. A form that is cut off by the end of text counts as a match. Without a match, it
// returns end.
func firstSpanning(text string, forms []string, end int) int {
	first := end
	for _, form := range forms {
		for i := max(end-len(form)+1, 0); i < first; i++ {
			if strings.HasPrefix(text[i:], form) || strings.HasPrefix(form, text[i:]) {
				first = i
			}
		}
	}
	return first
}
