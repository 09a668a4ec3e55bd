package console

type workerCanaryInput struct {
	taskPathParams
	Body workerCanary `body:""`
}

// workerCanary is the request body that starts a canary of a task's workers. It needs a
// share, tenants or both.
type workerCanary struct {
	Version    string   `json:"version"`               // the workers' version label, or else their generation
	Share      float64  `json:"share,omitempty"`       // fraction of the runs, from 0 to 1
	Tenants    []string `json:"tenants,omitempty"`     // tenants whose runs always go to the new version
	Failures   int      `json:"failures,omitempty"`    // failed attempts to tolerate before the version gets no more runs
	MaxLatency string   `json:"max_latency,omitempty"` // duration after which an attempt counts as failed, such as "30s"
}
