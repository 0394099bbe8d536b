// Package shuffle carries the output of one stage's tasks to the tasks of the next stage. A Writer partitions the batches of one attempt
// and commits them as a whole. A Reader reads a range of partitions from every producer, on this worker or on others. The package knows attempts,
// exchanges and partitions, not jobs.
//
// # Life of an output
//
//	Port.Write   rows -> the port's buffer, in their order            (up to Config.BufferBytes per writer)
//	   full      buffer -> a frame for each partition                 (in memory, up to Config.MemoryBytes)
//	   refused   the writer's frames -> a segment of its file         (one extent per partition)
//	Commit       writes the rest; what is in memory stays there, a file gets its index and its name
//	   Durable   all frames go to a file, or to a memfd of the process that serves it
//	Reader       frames -> records, each one verified              (small frames are merged)
//	   remote    block headers and frames, a chunk at a time          (read ahead up to Config.AheadBytes)
//	Expire       deletes the output, unless it is Durable
//
// An attempt has at most one file, whatever its exchanges and partitions, and none if the memory sufficed. Each segment of the file is
// ordered by partition, so a Reader finds what it needs of a segment in one contiguous range. The file has a temporary name until Commit renames it.
// A Writer ends with Commit or Discard. Files are not synced: if the machine crashes, the outputs in memory are lost as well, and the master
// runs the producers again.
//
// Bytes are compressed while the network or the disk is the limit: see bottleneck.
//
// # Concurrency
//
// A Writer and a Reader each belong to one coroutine. Everything that touches a file or another worker runs on the scheduler's I/O
// goroutines, while the coroutine is parked or ahead of it. The Store is safe for concurrent use.
//
// A Reader has one stream for each other worker that holds outputs it reads. A stream requests its blocks in the Reader's order, so the
// Reader never waits for anything but the stream's next chunk. Each attempt to fetch is one call on an I/O goroutine, with a deadline. The
// coroutine itself waits between two attempts, so a pause occupies no goroutine. The Reader asks a failing worker again for a while, unless
// SetEpochs says that the worker was declared lost.
//
// # Invariants
//
//  1. All frames in memory, committed or not, have at most Config.MemoryBytes together. No writer waits for that budget: a refused writer
//     spills its own frames. No reader waits for Config.AheadBytes: a refused reader fetches what it needs next.
//  2. Bytes that a Reader has decoded are never changed or reused, because strings of user code point into them. So frames in
//     memory are immutable, and Expire leaves them to the garbage collector.
//  3. While an I/O goroutine works for a Writer or a stream, its coroutine touches none of its memory, even when it is cancelled.
//  4. A Reader returns what the Writers were given, in the same order, or it returns an error.
//
// Layout of the file: docs/format/shuffle.md. Transfers: Query, and package transfer. This package is not an API.
package shuffle
