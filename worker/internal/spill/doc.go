// Package spill stores what an attempt's operators can't hold in memory: runs of batches, in one file for each attempt.
//
//	Writer.Write   batch -> frame -> buffer                 (bounded: one buffer fills while another is written)
//	   full        buffer -> an extent of the file           (on an I/O goroutine)
//	Close          a Run: where its extents are
//	Reader.Next    the next portion of the extents, verified   (one portion ahead of the caller)
//	Drop           the extents are free for other runs
//
// # Concurrency
//
// A File, its Writers, Runs and Readers belong to the attempt's coroutine. What touches the disk runs on the scheduler's I/O goroutines.
// Several runs may be written and read at once: their extents interleave.
//
// # Invariants
//
//  1. Nothing changes a buffer while an I/O goroutine writes it, even if the coroutine is cancelled. Code that is unwound leaves
//     the buffer to the write, and File.Close waits for it.
//  2. Bytes that were handed to frame.Decode are never changed or reused, because strings of user code point into them.
//  3. An extent is reused for another run only after its run was dropped. What is still being read from it then is never decoded.
//  4. A Reader returns what the Writer was given, in the same order, or it returns an error.
//
// The space of dropped runs is reused, because the kernel writes pages that it already has at a fraction of the cost of new ones. The file
// has no index, as it ends with its attempt. Layout: docs/format/frame.md. This package is not an API.
package spill
