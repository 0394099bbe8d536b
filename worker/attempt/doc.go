// Package attempt runs one attempt at a task. It connects the engine, the shuffle and storage: the stage's operators
// read the task's files or blocks, and write a shuffle file and parts of outputs.
//
//	split of a source --> format's Reader --+                                +--> shuffle.Port   (one file a task)
//	                                        +--> exec.Program.Run: the -->---+
//	blocks of an exchange --> shuffle.Reader +   stage's fused operators      +--> format's Writer --> partfile.Writer
//	(partition by partition)                             ^                         (one part a partition)
//	                                                     |
//	blocks of side inputs, each exchange in full --> exec.Task.SideInput
//
// A join reads two exchanges together, with a shuffle.Reader for each.
//
// An attempt ends in one of two ways. Either everything that it wrote is committed under the attempt's name and
// described by its plan.Result, or everything is discarded. Which attempt of a task counts is decided elsewhere. This package is not an API.
package attempt
