// Package slowdisk simulates a cloud disk by delaying fsync and fdatasync. A seccomp filter
// passes those calls to a supervisor process, so the delay applies equally to the benchmark
// and to the servers that it starts. Concurrent syncs are delayed concurrently.
package slowdisk
