// Package archive keeps the log between copies, so that every moment can be opened again.
//
// An archive is a folder, and has a folder for each cluster in it, named by the beginning of the cluster's ID. There lie the
// files of all its nodes:
//
//	7f3a9c21/20261019T030000Z-1234567-a.backup   a copy of everything: time, log index and node
//	7f3a9c21/20261019T020411Z-1230001-a.log      a piece: the live state at this index, and the log entries after it
//
// A piece begins with the live state, so that a moment is near the beginning of one. The newest piece of a node grows, all others
// never change. Entries are the same on all nodes: a reader takes those that one node lacks from the pieces of another.
//
// A [Writer] writes the pieces of one node. [Open] reads an archive.
package archive
