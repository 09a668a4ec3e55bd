package store

import (
	"encoding/binary"
	"iter"
	"maps"
	"slices"
)

// siteDeletionSpace is the [Record] namespace of a hub's [SiteDeletion] values, by number.
const siteDeletionSpace = "\x01site-deletions"

// sweepLifetime is the retention of a completed sweep, so that a repeated erasure need not
// wait for every site again: a day, in ns. It is part of the format.
const sweepLifetime = int64(24 * 3600e9)

// A siteDeletionIndex holds the decoded records of siteDeletionSpace by site and number.
type siteDeletionIndex map[string]map[uint64]*SiteDeletion

func (x siteDeletionIndex) add(r *Record) {
	d := decodeSiteDeletion(r)
	if d == nil {
		return
	}
	if x[d.Site] == nil {
		x[d.Site] = make(map[uint64]*SiteDeletion)
	}
	x[d.Site][d.Number] = d
}

func (x siteDeletionIndex) remove(r *Record) {
	d := decodeSiteDeletion(r)
	if d == nil {
		return
	}
	delete(x[d.Site], d.Number)
	if len(x[d.Site]) == 0 {
		delete(x, d.Site)
	}
}

func decodeSiteDeletion(r *Record) *SiteDeletion {
	if r.Space != siteDeletionSpace {
		return nil
	}
	d := new(SiteDeletion)
	if _, err := d.UnmarshalMsg(r.Data); err != nil { // redacted by an export
		return nil
	}
	return d
}

func (d *SiteDeletion) key() string { return string(binary.BigEndian.AppendUint64(nil, d.Number)) }

// SiteDeletions yields, in no order, the deletions that a site has yet to perform or purge,
// and its recent sweeps.
func (s *State) SiteDeletions(site string) iter.Seq[*SiteDeletion] {
	return maps.Values(s.documentTable.siteDeletions[site])
}

// After returns d as a site's report leaves it at the given wall time: d itself if nothing
// changes, or nil if it is complete.
func (d *SiteDeletion) After(r *DeletionReport, wall int64) *SiteDeletion {
	n := *d
	if !n.Confirmed && slices.Contains(r.Numbers, n.Number) {
		n.Confirmed, n.Runs, n.Purge = true, nil, r.Purge
	}
	if n.Purge <= r.Purged {
		n.Purge = 0
	}

	recentSweep := n.Before != 0 && wall-n.Before < sweepLifetime
	switch {
	case n.Confirmed && n.Purge == 0 && !recentSweep:
		return nil
	case n.Confirmed == d.Confirmed && n.Purge == d.Purge:
		return d
	}
	return &n
}

// addSiteDeletions queues deletions for the sites that still exist.
func (s *State) addSiteDeletions(list []SiteDeletion) {
	for _, d := range list {
		if s.sessionTable.sites[d.Site] != nil {
			s.meta.Record++
			d.Number = s.meta.Record
			s.storeSiteDeletion(&d)
		}
	}
}

func (s *State) storeSiteDeletion(d *SiteDeletion) {
	s.documentTable.store(&Record{Space: siteDeletionSpace, Key: d.key(), Data: mustEncode(d.MarshalMsg(nil))})
}

// confirmSiteDeletions applies a site's report. Each deletion changes independently, so
// their order does not matter.
func (s *State) confirmSiteDeletions(site string, r *DeletionReport) {
	for _, d := range slices.Collect(s.SiteDeletions(site)) {
		switch n := d.After(r, s.meta.Wall); n {
		case d:
		case nil:
			s.documentTable.remove(siteDeletionSpace, d.key())
		default:
			s.storeSiteDeletion(n)
		}
	}
}

func (s *State) dropSiteDeletions(site string) {
	for _, d := range slices.Collect(s.SiteDeletions(site)) {
		s.documentTable.remove(siteDeletionSpace, d.key())
	}
}
