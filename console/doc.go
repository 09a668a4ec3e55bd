// Package console serves a scheduler's web UI and JSON API from one [net/http.Handler].
//
//	mux.Handle("/admin/jobs/", console.New(s, console.Config{
//		Password: os.Getenv("CONSOLE_PASSWORD"),
//	}))
//
// The API is under api/v1 of the mount path and is described by
// api/v1/openapi.json. The UI uses only this API.
//
// See [Config] for authentication, which every deployment should enable.
package console
