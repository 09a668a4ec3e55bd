package exec

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/internal/clock"
)

// stopSignals holds the Linux numbers of the signals that images use as STOPSIGNAL.
var stopSignals = map[string]int{"HUP": 1, "INT": 2, "QUIT": 3, "USR1": 10, "USR2": 12, "TERM": sigterm, "WINCH": 28, "PWR": 30, "RTMIN+3": 37}

// sigterm and all lower-numbered signals terminate a process by default.
const sigterm = 15

// signalNumber parses a signal such as "SIGTERM", "term" or "15", or returns 0.
func signalNumber(signal string) int {
	if n, err := strconv.Atoi(signal); err == nil {
		return n
	}
	return stopSignals[strings.TrimPrefix(strings.ToUpper(signal), "SIG")]
}

// discardsSignal reports whether a container's main process lacks a handler for signal.
// Linux drops unhandled terminating signals sent to PID 1, so such a program would never
// stop during its grace period. The result is false if in doubt or after timeout.
func discardsSignal(ctx context.Context, e *dockerClient, name, signal string, timeout time.Duration) bool {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	number := signalNumber(signal)
	info, err := e.inspect(ctx, name)
	if err != nil || info.State.Pid == 0 || number < 1 || number > sigterm {
		return false
	}

	// One sample can mislead: shells briefly block signals while they fork, and a
	// process that is just waking from sigtimedwait appears to have no handler.
	const (
		wantSamples, maxUnclear = 4, 3
		interval                = 100 * time.Millisecond
	)
	bit := uint64(1) << (number - 1)
	for unhandled, unclear := 0, 0; ; {
		switch p, ok := readSignalState(ctx, e, &info); {
		case !ok || (p.caught|p.ignored)&bit != 0 || strings.Contains(p.waitingIn, "sigtimedwait"):
			return false
		case p.blocked&bit != 0 || p.state != "R" && len(p.waitingIn) <= 1:
			unclear++
		default:
			unhandled++
		}
		if unhandled == wantSamples || unclear == maxUnclear || !clock.Sleep(ctx, interval) {
			return unhandled == wantSamples
		}
	}
}

// signalDispositions describes how a process treats signals. Bit n-1 of a mask is signal n.
type signalDispositions struct {
	caught, ignored, blocked uint64
	state                    string // "R" if runnable

	// waitingIn is the kernel function in which it sleeps, or one character if that is
	// unknown. Inits such as tini receive signals in sigtimedwait, with empty masks.
	waitingIn string
}

func readSignalState(ctx context.Context, e *dockerClient, info *containerInfo) (p signalDispositions, ok bool) {
	var fields []string
	if e.podman { // its top endpoint would need ps in the image
		fields = signalFieldsFromProc(info)
	} else {
		fields = signalFieldsFromTop(ctx, e, info)
	}
	_, err := fmt.Sscanf(strings.Join(fields, " "), "%s %x %x %x %s", &p.state, &p.caught, &p.ignored, &p.blocked, &p.waitingIn)
	return p, err == nil
}

// signalFieldsFromTop has Docker run ps on its host to read a container's signal
// masks. It returns nil on failure.
func signalFieldsFromTop(ctx context.Context, e *dockerClient, info *containerInfo) []string {
	var top struct{ Processes [][]string }
	args := url.QueryEscape("-e -o pid,state,caught:16,ignored:16,blocked:16,wchan:64")
	if e.do(ctx, http.MethodGet, "/containers/"+info.ID+"/top?ps_args="+args, nil, &top) != nil {
		return nil
	}
	for _, row := range top.Processes {
		if len(row) > 0 && row[0] == strconv.Itoa(info.State.Pid) {
			return row[1:]
		}
	}
	return nil
}

// signalFieldsFromProc reads a process's signal handling state from /proc, in the
// format of signalFieldsFromTop.
func signalFieldsFromProc(info *containerInfo) []string {
	read := func(file string) string {
		data, _ := os.ReadFile(fmt.Sprintf("/proc/%d/%s", info.State.Pid, file)) // missing fields fail to parse
		return string(data)
	}
	if !strings.Contains(read("mountinfo"), info.ID) {
		return nil // the PID belongs to another machine or namespace
	}

	status := make(map[string]string)
	for line := range strings.Lines(read("status")) {
		if words := strings.Fields(line); len(words) > 1 {
			status[words[0]] = words[1]
		}
	}
	return []string{status["State:"], status["SigCgt:"], status["SigIgn:"], status["SigBlk:"], read("wchan")}
}
