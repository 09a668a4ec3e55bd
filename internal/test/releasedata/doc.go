// Package releasedata tests that data written by every release opens whole and
// finishes its pending work.
//
// testdata/<commit> holds the fixtures of one release. Each archive contains the
// data and snapshot.json, which records what that release's API returned for it.
// Fixtures are immutable, and a test pins their checksums.
// testdata/generate/generate.sh writes the fixtures of a new release.
package releasedata
