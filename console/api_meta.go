package console

import "time"

// noContent is the input or output type of a route that has none.
type noContent struct{}

// Meta describes the server and the caller's permissions.
type Meta struct {
	Title    string    `json:"title,omitempty"`
	User     string    `json:"user,omitempty"`
	Zone     string    `json:"zone"`    // default time zone of schedules
	Version  string    `json:"version"` // the application's module version or commit
	Node     string    `json:"node"`    // ID of the serving node
	Now      time.Time `json:"now"`
	ReadOnly bool      `json:"read_only"`
	Allowed  []Action  `json:"allowed"`
	Features []string  `json:"features"` // available features, mostly named by their first path segment

	Retention string `json:"retention,omitempty"` // maximum age of finished runs; omitted if unlimited

	Unauthenticated bool `json:"unauthenticated,omitempty"` // the console has no password, token or Authorize function

	Release string `json:"release,omitempty"` // Escapement's version number on the serving node, such as 0.6.0
}
