package commandfile

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"go.yaml.in/yaml/v3"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/textparse"
)

// A Tenant declares a tenant's share and quotas, as in [scheduler.Tenant].
type Tenant struct {
	Like          Text    `yaml:"like,omitempty"`
	Weight        Count   `yaml:"weight,omitempty"`
	Limit         Limit   `yaml:"limit,omitempty"`
	Rate          Rate    `yaml:"rate,omitempty"`
	Calls         Rate    `yaml:"calls,omitempty"`
	MaxWaiting    Limit   `yaml:"max_waiting,omitempty"`
	MaxSchedules  Limit   `yaml:"max_schedules,omitempty"`
	MaxUses       Amounts `yaml:"max_uses,omitempty"`
	MaxUsesPerRun Amounts `yaml:"max_uses_per_run,omitempty"`
}

// A Limit is a decimal integer of at least 0, or "unlimited".
type Limit int

// UnmarshalYAML implements [yaml.Unmarshaler].
func (l *Limit) UnmarshalYAML(n *yaml.Node) error {
	if n.Value == "unlimited" {
		*l = scheduler.Unlimited
		return nil
	}
	value, err := strconv.ParseUint(n.Value, 10, 31)
	if err != nil {
		return fmt.Errorf("line %d: want a whole number from 0 to 2147483647 or unlimited, got %.64q", n.Line, n.Value)
	}
	*l = Limit(value)
	return nil
}

// Amounts holds limits by resource.
type Amounts map[Text]Limit

func (a Amounts) resources() scheduler.Resources {
	amounts := make(map[string]int)
	for resource, n := range a {
		amounts[string(resource)] = int(n)
	}
	return scheduler.NewResources(amounts)
}

// A Rate is a rate limit, as in [scheduler.Rate].
type Rate struct {
	N     Count `yaml:"n"`
	Per   Text  `yaml:"per"`
	Burst Count `yaml:"burst,omitempty"`
}

func (r Rate) parse() (scheduler.Rate, error) {
	if r == (Rate{}) {
		return scheduler.Rate{}, nil
	}
	per, err := textparse.Duration(string(r.Per))
	return scheduler.Rate{N: int(r.N), Per: per, Burst: int(r.Burst)}, err
}

// tenantOptions returns the options that declare f's tenants.
func (f *File) tenantOptions() (opts []scheduler.Option, errs []error) {
	for _, name := range slices.Sorted(maps.Keys(f.Tenants)) {
		t := f.Tenants[name]
		if tier, ok := f.Tenants[t.Like]; t.Like != "" && (!ok || tier.Like != "") {
			errs = append(errs, fmt.Errorf("tenant %q: like must name a tenant in this file that has no like itself, got %q", name, t.Like))
		}

		rate, rateErr := t.Rate.parse()
		calls, callsErr := t.Calls.parse()
		if err := cmp.Or(rateErr, callsErr); err != nil {
			errs = append(errs, fmt.Errorf("tenant %q: per: %w", name, err))
		}

		opts = append(opts, scheduler.WithTenant(string(name), scheduler.Tenant{
			Like: string(t.Like), Weight: int(t.Weight), Limit: int(t.Limit), Rate: rate, Calls: calls,
			MaxWaiting: int(t.MaxWaiting), MaxSchedules: int(t.MaxSchedules),
			MaxUses: t.MaxUses.resources(), MaxUsesPerRun: t.MaxUsesPerRun.resources(),
		}))
	}
	return opts, errs
}
