package message

// Health problems of a hub.
const (
	SiteSilent         = "site %q has been silent since at least %s"
	SiteRefused        = "site %q was rejected: %s"
	SiteProblem        = "site %q reports: %s"
	SiteClockOffset    = "the clock of site %q differs from the hub's by %v"
	SiteScheduleFailed = "schedule %q of site %q failed at %s: %s"
	SiteFilesUnused    = "schedule files that no site uses (%d): %s; name each after a site, as NAME.yaml or NAME.yml"
	MoreSilentSites    = "additional silent sites: %d"
	MoreRefusedSites   = "additional rejected sites: %d"
	MoreSiteFailures   = "additional schedules that failed at sites: %d"
	MoreSiteProblems   = "additional problems at sites: %d"
)

// Health problems of a site.
const (
	HubUnreachable       = "cannot connect to the hub: %s"
	HubRefused           = "the hub rejected this site: %s"
	HubSyncFailed        = "cannot update this site's status at the hub: %s"
	HubSchedulesRejected = "cannot apply the hub's schedule file: %s"
)
