package alerting

import (
	"testing"
	"time"
)

func TestSiteAlert_RepeatsOnlyForNews(t *testing.T) {
	sentAt := time.Now().Add(-time.Hour)
	alert := func(since time.Time, count int, sites ...string) Alert {
		return Alert{Since: since, Values: About{Count: count, Sites: &sites}}
	}
	for name, tc := range map[string]struct {
		sent, current Alert
		want          bool
	}{
		"the site dated the same failure": {alert(time.Time{}, 1, "a"), alert(sentAt.Add(10*time.Second), 1, "a"), false},
		"it recurred":                     {alert(time.Time{}, 1, "a"), alert(sentAt.Add(time.Hour), 1, "a"), true},
		"another site has it":             {alert(sentAt, 2, "a", "b"), alert(sentAt, 2, "b", "c"), true},
		"a site of a cut list recovered":  {alert(sentAt, 3, "a", "b"), alert(sentAt, 2, "b", "c"), false},
	} {
		if got := repeatsSiteAlert(tc.sent, tc.current, time.Hour); got != tc.want {
			t.Errorf("%s: got %v, want %v", name, got, tc.want)
		}
	}
}
