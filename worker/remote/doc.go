// Package remote connects workers and clients to a scheduler over gRPC. Workers
// execute runs, and clients enqueue them:
//
//	server := grpc.NewServer(grpc.Creds(creds))
//	remote.Register(server, s) // on each node
//
//	w, err := remote.NewWorker(remote.Config{Addresses: []string{"node-a:7443", "node-b:7443"}, Dial: dial},
//		scheduler.WithEdition(2027), scheduler.WithHandler(Thumbnail, thumbnail))
//	err = w.Run(ctx) // in each worker process
//
//	c, err := remote.NewClient(remote.Config{Addresses: …, Edition: 2027})
//	future, err := Thumbnail.Enqueue(ctx, c, "a.png")
//
// Workers hold no replicated state, do not vote, and cost the nodes little while
// idle. Use them when handlers need different hardware or dependencies, or must
// scale independently. Handlers and workflows behave as they do on a node. Workers
// register their tasks' defaults, and can declare schedules and queues; see [NewWorker].
//
// # Failures
//
//   - If a worker crashes, its runs restart elsewhere after ten seconds, or as soon
//     as a worker with the same name starts.
//   - If a node fails, its workers switch to another without interrupting runs.
//     Electing a new leader takes about a second.
//   - If no node is reachable, handlers continue and results are buffered. No
//     attempt starts after five seconds.
//   - If a result arrives after its run was reassigned, it is discarded with a warning.
//     That of an attempt which cannot be repeated is kept; see [scheduler.LateResult].
//
// As on nodes, a run may execute twice but only one result is recorded.
// [scheduler.Execution.Fence] distinguishes the attempts.
//
// # Other languages
//
// remotepb/workers.proto defines the protocol. A minimal worker needs Open, Work
// and Report. To enqueue runs, use the HTTP API of package console.
package remote
