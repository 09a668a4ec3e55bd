package scheduler

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/escapement-go/scheduler/internal/quota"
	"github.com/escapement-go/scheduler/internal/runspec"
)

// Resources holds an amount for each of some worker resources ([WithResource]). Unlike
// a map, it is comparable. Create it with [NewResources]; the zero value is empty. Its
// text and its JSON form are an object such as {"gpu":2}.
type Resources string

// NewResources returns the given amounts, by resource name.
func NewResources(amounts map[string]int) Resources {
	if len(amounts) == 0 {
		return ""
	}
	text, _ := json.Marshal(amounts) // it cannot fail, and sorts the names
	return Resources(text)
}

// Map returns the amounts by resource name, or nil if r is malformed.
func (r Resources) Map() map[string]int {
	amounts, _ := r.parse() // SetTenant and WithTenant report the error
	return amounts
}

// MarshalJSON implements [json.Marshaler].
func (r Resources) MarshalJSON() ([]byte, error) { return []byte(cmp.Or(r, "{}")), nil }

// UnmarshalJSON implements [json.Unmarshaler].
func (r *Resources) UnmarshalJSON(data []byte) error {
	amounts, err := Resources(data).parse()
	if err == nil {
		*r = NewResources(amounts)
	}
	return err
}

func (r Resources) parse() (map[string]int, error) {
	var decoded map[string]*int // null must not become a quota of 0
	err := json.Unmarshal([]byte(cmp.Or(r, "{}")), &decoded)
	if err != nil || slices.Contains(slices.Collect(maps.Values(decoded)), nil) {
		return nil, fmt.Errorf(`resources must be whole numbers by name, such as {"gpu": 2}, got %.80q: %w`, string(r), ErrInvalid)
	}

	amounts := make(map[string]int, len(decoded))
	for resource, n := range decoded {
		amounts[resource] = *n
	}
	return amounts, nil
}

// maxQuotaResources limits the size of a quota, which is searched for every lease.
const maxQuotaResources = 64

func (r Resources) toStored(field string) (string, error) {
	amounts, err := r.parse()
	if err != nil {
		return "", fmt.Errorf("%s: %w", field, err)
	}
	if len(amounts) > maxQuotaResources {
		return "", fmt.Errorf("%s must have at most %d resources, got %d: %w", field, maxQuotaResources, len(amounts), ErrInvalid)
	}
	for _, resource := range slices.Sorted(maps.Keys(amounts)) {
		if err := runspec.CheckName("resource", resource); err != nil {
			return "", fmt.Errorf("%s: %w", field, err)
		}
		if n := amounts[resource]; n < 0 || n > Unlimited {
			return "", fmt.Errorf("%s of resource %q must be between 0 and Unlimited, got %d: %w", field, resource, n, ErrInvalid)
		}
	}
	return quota.Encode(amounts), nil
}

func publicQuota(stored string) Resources { return NewResources(quota.Effective(stored)) }
