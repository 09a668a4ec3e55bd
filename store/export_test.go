package store

import "iter"

// FeatureLevels yields the name and the format level of each row of features.
func FeatureLevels() iter.Seq2[string, uint16] {
	return func(yield func(string, uint16) bool) {
		for _, f := range features {
			if !yield(f.name, f.level) {
				return
			}
		}
	}
}
