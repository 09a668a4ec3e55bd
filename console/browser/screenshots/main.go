// Command screenshots takes the pictures of the console that the documentation shows, of the shop that examples/demo starts. So
// they are never older than the command's last run: make screenshots.
package main

import (
	"bufio"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"time"

	"github.com/chromedp/chromedp"
)

// pictures are the pages, by the name of the file.
var pictures = map[string]string{
	"overview": "",
	"schedule": "schedules/invoice.sync",
	"runs":     "runs?state=failed,retrying",
}

func main() {
	demo := flag.String("demo", "", "the demo's program")
	to := flag.String("to", ".", "the folder of the pictures")
	lives := flag.Duration("lives", 10*time.Minute, "how long the shop lives before its payment partner breaks")
	flag.Parse()

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := take(ctx, *demo, *to, *lives); err != nil {
		log.Fatal(err)
	}
}

func take(ctx context.Context, demo, to string, lives time.Duration) (err error) {
	shop := exec.CommandContext(ctx, demo, "-listen", "127.0.0.1:0", "-password=")
	shop.Cancel = func() error { return shop.Process.Signal(os.Interrupt) }
	shop.WaitDelay = 10 * time.Second
	shop.Stderr = io.Discard // payments fail on purpose
	says, err := shop.StdoutPipe()
	if err != nil {
		return err
	}
	hears, err := shop.StdinPipe()
	if err != nil {
		return err
	}
	if err := shop.Start(); err != nil {
		return err
	}
	defer func() {
		_ = shop.Process.Signal(os.Interrupt)
		err = errors.Join(err, shop.Wait())
	}()

	address := ""
	for line := bufio.NewScanner(says); address == "" && line.Scan(); {
		if _, found, ok := strings.Cut(line.Text(), "Its console:"); ok {
			address = strings.TrimSpace(found)
		}
	}
	if address == "" {
		return errors.New("the demo names no address")
	}
	go func() { _, _ = io.Copy(io.Discard, says) }() // ends with the demo

	// A calm while, then a fault: the pictures show both.
	for _, next := range []struct {
		after time.Duration
		say   string
	}{{lives, "break"}, {max(lives/4, 30*time.Second), ""}} {
		fmt.Printf("the shop lives for %v\n", next.after)
		select {
		case <-time.After(next.after):
		case <-ctx.Done():
			return ctx.Err()
		}
		if _, err := fmt.Fprintln(hears, next.say); err != nil {
			return err
		}
	}
	return photograph(ctx, address, to)
}

func photograph(ctx context.Context, address, to string) error {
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
	ctx, end := chromedp.NewContext(ctx)
	defer end()

	if _, err := chromedp.Run(ctx, chromedp.EmulateViewport(1280, 800, chromedp.EmulateScale(1.5))); err != nil {
		return err
	}
	for name, page := range pictures {
		if _, err := chromedp.Run(ctx, chromedp.Navigate(address+page)); err != nil {
			return fmt.Errorf("%s: %w", page, err)
		}
		if _, err := chromedp.Run(ctx, chromedp.WaitReady("body[data-ready]")); err != nil {
			return fmt.Errorf("%s: %w", page, err)
		}
		// What comes after the first answer, such as pictures of what is usual, moves nothing but is part of the page.
		time.Sleep(2 * time.Second)
		png, err := chromedp.Run(ctx, chromedp.CaptureScreenshot())
		if err != nil {
			return fmt.Errorf("%s: %w", page, err)
		}
		if err := os.WriteFile(filepath.Join(to, name+".png"), png, 0o644); err != nil {
			return err
		}
	}
	return nil
}
