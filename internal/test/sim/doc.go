// Package sim knows how a whole cluster behaves when everything around it fails: it runs nodes in one testing/synctest
// bubble, with a network, disks and clocks of its own, and checks what the nodes did.
//
// The network carries streams, and does to them what networks do. Bytes take time, and are sometimes held up in one
// direction only. Connections break. Some break for their sender only: then the message arrives, perhaps seconds later,
// and the answer does not. The sender asks again over another connection, so raft's messages and forwarded calls come
// twice, out of order, or to a node that no longer leads.
//
// Disks fail, fill up, hang, and tear what was written when the power goes. Clocks step and drift. Loggers hang. Nodes
// are killed, frozen, restarted, cut off, or away for so long that only a copy of the leader's state brings them back.
// Nodes leave, are removed, or lose their disks, and have to join again.
//
// Not modelled: bytes that are damaged or lost within a connection, which TCP and the entries' checksums are for; disks
// that read what was not written, see internal/test/crashtest; several binaries, see internal/test/harness.
//
// [Run] is one simulation. Its seed fixes the faults and the load; the rest is up to Go's scheduler, so a seed that
// fails once is run again many times. A simulation has two phases. In the first anything may fail that leaves a
// majority. In the second the faults stop and the cluster must come to rest: one leader, all that is due started, a
// quick shutdown.
//
// What happened is a [History]: the calls with their answers, what handlers did, and the log as it was committed. The
// checkers are pure functions over it. Of what the nodes say about themselves they trust only the log's bytes: the
// history is replayed, and each promise is checked by a naive model that knows no indexes, timers or batches. A
// simulation in which nothing happened fails too: without calls, acknowledgements, ticks, or the faults and their
// effects.
package sim
