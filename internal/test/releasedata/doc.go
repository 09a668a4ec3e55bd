// Package releasedata tests that data written by every release opens whole and
// finishes its pending work.
//
// testdata/<commit> holds the fixtures of one release. Each archive contains the
// data and snapshot.json, which records what that release's API returned for it.
// Fixtures are immutable, and a test pins their checksums. They are only in a clone:
// testdata/go.mod keeps them out of the module that users download.
// testdata/generate/generate.sh writes the fixtures of a new release.
package releasedata
