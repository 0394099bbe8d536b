// Package executor is the process that has the code of one job loaded and runs the job's attempts. It is a child of the
// worker's agent, which outlives it. There are two reasons for a separate process: a plugin can never be unloaded, and
// whatever user code does to its process (os.Exit, a fatal error, unlimited memory) ends only this one.
//
//	agent                                                     executor
//	  |  --- starts it, with two sockets: 3 and 4 --->           |
//	  |  <-------------------- Hello ------------------------    |  a warm spare waits here, small
//	  |  --- Load without stages, then steps (optional) ---->    |  lists and stages; each step is a goroutine
//	  |  --- Load without stages, with preload (optional) -->    |  opens the plugin ahead of the tasks
//	  |  --- Load: plugin, arguments, graph, stages -------->    |  opens the plugin, calls Job, compares the graphs
//	  |  <-------------------- Loaded -----------------------    |  or the error why not
//	  |  --- Producers, Epochs, StartAttempt, StopAttempt, ... ->|  each attempt is a coroutine
//	  |  <-------- ProgressReport, LogRecord, AttemptEnded --    |  all records of an attempt before its end
//	  |  <-------- TrafficReport, Stack (on request) --------    |
//	  |  <-------- Reserve, OpenOutput (calls) --------------    |
//	  |  --- descriptors, on socket 4, then the reply ------>    |
//	  |  --- closes the connection ------------------------->    |  cancels what runs, ends
//	  |  <-------- PutProfile (a call, if Load asked) -------    |
//
// Descriptor 3 is a stream socket with gRPC on it. The agent is the server, and the stream Connect carries the messages
// (see internal/cluster/api/fletch/v1/executor.proto). Descriptor 4 is a socket of sequenced packets. Each packet passes one
// descriptor from the agent, with the name of the attempt as its payload.
//
// # Concurrency
//
// One goroutine, the loop in serve.go, owns the job and its attempts. Around it, one goroutine receives messages, one
// sends them, one receives descriptors, the scheduler runs the attempts, and one goroutine per attempt waits for its
// end. Loading has its own goroutine, because the function Job may never return. User code never blocks another
// attempt's messages: what cannot be sent at once waits in the outbox. The outbox has limited room for logs; the rest
// is counted and dropped.
//
// # The end
//
// The executor lives as long as its connection. When the connection ends, for whatever reason, all attempts are
// cancelled and get a moment to unwind. Then the process ends, together with those that did not unwind. The process has
// a parent-death signal. Go sets it, and checks that the parent has not died before. So the agent's death ends the
// executor, whatever user code does.
//
// testdata has a recorded conversation of this api.Protocol, which agents and executors must still understand.
//
// This package is not an API.
package executor
