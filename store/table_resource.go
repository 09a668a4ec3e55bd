package store

import (
	"slices"
	"strconv"
)

// Labeled reports whether the worker satisfies a run's label requirements, which
// must be sorted by key. If a key is listed with several values, any of them
// matches. A site matches only requirements that include [SiteLabel].
func (ses *Session) Labeled(wanted []Pair) bool {
	if ses.Site != nil && !requiresSite(wanted) {
		return false
	}
	for i := 0; i < len(wanted); {
		key, has := wanted[i].Key, false
		for ; i < len(wanted) && wanted[i].Key == key; i++ {
			has = has || ses.hasLabel(key, wanted[i].Value)
		}
		if !has {
			return false
		}
	}
	return true
}

// hasLabel reports whether the worker has a label. An empty value matches any.
func (ses *Session) hasLabel(key, value string) bool {
	if key == SessionLabel {
		return value == strconv.FormatUint(ses.ID, 10)
	}
	if slices.ContainsFunc(ses.Labels, func(l Pair) bool { return l.Key == key && (l.Value == value || value == "") }) {
		return true
	}
	return key == VersionLabel && ses.Gen != 0 && (value == "" || value == strconv.FormatUint(ses.Gen, 10)) &&
		!slices.ContainsFunc(ses.Labels, func(l Pair) bool { return l.Key == VersionLabel })
}

// Has returns how many units of a resource the worker has in total, used or not.
func (ses *Session) Has(resource string) int {
	for _, r := range ses.Resources {
		if r.Name == resource {
			return int(r.N)
		}
	}
	return 0
}

// resourceUsage tracks the worker resources held by leased runs.
type resourceUsage map[workerResourceKey]int

type workerResourceKey struct {
	session  uint64
	resource string
}

// count adds (n = 1) or removes (n = -1) the resources of a leased run.
func (u resourceUsage) count(r *Run, n int) {
	for _, use := range r.Spec.Uses {
		key := workerResourceKey{r.Session, use.Name}
		if u[key] += n * int(use.N); u[key] == 0 {
			delete(u, key)
		}
	}
}

// fits reports whether a worker has the labels and free resources for a run.
//
// This repeats the dispatcher's check, which can be wrong: a restarted dispatcher does
// not see leases still being committed, and a duplicate enqueue may carry options that
// differ from the stored run's.
func (u resourceUsage) fits(ses *Session, r *Run) bool {
	return ses.Labeled(r.Spec.Labels) && !slices.ContainsFunc(r.Spec.Uses, func(use Use) bool {
		return u[workerResourceKey{ses.ID, use.Name}]+int(use.N) > ses.Has(use.Name)
	})
}
