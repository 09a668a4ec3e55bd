// Command compat reports changes that break a released version of Escapement.
//
// It compares the working tree with a baseline commit: the Go, Python and HTTP
// APIs, the gRPC protocol, the metrics, log replay, and the files that pin
// released storage formats. Additions are allowed. Run it with "make compat".
package main

import (
	"archive/zip"
	"bytes"
	"context"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
)

// A compatCheck is one compatibility check. run returns one line per breaking change,
// or an error if it could not compare the versions. Either fails the check.
type compatCheck struct {
	name string
	run  func() ([]string, error)
}

func main() {
	repo := flag.String("repo", ".", "root of the repository")
	baseline := flag.String("baseline", "", "released commit to compare with")
	flag.Parse()
	if *baseline == "" || flag.NArg() > 0 {
		flag.Usage()
		os.Exit(2)
	}

	if err := run(context.Background(), *repo, *baseline); err != nil {
		fmt.Fprintln(os.Stderr, "compat:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, repo, baseline string) error {
	released, err := commitFS(ctx, repo, baseline, ".")
	if err != nil {
		return err
	}
	current := os.DirFS(repo)

	// The go command needs the released sources on disk.
	checkout, err := releaseSources(ctx, repo, baseline)
	if err != nil {
		return err
	}

	protocol := func(tree fs.FS) (apiContract, error) { return protocolContract(ctx, tree) }
	return report(os.Stdout, []compatCheck{
		{"HTTP API", func() ([]string, error) { return compareOpenAPI(released, current) }},
		{"advisor HTTP API", func() ([]string, error) { return compareContracts(advisorContract, released, current) }},
		{"gRPC protocol", func() ([]string, error) { return compareContracts(protocol, released, current) }},
		{"metrics", func() ([]string, error) { return compareContracts(metricsContract, released, current) }},
		{"Python API", func() ([]string, error) { return comparePythonAPI(ctx, released, current) }},
		{"frozen files", func() ([]string, error) { return compareFrozen(ctx, repo, frozenPaths) }},
		{"log replay", func() ([]string, error) { return compareReplay(ctx, checkout, repo) }},
		{"Go API", func() ([]string, error) { return compareGoAPI(ctx, checkout, repo) }},
		{"Go API of ai", func() ([]string, error) { return compareGoAPI(ctx, checkout+"/ai", repo+"/ai") }},
	})
}

func report(w io.Writer, checks []compatCheck) error {
	failed := 0
	for _, c := range checks {
		problems, err := c.run()
		if err != nil {
			problems = append(problems, "cannot compare: "+err.Error())
		}
		if len(problems) == 0 {
			_, _ = fmt.Fprintln(w, "ok  ", c.name)
			continue
		}

		failed++
		_, _ = fmt.Fprintln(w, "FAIL", c.name)
		slices.Sort(problems)
		for _, p := range slices.Compact(problems) {
			_, _ = fmt.Fprintln(w, "      ", p)
		}
	}
	if failed > 0 {
		return fmt.Errorf("%d of %d checks failed; see docs/compatibility.md", failed, len(checks))
	}
	return nil
}

// releaseSources returns a directory with the sources of a commit, which other checks share.
func releaseSources(ctx context.Context, repo, commit string) (string, error) {
	script := exec.CommandContext(ctx, filepath.Join(repo, "scripts", "release-sources.sh"), commit)
	script.Stderr = os.Stderr
	dir, err := script.Output()
	if err != nil {
		return "", fmt.Errorf("extract commit %s: %w", commit, err)
	}
	return string(bytes.TrimSpace(dir)), nil
}

// commitFS returns the tree of a commit, limited to one file or directory.
func commitFS(ctx context.Context, repo, commit, path string) (fs.FS, error) {
	var stderr bytes.Buffer
	git := exec.CommandContext(ctx, "git", "-C", repo, "archive", "--format=zip", "-0", commit, "--", path)
	git.Stderr = &stderr
	archive, err := git.Output()
	if err != nil {
		return nil, fmt.Errorf("read commit %s (a full clone is required): %w: %s", commit, err, bytes.TrimSpace(stderr.Bytes()))
	}
	return zip.NewReader(bytes.NewReader(archive), int64(len(archive)))
}
