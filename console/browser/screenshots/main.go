// Command screenshots captures the console images for the documentation from a
// running examples/demo. Run it with "make screenshots".
package main

import (
	"bufio"
	"context"
	"crypto/rand"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/chromedp/chromedp"
)

// screenshots maps each image name to a console path and a selector that matches
// once the page has loaded its data.
var screenshots = map[string]struct{ path, loaded string }{
	"overview": {"", ".needs"},
	"schedule": {"schedules/invoice.sync", "aside .panel .facts"},
	"runs":     {"runs?state=failed,retrying", "main tbody a.go"},
}

var consoleURL = regexp.MustCompile(`http://\S+`)

func main() {
	demo := flag.String("demo", "", "path of the demo binary")
	outDir := flag.String("to", ".", "output directory")
	warmup := flag.Duration("lives", 10*time.Minute, "how long the demo runs before payments start failing")
	flag.Parse()

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := run(ctx, *demo, *outDir, *warmup); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, demo, outDir string, warmup time.Duration) (err error) {
	password := rand.Text() // without one, every page has a warning banner
	cmd := exec.CommandContext(ctx, demo, "-listen", "127.0.0.1:0", "-password", password)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = 10 * time.Second
	cmd.Stderr = io.Discard // payments fail on purpose
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	stdin, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	defer func() {
		_ = cmd.Process.Signal(os.Interrupt)
		err = errors.Join(err, cmd.Wait())
	}()

	address := ""
	for line := bufio.NewScanner(stdout); address == "" && line.Scan(); {
		address = consoleURL.FindString(line.Text())
	}
	if address == "" {
		return errors.New("the demo did not print its console URL")
	}
	go func() { _, _ = io.Copy(io.Discard, stdout) }() // ends with the demo

	// Run normally, then with a payment outage, so that the images show both.
	for _, phase := range []struct {
		after   time.Duration
		command string
	}{{warmup, "break"}, {max(warmup/4, 30*time.Second), ""}} {
		fmt.Printf("running the demo for %v\n", phase.after)
		select {
		case <-time.After(phase.after):
		case <-ctx.Done():
			return ctx.Err()
		}
		if _, err := fmt.Fprintln(stdin, phase.command); err != nil {
			return err
		}
	}
	return capture(ctx, strings.Replace(address, "://", "://demo:"+password+"@", 1), outDir)
}

func capture(ctx context.Context, address, outDir string) error {
	path, err := exec.LookPath("chromium")
	if err != nil {
		return err
	}
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(path), chromedp.DisableGPU)
	if os.Geteuid() == 0 {
		options = append(options, chromedp.NoSandbox)
	}
	ctx, stop := chromedp.NewExecAllocator(ctx, options...)
	defer stop()
	ctx, closeTab := chromedp.NewContext(ctx)
	defer closeTab()

	if _, err := chromedp.Run(ctx, chromedp.EmulateViewport(1280, 800, chromedp.EmulateScale(1.5))); err != nil {
		return err
	}
	for name, page := range screenshots {
		if _, err := chromedp.Run(ctx, chromedp.Navigate(address+page.path)); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		if _, err := chromedp.Run(ctx, chromedp.WaitReady(page.loaded)); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		// Secondary charts load after the main content.
		time.Sleep(5 * time.Second)
		png, err := chromedp.Run(ctx, chromedp.CaptureScreenshot())
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		if err := os.WriteFile(filepath.Join(outDir, name+".png"), png, 0o644); err != nil {
			return err
		}
	}
	return nil
}
