// Package harness runs a cluster as real processes that tests can kill, freeze,
// partition and restart.
//
// A node is the test binary, executed again with a role; see [Main]. It reports to
// its parent through a pipe, reads commands from standard input and exits when that
// closes. A [ProxyNetwork] puts a proxy between each ordered pair of nodes, which allows
// one-way partitions and address changes.
package harness
