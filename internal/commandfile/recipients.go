package commandfile

import (
	"fmt"
	"net/mail"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Recipients are email addresses without display names. Nil selects the default
// recipients, and an empty list means no mail.
type Recipients []string

// IsZero implements [yaml.IsZeroer], so that an empty list is written.
func (r Recipients) IsZero() bool { return r == nil }

// UnmarshalYAML implements [yaml.Unmarshaler]. It accepts a list, or text with commas.
func (r *Recipients) UnmarshalYAML(n *yaml.Node) error {
	items := []*yaml.Node{n}
	if n.Kind == yaml.SequenceNode {
		items = n.Content
	}

	*r = Recipients{}
	for _, item := range items {
		var text Text
		if err := item.Decode(&text); err != nil {
			return err
		}
		valid, invalid := ParseRecipients(string(text))
		if len(invalid) > 0 {
			return fmt.Errorf("line %d: want an email address such as ops@example.com, got %.64q", item.Line, invalid[0])
		}
		*r = append(*r, valid...)
	}
	return nil
}

// ParseRecipients splits a comma-separated list into its addresses and its other items,
// such as the names of local users. valid is never nil.
func ParseRecipients(list string) (valid Recipients, invalid []string) {
	valid = Recipients{}
	for item := range strings.SplitSeq(list, ",") {
		if item = strings.TrimSpace(item); item == "" {
			continue
		}
		// Address drops the quotes of a local part such as "a b", which is invalid without them.
		if a, err := mail.ParseAddress(item); err == nil && strings.Contains(item, a.Address) {
			valid = append(valid, a.Address)
		} else {
			invalid = append(invalid, item)
		}
	}
	return valid, invalid
}
